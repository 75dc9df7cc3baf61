#ifndef TESTS_LIB_CATALOG_FUZZ_H
#define TESTS_LIB_CATALOG_FUZZ_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/pack.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/untagged_lifetime.h"
#include "tests/lib/catalog_fixture.h"

/* Seeded random commands of store/ over few names, so that they interact. Some repeat earlier
 * commands, and some have flipped bytes in the body. */

struct fuzz {
    uint64_t seed;
    uint64_t ids;
    struct buffer last;   /* The previous command, for repetitions. */
    bool carries_content; /* Most pushes have their bytes in the command: for LEVEL_7. */
};

/* The next number of the seed's sequence, less than `below`. */
uint64_t fuzz_number(struct fuzz *fuzz, uint64_t below);

/* Each draws from a few values, so that commands meet. Some names are invalid. */
struct digest fuzz_digest(struct fuzz *fuzz);
struct bytes fuzz_repository(struct fuzz *fuzz);
struct bytes fuzz_tag(struct fuzz *fuzz);

/* Change one byte in the body of a command. */
void fuzz_damage(struct fuzz *fuzz, struct buffer *out);

/* Append a random command; now and then the last one again. */
void fuzz_next(struct fuzz *fuzz, struct buffer *out);

/* The same seed gives the same commands. */
void fuzz_init(struct fuzz *fuzz, uint64_t seed);
void fuzz_release(struct fuzz *fuzz);

constexpr int FUZZ_ENTRY_MAX = 5;

/* Apply an entry of n commands. Appends the results to *all unless that is NULL. */
void fuzz_apply(struct catalog *catalog, uint64_t index, uint64_t time_ms,
                const struct buffer *commands, size_t n, struct buffer *all);

#endif
