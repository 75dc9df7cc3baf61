#include "node/remotes/tag_answer.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "node/remotes/ask.h"
#include "node/remotes/lookups.h"
#include "node/remotes/private.h"
#include "node/remotes/records.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/table.h"

#include <stdlib.h>

static void refreshed_cb(struct remote_ask *ask, const struct remote_answer *, uint64_t age_ms)
{
    (void)age_ms;
    free(ask);
}

/* A caller required the upstream's answer. Fetch the manifest, so that the log gets the tag's new
 * digest: a tag configured as fixed is not checked again. */
static void refresh(const struct lookup *lookup, const struct digest *digest)
{
    struct remote_ask *ask = memory_zero(sizeof *ask);
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    remote_ask(lookup->remotes->home, ask, REMOTE_ASK_MANIFEST, bytes_of_string(lookup->repository),
               bytes_of_string(text), REMOTE_ASK_DIRECT, refreshed_cb);
}

void tag_answer_note(const struct lookup *lookup, const struct digest *digest)
{
    struct bytes repository = bytes_of_string(lookup->repository);
    struct bytes tag = bytes_of_string(lookup->reference);
    struct remotes *remotes = lookup->remotes;
    struct manifest_record manifest;
    struct tag_record record;
    struct catalog_txn txn;
    bool is_here, has_changed;

    catalog_read(remotes->home->catalog, &txn);
    is_here = catalog_manifest(&txn, repository, digest, &manifest) == OK;
    has_changed = catalog_tag(&txn, repository, tag, &record) != OK ||
                  !digest_equal(&record.digest, digest) ||
                  catalog_tag_gone(&txn, repository, tag) != 0;
    catalog_read_end(&txn);
    if (is_here && has_changed) {
        record_tag(remotes, lookup->repository, lookup->reference, digest);
    } else if (has_changed && lookup->must_revalidate) {
        refresh(lookup, digest);
    }
}
