#ifndef CLI_DRILL_FAULTS_H
#define CLI_DRILL_FAULTS_H

#include "base/error.h"

#include <stdint.h>
#include <sys/types.h>

/* The faults of a drill, and the two ways to inject them: a program that the operator names (the
 * hook), or directly, in a directory made by scripts/cluster (D/node-1.pid, D/node-1.yaml). */

struct buffer;
struct drill_freezer;
struct drill_setup;

#define DRILL_FAULT_LIST(X)                                                                        \
    X(DRILL_HANDOVER, "handover", "", "")                                                          \
    X(DRILL_KILL_LEADER, "kill-leader", "kill", "start")                                           \
    X(DRILL_PAUSE, "pause", "pause", "resume")                                                     \
    X(DRILL_PARTITION, "partition", "cut", "heal")                                                 \
    X(DRILL_FULL_DISK, "full-disk", "fill", "free")                                                \
    X(DRILL_HANG_DISK, "hang-disk", "freeze", "thaw")                                              \
    X(DRILL_ROLLING_RESTART, "rolling-restart", "restart", "")                                     \
    X(DRILL_ZONE, "zone", "kill", "start")                                                         \
    X(DRILL_STANDBY, "standby", "kill", "start")                                                   \
    X(DRILL_SWITCH_OVER, "switch-over", "", "")                                                    \
    X(DRILL_TAKE_OVER, "take-over", "kill", "")

enum drill_fault {
#define X(id, name, begin, end) id,
    DRILL_FAULT_LIST(X)
#undef X
        DRILL_FAULT_N
};

const char *drill_fault_name(enum drill_fault fault);
/* The actions that start and end the fault; "" for none. */
const char *drill_fault_begin(enum drill_fault fault);
const char *drill_fault_end(enum drill_fault fault);
/* ERROR_NOT_FOUND: why lists the known faults. */
enum error drill_fault_parse(const char *name, enum drill_fault *out, struct reason *why);

constexpr int DRILL_HOOK_MS = 60000; /* Time limit of a hook. */

struct drill_faults {
    const struct drill_setup *setup;
    const char *hook;      /* NULL: none. Called with an action and the node's name. */
    const char *directory; /* NULL: none. */
    /* For a throw-away cluster (cli/drill/local.h). */
    bool is_ours;                        /* Its processes are our children. */
    char network[16];                    /* Prefix of its network devices; "": no namespaces. */
    unsigned disk;                       /* The node whose disk can be filled, from 1; 0: none. */
    const struct drill_freezer *freezer; /* The freezer of that disk; NULL: it cannot be frozen. */
    uint64_t hook_ms;                    /* 0: DRILL_HOOK_MS. */
};

/* Check that this fault can be injected. ERROR_UNSUPPORTED: why gives the reason and a remedy. */
enum error drill_faults_can(const struct drill_faults *injector, enum drill_fault fault,
                            struct reason *why);
/* Perform an action on a node: kill, start, pause, resume, cut, heal, fill, free, freeze, thaw,
 * restart. Blocking, bounded in time. */
enum error drill_faults_do(const struct drill_faults *injector, const char *action, unsigned node,
                           struct reason *why);
/* For a node of a throw-away cluster after the action "start". ERROR_IO: its process has ended, and
 * why has the exit code or the signal. It does not block. */
enum error drill_faults_check_child(const struct drill_faults *injector, unsigned node,
                                    struct reason *why);
/* Perform the action "rehearse", which is `caisson cluster recover --dry-run -o json` on the node's
 * data directory. It may take as long as setup->max_recovery_ms, if that is longer than the limit
 * of a hook. with_errors and output are as for drill_read_program(). */
enum error drill_faults_rehearse(const struct drill_faults *injector, unsigned node,
                                 bool with_errors, struct buffer *output, struct reason *why);
/* Perform an action on a set of nodes (cli/drill/nodes.h) at the same time, and wait for all of
 * them. Afterwards, *nodes has those on which it failed, and why describes the first failure. */
enum error drill_faults_do_all(const struct drill_faults *injector, const char *action,
                               uint32_t *nodes, struct reason *why);

#endif
