#ifndef TESTS_SIM_WORLD_PUSHES_H
#define TESTS_SIM_WORLD_PUSHES_H

#include "tests/sim/world/files.h"

/* Clients that push images as real ones do: ask whether the layer is there, push it if not, then
 * the manifest that names it; and now and then delete a manifest. They push the same few images
 * again and again, so that what one needs was often let go by another a moment ago. */

constexpr unsigned PUSHERS = 3;

enum push_step { PUSH_ASK, PUSH_LAYER, PUSH_MANIFEST, PUSH_DELETE };

struct pusher {
    unsigned number, manifest;
    enum push_step step;
    bool is_busy;
    uint64_t ticket;
    uint64_t asked_us;    /* When this step began. */
    uint64_t promised_us; /* When the question began whose answer was: the layer is there. */
};

/* What is known of a manifest from the answers. */
struct pushed {
    uint64_t put_us; /* When the last push began that was acknowledged; 0: none. */
    uint64_t
        deleted_us; /* When the last deletion ended; UINT64_MAX: nobody knows whether it did. */
};

struct pushes {
    struct pusher pushers[PUSHERS];
    struct pushed manifests[MANIFESTS];
    uint64_t grace_ms;
    bool is_over;
    uint64_t n_done;
};

/* grace_ms: what the cluster's setting is. */
void pushes_start(uint64_t grace_ms);
bool pushes_are_quiet(void);
/* At the end: what was acknowledged is there. */
void pushes_check(void);

#endif
