"""Uses libquorum through ctypes, and loads and unloads it while a thread that has used it still runs."""
import _ctypes
import ctypes as c
import threading


class Ring(c.Structure):
    _fields_ = ("node", c.c_uint32), ("sequence", c.c_uint64)


Changed = c.CFUNCTYPE(None, c.c_uint64, c.c_uint32, Ring, c.c_uint32, c.POINTER(c.c_uint32))


class Model(c.Structure):
    _fields_ = ("model", c.c_int), ("quorum", Changed), ("nodes", c.c_void_p)


@Changed
def changed(handle, quorate, ring, count, members):
    print("quorate", quorate, "ring", ring.node, ring.sequence, "members", members[:count])


def load_use_unload():
    library = c.CDLL("libquorum.so.5")
    handle, kind, quorate = c.c_uint64(), c.c_uint32(), c.c_int()
    print(library.quorum_model_initialize(c.byref(handle), 1, c.byref(Model(1, changed)), c.byref(kind), None), kind)
    print(library.quorum_trackstart(handle, 1), library.quorum_getquorate(handle, c.byref(quorate)), quorate)
    print(library.quorum_dispatch(handle, 2), library.quorum_finalize(handle), library.quorum_finalize(handle))
    _ctypes.dlclose(library._handle)


for _ in range(2):
    thread = threading.Thread(target=load_use_unload)
    thread.start()
    thread.join()
    load_use_unload()
