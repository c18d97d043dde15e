// cs_strerror of corosync/corotypes.h. It is in libcorosync_common, which corosync's libquorum loads, so programs find
// it through that library. The texts are those that corosync 3.1.7 returns.
#define NAME(number, name) case number: return "CS_ERR_" #name;

const char *cs_strerror(int error)
{
    switch (error) {
    case 1: return "success";
    NAME(2, LIBRARY) NAME(3, VERSION) NAME(4, INIT) NAME(5, TIMEOUT) NAME(6, TRY_AGAIN) NAME(7, INVALID_PARAM)
    NAME(8, NO_MEMORY) NAME(9, BAD_HANDLE) NAME(10, BUSY) NAME(11, ACCESS) NAME(12, NOT_EXIST) NAME(13, NAME_TOO_LONG)
    NAME(14, EXIST) NAME(15, NO_SPACE) NAME(16, INTERRUPT) NAME(17, NAME_NOT_FOUND) NAME(18, NO_RESOURCES)
    NAME(19, NOT_SUPPORTED) NAME(20, BAD_OPERATION) NAME(21, FAILED_OPERATION) NAME(22, MESSAGE_ERROR)
    NAME(23, QUEUE_FULL) NAME(24, QUEUE_NOT_AVAILABLE) NAME(25, BAD_FLAGS) NAME(26, TOO_BIG) NAME(27, NO_SECTIONS)
    NAME(28, CONTEXT_NOT_FOUND) NAME(30, TOO_MANY_GROUPS) NAME(100, SECURITY)
    default: return "unknown error";
    }
}
