#ifndef TESTS_LIB_FAKE_UPSTREAM_H
#define TESTS_LIB_FAKE_UPSTREAM_H

/* Replaces node/remotes/upstream/: a registry in memory that counts its requests, and can
 * misbehave. It defines that module's functions (tests/CMakeLists.txt lists its users). */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/remotes/remotes.h"
#include "tests/lib/test.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr unsigned FAKE_MAX = 64;
constexpr unsigned FAKE_PIECE = 64 * 1024;

struct fake_content {
    char repository[64], reference[200]; /* As the upstream names them. */
    const char *type;                    /* A manifest's media type; NULL: this is a blob. */
    struct bytes bytes;
};

/* A node may still download content that the test has replaced or freed, so the fake keeps a copy
 * until the nodes have stopped. */
struct fake_copy {
    struct fake_copy *next;
    uint8_t data[];
};

struct fake_upstream {
    pthread_mutex_t lock;
    struct fake_content contents[FAKE_MAX];
    size_t n;
    struct fake_copy *copies;
    unsigned asked[UPSTREAM_KINDS], resumed; /* resumed: requests for blobs from an offset on. */
    uint64_t sent;                           /* Bytes of blobs. */
    bool is_down, is_hanging;
    uint64_t stop_at; /* Blobs stall at this offset; 0: never. */
    unsigned wrong;   /* Number of blobs to send with one flipped bit. */
    bool hides_size;  /* Do not announce the size of blobs. */
};

extern struct fake_upstream fake;

/* --- for the test ----------------------------------------------------------------------------- */

/* No node may be running. */
void fake_reset(void);

/* Replaces existing content. */
void fake_put(const char *repository, const char *reference, const char *type, struct bytes bytes);

/* From now on, the registry does not have this content. */
void fake_remove(const char *repository, const char *reference);

/* The number of requests of this kind so far. */
unsigned fake_asked(enum upstream_kind kind);

/* Bytes of blobs sent so far. */
uint64_t fake_sent(void);

/* Blobs stall at this offset; 0: they go on. */
void fake_stop_at(uint64_t offset);

/* Make requests fail or hang, or flip a bit in the next `wrong` blobs. */
void fake_set_mood(bool is_down, bool is_hanging, unsigned wrong);

/* From now on, answers do not announce the size of a blob. */
void fake_hide_size(void);

/* --- node/remotes/upstream/upstream.h --------------------------------------------------------- */

#endif
