#include "node/remotes/manifests.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/content/manifest_load.h"
#include "node/content/manifest_parse.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/pull_rule.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"
#include "node/remotes/uses.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

struct manifest_pull {
    struct remote_manifest *load;
    struct worker *worker;
    char *repository;
    struct digest digest;
    struct manifest_load local;
    struct remote_ask ask;
    remote_manifest_cb cb;
};

static void pull_over(struct manifest_pull *pull, struct bytes content)
{
    struct remote_manifest *load = pull->load;
    remote_manifest_cb cb = pull->cb;

    if (load->error == OK) {
        remote_last_note(pull->worker, &pull->digest);
    }
    free(pull->repository);
    free(pull);
    cb(load, content);
}

/* --- from the fetch owner --------------------------------------------------------------------- */

/* This node's catalog may not have the new manifest yet, so its references are checked one by
 * one. */
static bool names_quarantined(const struct manifest_pull *pull, const struct remote_answer *answer)
{
    bool is_denied = false;
    struct manifest manifest;
    struct pullable found;
    struct catalog_txn txn;

    catalog_read(pull->worker->catalog, &txn);
    if (table_count(&txn, TABLE_HOLDS) > 0 &&
        manifest_parse(buffer_view(&answer->content), bytes_of_string(answer->media_type),
                       &manifest, NULL) == OK) {
        for (size_t i = 0; i < manifest.n_references && !is_denied; i++) {
            is_denied = pullable_find(pull->worker, &txn, bytes_of_string(pull->repository),
                                      PULLABLE_BLOB, &manifest.references[i].digest, &found,
                                      &pull->load->why) == ERROR_DENIED;
        }
        manifest_release(&manifest);
    }
    catalog_read_end(&txn);
    return is_denied;
}

static void asked_cb(struct remote_ask *ask, const struct remote_answer *answer, uint64_t age_ms)
{
    struct manifest_pull *pull = container_of(ask, struct manifest_pull, ask);
    struct remote_manifest *load = pull->load;

    (void)age_ms;
    load->error = answer->error;
    load->why = answer->why;
    load->retry_s = answer->retry_s;
    snprintf(load->media_type, sizeof load->media_type, "%s", answer->media_type);
    if (load->error == OK && names_quarantined(pull, answer)) {
        load->error = ERROR_DENIED;
    }
    pull_over(pull, load->error == OK ? buffer_view(&answer->content) : BYTES_NONE);
}

static void ask_fetch_owner(struct manifest_pull *pull)
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(&pull->digest, digest);
    remote_ask(pull->worker, &pull->ask, REMOTE_ASK_MANIFEST, bytes_of_string(pull->repository),
               bytes_of_string(digest), 0, asked_cb);
}

/* --- from the cache --------------------------------------------------------------------------- */

static void loaded_cb(struct manifest_load *local, enum error error, struct bytes content)
{
    struct manifest_pull *pull = container_of(local, struct manifest_pull, local);

    if (error == OK) {
        pull_over(pull, content);
    } else { /* No copy can be reached, but the upstream still has the manifest. */
        ask_fetch_owner(pull);
    }
}

/* OK: it is cached. ERROR_DENIED with why. */
static enum error find_local(struct manifest_pull *pull, struct catalog_txn *txn,
                             struct pullable *found)
{
    struct bytes repository = bytes_of_string(pull->repository);
    struct remote_manifest *load = pull->load;
    struct remote_record remote;
    enum error error;

    if (!remote_of_repository(txn, repository, &remote) || remote.is_ending) {
        return ERROR_MANIFEST_UNKNOWN; /* The fetch owner finds the reason. */
    }
    if (catalog_remote_blocks(txn, remote.name, &pull->digest, NULL)) {
        return fail(&load->why, ERROR_DENIED,
                    "this image is blocked in " BYTES_FMT ": `caisson remote show " BYTES_FMT
                    "` shows why",
                    BYTES_ARG(remote.name), BYTES_ARG(remote.name));
    }
    error = pullable_find(pull->worker, txn, repository, PULLABLE_MANIFEST, &pull->digest, found,
                          &load->why);
    if (error == OK) {
        snprintf(load->media_type, sizeof load->media_type, BYTES_FMT,
                 BYTES_ARG(found->manifest.media_type));
    }
    return error;
}

void remote_manifest_load(struct worker *worker, struct remote_manifest *load,
                          struct bytes repository, const struct digest *digest,
                          remote_manifest_cb cb)
{
    struct manifest_pull *pull = memory_zero(sizeof *pull);
    struct pullable found;
    struct catalog_txn txn;
    enum error error;

    pull->load = load;
    pull->worker = worker;
    pull->repository = bytes_to_string(repository);
    pull->digest = *digest;
    pull->cb = cb;
    load->error = OK;
    load->why.text[0] = load->media_type[0] = '\0';
    load->retry_s = 0;
    catalog_read(worker->catalog, &txn);
    error = find_local(pull, &txn, &found);
    catalog_read_end(&txn);
    if (error == OK) {
        pullable_load_start(worker, &pull->local, &found, MANIFEST_SIZE_MAX, loaded_cb);
    } else if (error == ERROR_DENIED) {
        load->error = error;
        pull_over(pull, BYTES_NONE);
    } else {
        ask_fetch_owner(pull);
    }
}
