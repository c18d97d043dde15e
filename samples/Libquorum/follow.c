// Prints each change of quorum until corosync ends. Nothing here knows which libquorum it runs with.
#include <corosync/quorum.h>
#include <inttypes.h>
#include <stdio.h>

static void changed(quorum_handle_t handle, uint32_t quorate, struct quorum_ring_id ring,
                    uint32_t count, const uint32_t *members)
{
    printf("quorate %u, ring %x.%" PRIx64 ", %u members\n", quorate, ring.nodeid, ring.seq, count);
    fflush(stdout);
}

int main(void)
{
    quorum_handle_t handle;
    uint32_t type;
    quorum_model_v1_data_t model = { .model = QUORUM_MODEL_V1, .quorum_notify_fn = changed };
    cs_error_t error = quorum_model_initialize(&handle, QUORUM_MODEL_V1, (quorum_model_data_t *)&model, &type, NULL);

    if (error == CS_OK) error = quorum_trackstart(handle, CS_TRACK_CHANGES);
    if (error == CS_OK) error = quorum_dispatch(handle, CS_DISPATCH_BLOCKING);
    fprintf(stderr, "follow: error %d. Is corosync running, and are its network and /dev/shm shared?\n", error);
    return 1;
}
