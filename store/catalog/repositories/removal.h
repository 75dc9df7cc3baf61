#ifndef STORE_CATALOG_REPOSITORIES_REMOVAL_H
#define STORE_CATALOG_REPOSITORIES_REMOVAL_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

/* repository.delete removes a whole repository, a part in each command, so that it holds up no
 * other. It does what manifest.delete and blob.unlink do, by the same rules: indexes go before
 * their parts, and blobs last. So every image that is left is whole, an interrupted deletion can be
 * repeated, and manifest.undelete restores everything during the undo period. */

struct command_id;

/* What one command removes at most, unless a single image has more parts: tags, manifests, their
 * references and blobs count alike. */
constexpr unsigned REMOVAL_WORK_MAX = 250;
constexpr unsigned REMOVAL_WORK_LEVEL_11_MAX = 1000;

struct removal_result {
    uint64_t tags, manifests; /* Removed by this command. */
    bool is_done;             /* The repository is gone. */
    struct digest next;       /* For the next command. */
};

/* from: the manifest to begin at; algorithm 0: the first. ERROR_DENIED: an image has a lease, and
 * nothing was removed. ERROR_REPOSITORY_UNKNOWN. Needs LEVEL_7. */
void command_repository_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes repository, const struct digest *from);
enum error removal_result_read(struct bytes body, struct removal_result *out);

#endif
