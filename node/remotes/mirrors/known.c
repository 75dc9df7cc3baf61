#include "node/remotes/mirrors/known.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/worker.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/mirror_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

const struct remote_settings *known_mirror_remote(struct worker *worker, struct bytes name,
                                                  struct reason *why)
{
    const struct remote_settings *settings = NULL;
    struct remote_record remote;
    struct catalog_txn txn;

    reason_set(why, "its remote was removed");
    catalog_read(worker->catalog, &txn);
    if (catalog_remote(&txn, name, &remote) == OK) {
        settings = known_settings(remote.settings, why);
    }
    catalog_read_end(&txn);
    return settings;
}

static bool remote_is_short(struct worker *worker, struct bytes name)
{
    struct remote_record remote;
    struct catalog_txn txn;
    bool is_short = false;

    catalog_read(worker->catalog, &txn);
    if (catalog_remote(&txn, name, &remote) == OK) {
        is_short = upstream_is_short(worker, &remote);
    }
    catalog_read_end(&txn);
    return is_short;
}

uint64_t known_pulls_left(struct worker *worker, const struct mirror_settings *settings,
                          uint64_t left, struct reason *why)
{
    if (left == 0) {
        reason_set(why, "the mirror's budget of %llu pulls is used up for now",
                   (unsigned long long)settings->budget);
    } else if (remote_is_short(worker, settings->remote)) {
        reason_set(why, "the last 20 percent of the registry's pull limit is reserved for clients");
        return 0;
    }
    return left;
}

bool known_mirror_is(struct worker *worker, const char *name, uint64_t revision)
{
    struct mirror_record mirror;
    struct catalog_txn txn;
    bool is_same;

    catalog_read(worker->catalog, &txn);
    is_same = catalog_mirror(&txn, bytes_of_string(name), &mirror) == OK &&
              mirror.revision == revision;
    catalog_read_end(&txn);
    return is_same;
}

static bool is_empty_index(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest)
{
    struct manifest_record manifest, child;
    struct reference reference;

    if (digest->algorithm == 0 || catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &manifest) {
        if (reference.kind != REFERENCE_MANIFEST ||
            catalog_manifest(txn, repository, &reference.digest, &child) == OK) {
            return false;
        }
    }
    return true;
}

bool known_lacks_platforms(struct worker *worker, const struct mirror_settings *settings,
                           const char *repository, const struct mirrored_tag *tags, size_t n)
{
    struct bytes name = bytes_of_string(repository);
    struct catalog_txn txn;
    size_t i = 0;

    if (settings->platforms.n == 0 || n == 0) {
        return false;
    }
    catalog_read(worker->catalog, &txn);
    while (i < n && is_empty_index(&txn, name, &tags[i].digest)) {
        i++;
    }
    catalog_read_end(&txn);
    return i == n;
}
