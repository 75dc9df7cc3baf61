/* Reasons that keep a digest from collection: the repositories that have it, why, and until
 * when. */

#include "node/api/content/gc.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/core/deletion_time.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/handler/naming.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/kept_scans.h"
#include "promotion/retention/deletion.h"
#include "promotion/retention/explain.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

constexpr unsigned REPOSITORIES_MAX = 10000; /* Examined. */
constexpr unsigned SCANS_MAX = 200000;       /* Scan results examined. */
constexpr unsigned NAMES_MAX = 20;           /* Manifests and tags listed for each repository. */
constexpr unsigned SEARCHED_MAX = 1000000;   /* Manifests and references searched for the digest. */

/* A base layer is in most repositories. After this many bytes of the answer, only one name is
 * listed for each repository, and after that many, no more repositories are listed. */
constexpr size_t DETAILED_SIZE_MAX = 1024 * 1024;
constexpr size_t LISTED_SIZE_MAX = 6 * 1024 * 1024;

struct why {
    struct catalog_txn *txn;
    struct digest digest;
    uint64_t now_ms; /* A stamp, for grace periods. */
    struct deletion deletion;
    struct bytes repository;
    json_t *repositories, *names; /* names: of the current repository. */
    size_t size;                  /* The size of the repositories as JSON, in bytes. */
    struct naming naming;
    bool is_kept, is_cut;
};

static bool has_enough_names(const struct why *why)
{
    return json_array_size(why->names) >= (why->size < DETAILED_SIZE_MAX ? NAMES_MAX : 1);
}

/* --- as a blob: the manifests that name it ---------------------------------------------------- */

/* List the manifests that refer to the digest. */
static void why_naming(struct why *why)
{
    struct manifest_record manifest;
    struct digest digest;

    NAMING_FOR_EACH (digest, manifest, why->txn, why->repository, &why->naming) {
        json_array_append_new(why->names, json_of_digest(&digest));
        if (has_enough_names(why)) {
            return;
        }
    }
}

/* kept_by NULL: nothing keeps it. until_ms: a time of day. detail: a sentence, or NULL. */
static void why_add(struct why *why, const char *as, const char *kept_by, uint64_t until_ms,
                    const char *detail)
{
    why->is_kept = why->is_kept || kept_by != NULL;
    if (why->size < LISTED_SIZE_MAX) {
        why->size +=
            list_add_item(why->repositories,
                          json_pack("{s:o, s:s, s:s?, s:o, s:O, s:o*}", "repository",
                                    json_of_text(why->repository), "as", as, "kept_by", kept_by,
                                    "until", json_of_time(until_ms), "names", why->names, "why",
                                    detail != NULL ? json_of_text(bytes_of_string(detail)) : NULL));
    } else {
        why->is_cut = true;
    }
    json_decref(why->names);
    why->names = NULL;
}

/* The end of a grace period as a stamp; 0: there is none. */
static uint64_t grace_stamp(const struct why *why, struct bytes repository)
{
    uint64_t until_ms = catalog_grace_until(why->txn, repository, &why->digest);

    return until_ms == GRACE_RELEASED ? catalog_released(why->txn) : until_ms;
}

static void why_blob(struct why *why)
{
    why->names = json_array();
    if (catalog_is_referred(why->txn, why->repository, &why->digest)) {
        why_naming(why);
        why_add(why, "blob", "manifests", 0, NULL);
    } else {
        uint64_t until_ms = grace_stamp(why, why->repository);

        why_add(why, "blob", until_ms == 0 || until_ms > why->now_ms ? "lease" : NULL,
                stamp_time(why->txn, until_ms), NULL);
    }
}

/* --- as a manifest ---------------------------------------------------------------------------- */

static void why_tags(struct why *why)
{
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, why->txn, why->repository, &why->digest) {
        json_array_append_new(why->names, json_of_text(tag));
        if (has_enough_names(why)) {
            return;
        }
    }
}

static void why_leases(struct why *why)
{
    struct lease lease;

    LEASE_FOR_EACH (lease, why->txn, why->repository, &why->digest, why->deletion.now_ms) {
        json_array_append_new(why->names, json_of_text(lease.holder));
        if (has_enough_names(why)) {
            return;
        }
    }
}

static void why_manifest(struct why *why)
{
    static const char *const reasons[KEEP_REASONS] = {
        [KEEP_REASON_NONE] = NULL,
        [KEEP_REASON_TAG] = "tags",
        [KEEP_REASON_INDEX] = "an index",
        [KEEP_REASON_SUBJECT] = "its subject",
        [KEEP_REASON_REMOTE] = "the remote that has cached it",
        [KEEP_REASON_LEASE] = "leases",
        [KEEP_REASON_PROMOTION] = "leases",
        [KEEP_REASON_STAGE] = "a stage",
        [KEEP_REASON_REVISION] = "a stage",
        [KEEP_REASON_HOLD] = "a hold",
        [KEEP_REASON_GRACE] = "lease",
        [KEEP_REASON_SETTING] = "setting for untagged manifests",
        [KEEP_REASON_UNDO] = "setting for untagged manifests",
        [KEEP_REASON_PULL] = "setting for untagged manifests",
        [KEEP_REASON_RESTORED] = "the wait after a restore"};
    struct reason detail = {""};
    struct keep_decision decision =
        deletion_decide(&why->deletion, why->repository, BYTES_NONE, &why->digest, &detail);
    const char *kept_by = reasons[decision.reason];

    why->names = json_array();
    if (decision.reason == KEEP_REASON_TAG) {
        why_tags(why);
    } else if (decision.reason == KEEP_REASON_INDEX) {
        why_naming(why);
    } else if (decision.reason == KEEP_REASON_UNDO) {
        explain(&detail, "its tag or its subject was removed, and the undo period is not over");
    } else if (decision.reason == KEEP_REASON_PULL) {
        explain(&detail, "the time limit counts from its last pull");
    } else if (detail.text[0] != '\0') {
        why_leases(why); /* Promotions and revisions have leases, too. */
        kept_by = json_array_size(why->names) > 0 ? "leases" : kept_by;
    }
    why_add(why, "manifest", kept_by, decision.until_ms,
            detail.text[0] != '\0' && json_array_size(why->names) == 0 ? detail.text : NULL);
}

/* --- as a part of a scan result --------------------------------------------------------------- */

static bool is_same(const void *data, const struct digest *digest)
{
    return digest_equal(data, digest);
}

/* The images whose current result has the blob, as a new list. */
static json_t *why_scans(const struct why *why, bool *is_complete)
{
    json_t *list = json_array();
    struct scan_record row;
    size_t n = 0;

    SCAN_FOR_EACH(row, why->txn, NULL)
    {
        if (n++ == SCANS_MAX || json_array_size(list) == NAMES_MAX) {
            *is_complete = false;
            break;
        }
        if (digest_equal(&row.result.findings, &why->digest) ||
            digest_equal(&row.result.names, &why->digest) ||
            digest_equal(&row.result.package_list, &why->digest)) {
            json_array_append_new(
                list,
                json_pack("{s:o, s:o, s:o}", "scanner", json_of_text(row.scanner), "repository",
                          json_of_text(catalog_first_user(why->txn, &row.digest, BYTES_NONE)),
                          "digest", json_of_digest(&row.digest)));
        }
    }
    return list;
}

struct report_users {
    struct catalog_txn *txn;
    json_t *list;
};

/* An attached report has no scanner. Its image may have been deleted. */
static bool add_report_user(void *data, const struct digest *image)
{
    const struct report_users *users = data;
    struct bytes repository = catalog_first_user(users->txn, image, BYTES_NONE);

    json_array_append_new(users->list,
                          json_pack("{s:n, s:o, s:o}", "scanner", "repository",
                                    repository.size > 0 ? json_of_text(repository) : json_null(),
                                    "digest", json_of_digest(image)));
    return json_array_size(users->list) < NAMES_MAX;
}

/* --- the answer ------------------------------------------------------------------------------- */

static json_t *why_json(struct why *why)
{
    uint64_t until_ms = grace_stamp(why, BYTES_NONE);
    uint64_t undo_ms = catalog_undo_until(why->txn, &why->digest);
    struct manifest_record manifest;
    struct bytes name;
    json_t *scans = NULL, *receipts = NULL;
    bool is_used_outside, is_detached, is_complete;
    size_t n = 0;

    why->repositories = json_array();
    why->naming = (struct naming){.digest = &why->digest, .left = SEARCHED_MAX};
    CONTENT_USER_FOR_EACH (name, why->txn, &why->digest) {
        why->repository = name;
        if (catalog_manifest(why->txn, name, &why->digest, &manifest) == OK) {
            why_manifest(why);
        }
        if (catalog_link(why->txn, name, &why->digest) == OK) {
            why_blob(why);
        }
        if (++n == REPOSITORIES_MAX) {
            break;
        }
    }
    /* Only scans and kept evidence use content that no repository has. */
    is_used_outside = n == 0 && catalog_lasting_uses(why->txn, &why->digest) > 0;
    undo_ms = undo_ms > why->now_ms ? undo_ms : 0;
    why->is_kept = why->is_kept || is_used_outside || until_ms > why->now_ms || undo_ms != 0;
    is_complete = n < REPOSITORIES_MAX && why->naming.left > 0 && !why->is_cut;
    if (is_used_outside) {
        scans = why_scans(why, &is_complete);
        is_complete &= finding_search_report(why->txn, &why->digest, SCANS_MAX, add_report_user,
                                             &(struct report_users){why->txn, scans});
        receipts = kept_scans_search(
            why->txn, &(struct kept_search){is_same, &why->digest, NAMES_MAX}, &is_complete);
    }
    is_detached = is_used_outside && is_complete &&
                  json_array_size(scans) + json_array_size(receipts) == 0;
    return json_pack("{s:o, s:b, s:o, s:o, s:o, s:b, s:o*, s:o*, s:o*, s:o*}", "digest",
                     json_of_digest(&why->digest), "is_kept", (int)why->is_kept, "lease_until",
                     stamp_json(why->txn, until_ms), "undo_until", stamp_json(why->txn, undo_ms),
                     "repositories", why->repositories, "is_complete", (int)is_complete,
                     "is_package_list", is_used_outside && !is_detached ? json_true() : NULL,
                     "is_deleted_evidence", is_detached ? json_true() : NULL, "scans", scans,
                     "receipts", receipts);
}

enum error gc_why_get(struct api_call *call)
{
    struct why why = {.txn = call->txn,
                      .now_ms = stamp_now(call->txn, agreed_time_ms(call->worker)),
                      .deletion = {.txn = call->txn,
                                   .deleter = DELETER_UNTAGGED,
                                   .mode = DELETION_EXPLAINED,
                                   .now_ms = deletion_time_preview_ms(call->worker)}};
    struct blob_record blob;

    if (digest_parse(call->name, &why.digest) != OK) {
        return fail(call->why, ERROR_INVALID, "not a digest");
    }
    if (catalog_blob(call->txn, &why.digest, &blob) != OK) {
        return fail(call->why, ERROR_BLOB_UNKNOWN,
                    "the registry has no such content: it was never pushed, or garbage collection "
                    "deleted it");
    }
    call->answer = why_json(&why);
    deletion_release(&why.deletion);
    return OK;
}
