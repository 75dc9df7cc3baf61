#ifndef RAFT_SLOW_DISK_H
#define RAFT_SLOW_DISK_H

#include <stdint.h>

/* Moves leadership away from a slow disk. A slow disk of the leader delays every write of the
 * cluster, while a follower's delays none; and often nothing else shows that a disk is about to
 * fail. So a leader hands over if a majority of the others had to wait for its own sync several
 * times within some seconds. If all disks are slow, none waits for the leader's, and nothing
 * happens. If all are slow now and then, any leader makes the others wait, and each election costs
 * the voters more syncs: so a new leader stays for a while.
 *
 * A leader whose disk hangs or fails (raft/health.h) hands over at once, if the others can do
 * without it. So does a leader whose first worker hangs. The hand-over needs no write here.
 *
 * That verdict has to wait for the others' reports of their disks. A waiting entry is evidence that
 * comes sooner: the leader also hands over if a majority of the others stored an entry quickly, and
 * its own write of it has still not ended. */

struct consensus;

constexpr unsigned SLOW_DISK_MS = 300; /* A shorter wait does not count. */
constexpr unsigned SLOW_DISK_MORE =
    1000; /* A wait counts once more for each such time that it lasts. */
constexpr unsigned SLOW_DISK_TIMES = 5;      /* This many of them... */
constexpr unsigned SLOW_DISK_WITHIN = 10000; /* ...within this many ms. */
constexpr unsigned SLOW_DISK_LED =
    20000; /* A leader counts no waits before it has led for this long. */
/* How long that write may take, in percent of the election time-out, and at least. */
constexpr unsigned SLOW_DISK_HUNG_PERCENT = 250;
constexpr unsigned SLOW_DISK_HUNG_MS = 1500;

/* One entry that this leader has not stored yet, observed since the tick after it was appended. */
struct slow_entry {
    uint64_t index; /* 0: none. */
    uint64_t seen_ms;
    uint64_t others_ms; /* When a majority without this member had it; 0: not yet. */
};

struct slow_disk {
    /* Private. */
    struct slow_entry entry;
    uint64_t last_index;      /* The end of the log at the last tick. */
    uint64_t index, since_ms; /* Stored by the others, but not here; 0: none. */
    uint64_t led_ms;          /* When this member became leader; 0: it is not. */
    uint64_t first_ms;        /* The time of the first wait that is counted in times. */
    unsigned times;
    uint64_t again_ms; /* The earliest time for another hand-over for a bad disk. */
};

/* At every tick. */
void slow_disk_tick(struct consensus *consensus);
/* Does not count the wait that is under way. A busy loop learns late that a sync has ended, which
 * says nothing about the disk. */
void slow_disk_forget_wait(struct consensus *consensus);

#endif
