#ifndef TESTS_SIM_WORLD_FILES_H
#define TESTS_SIM_WORLD_FILES_H

#include "base/bytes.h"
#include "store/catalog/content/collection.h"
#include "tests/sim/world/network.h"

#include <stdint.h>

/* Files of content on the disks of the hosts, and what each host does about them: the part of
 * node/content/copies.c, flusher.c, repair.c, sweep.c and collector.c, over the simulated network,
 * with the product's own rules about holders, grace periods and drops. A file is there, whole and
 * durable, or it is not: how a commit makes it so is for the tests of store/ and tests/nemesis.
 *
 * Content has a number: first the layers, then the manifests, each of which names one layer. */

constexpr unsigned LAYERS = 8;
constexpr unsigned MANIFESTS = 24;
constexpr unsigned CONTENTS = LAYERS + MANIFESTS;
#define REPOSITORY "dev/shop/files"

struct host;

struct file {
    bool is_there;
    uint64_t mark_ms;    /* The log's time when it was written or claimed. */
    uint64_t removed_at; /* The log's index that the host had applied then. */
    uint64_t fetched_us; /* When it was last asked for. */
    uint64_t filed_us;   /* When it was last written from the catalog, or reported again. */
};

/* A disk's, and what its process knows. */
struct files {
    struct file items[CONTENTS];
    uint64_t heard_ms; /* The latest log time that the host has heard of. */
    uint64_t life;     /* Identifies the process that the remaining fields are about. */
    struct drop cursor;
    struct grace_watch graces;
    uint64_t log_ms, steady_us; /* The newest entry's time, and when it was seen. */
    bool is_proposing;
};

constexpr int CONTENT_TEXT_MAX = 32;
/* The bytes, which are in text. */
struct bytes content_bytes(unsigned content, char text[CONTENT_TEXT_MAX]);
void content_digest(unsigned content, struct digest *out);
/* In this seed, commands may carry content (store/catalog/content/unfiled.h). */
bool files_go_in_log(void);
/* The log's time at the host, that goes on when nothing is written. In its loop. */
uint64_t files_log_time(struct host *host);
/* As node/core/log_time.h: not earlier than it is. The newest entry may be old on a host that stood
 * still; the members' clocks are not. */
uint64_t files_agreed_time(struct host *host, struct catalog_txn *txn);

/* Every host looks after its files from now on. */
void files_start(void);
/* A disk is empty. */
void files_wipe(struct host *host);
/* All that the log knows has another copy than the host's: its disk may be lost. */
bool files_may_lose(const struct host *host);
/* Do the disks hold what the log says, no less, and no more? For the end, when all is healed. */
bool files_are_settled(void);
/* Why not. */
const char *files_difference(void);

/* Copy content to its holders, from a host that has its bytes, in the host's loop. Called back
 * there once, when enough have it; later copies are told to the log. */
struct copying {
    struct host *host;
    uint64_t life;
    unsigned content;
    uint64_t as_of_ms;
    uint64_t holders[HOSTS_MAX];
    size_t n_holders;
    void (*cb)(struct copying *copying);
    bool is_called;
    void *data;
};
void files_copy(struct copying *copying, struct host *host, unsigned content, unsigned slot,
                void (*cb)(struct copying *copying), void *data);

#endif
