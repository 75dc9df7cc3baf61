#ifndef TESTS_LIB_BLOB_CLIENT_H
#define TESTS_LIB_BLOB_CLIENT_H

/* Helpers for tests of uploads, copies and repair, on top of tests/lib/blob_cluster.h. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/content/content.h"
#include "store/blobs/marks.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/table.h"
#include "tests/lib/blob_cluster.h"

constexpr unsigned BIG_SIZE = 9 * 1024 * 1024 + 123;
constexpr unsigned BLOB_TEST_SIZE = 1024 * 1024;
constexpr int POLLS_MAX = 12000; /* One each 10 ms; only ends tests that hang. */

/* The SHA-256 digest of the content, as text. */
void digest_text(struct bytes content, char text[DIGEST_TEXT_MAX]);

/* The caller frees it. */
uint8_t *random_content(size_t size);

/* As ask(), for the status alone. Prints the body of an error. */
long ask_status(unsigned node, const char *method, const char *target, const char *header,
                struct bytes body);

/* Start an upload with POST, and return the path in Location. */
void open_session(unsigned node, const char *repository, char location[512]);

/* Finish the upload at `location` with this body, and return the status. */
long put(unsigned node, const char *location, const char *digest, struct bytes body);

/* Upload the content in one piece; it must succeed. */
void push_blob(unsigned node, const char *repository, struct bytes content);

/* The path at which clients get this content. */
void blob_target(const char *repository, struct bytes content, char target[512]);

/* The node must answer a GET with exactly this content. */
void expect_content(unsigned node, const char *repository, struct bytes content);

/* The number of running nodes that have the content on disk. */
unsigned count_copies(struct bytes content);

/* The number of holders in the catalog; 0 if it has no such blob. */
size_t count_holders(struct bytes content);

/* Within ten seconds, exactly n running nodes have the content on disk. */
void wait_for_copies(struct bytes content, unsigned n);

/* Wait until count_holders() is n. */
void wait_for_holders(struct bytes content, size_t n);

/* Delete a node's file, without telling the catalog. */
void remove_copy(unsigned node, struct bytes content);

/* Overwrite the first bytes of a node's file. */
void damage_copy(unsigned node, struct bytes content);

#endif
