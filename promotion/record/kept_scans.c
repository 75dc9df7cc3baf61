#include "promotion/record/kept_scans.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/json.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/keys.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* TABLE_PROMOTIONS, "e" id -> JSON. It is no part of the record, which lists load often. */

constexpr size_t KEPT_MAX = 1024 * 1024;           /* Bytes of entries. */
constexpr size_t SEARCHED_MAX = 128 * 1024 * 1024; /* Bytes of rows, in one search. */
constexpr size_t AS_TEXT = JSON_COMPACT | JSON_SORT_KEYS;

static struct table_key key_of(struct bytes id)
{
    return key_of_names(BYTES_LITERAL("e"), id);
}

static bool has_digest(const json_t *object, const char *key, const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    return bytes_equal_string(json_member_bytes(object, key), text);
}

/* Reports about an index may count for the images in it. */
static bool is_about(const json_t *entry, const struct scanned_part *part)
{
    return bytes_equal(json_member_bytes(entry, "repository"), part->repository) &&
           has_digest(entry, "image", part->root) &&
           (digest_equal(part->digest, part->root) || has_digest(entry, "digest", part->digest) ||
            has_digest(entry, "digest", part->root));
}

void kept_scans_show(const json_t *kept, const struct scanned_part *part, size_t limit,
                     json_t *object)
{
    const json_t *entries = json_object_get(kept, "scans");
    json_int_t n_omitted = json_member_int(kept, "scans_omitted", 0);
    json_t *shown;

    if (kept == NULL) {
        return;
    }
    shown = json_array();
    for (size_t i = 0; i < json_array_size(entries); i++) {
        json_t *entry = json_array_get(entries, i);
        size_t size;

        if (part != NULL && !is_about(entry, part)) {
            continue;
        }
        size = json_dumpb(entry, NULL, 0, AS_TEXT) + 1;
        if (size > limit) {
            n_omitted++;
        } else {
            limit -= size;
            json_array_append(shown, entry);
        }
    }
    json_object_set_new(object, "scans", shown);
    json_object_set_new(object, "scans_omitted", json_integer(n_omitted));
}

/* --- the blobs of findings -------------------------------------------------------------------- */

json_t *kept_scans_findings(const json_t *entries)
{
    json_t *found = json_object(), *entry, *report;
    size_t i, k;

    json_array_foreach(entries, i, entry)
    {
        json_array_foreach(json_object_get(entry, "reports"), k, report)
        {
            if (json_member_string(report, "findings") != NULL) {
                json_object_set(found, json_member_string(report, "findings"), entry);
            }
        }
    }
    return found;
}

bool kept_scans_name(const json_t *kept, const struct digest *findings)
{
    json_t *found = kept_scans_findings(json_object_get(kept, "scans"));
    char text[DIGEST_TEXT_MAX];
    bool is_named;

    digest_format(findings, text);
    is_named = json_object_get(found, text) != NULL;
    json_decref(found);
    return is_named;
}

/* No new scan can bring back what an earlier database found, so the blob is not replaceable. */
static void keep_blob(struct catalog_txn *txn, const struct digest *digest)
{
    static const struct digest none;
    struct blob_record blob;

    CHECK(catalog_blob(txn, digest, &blob) == OK);
    scan_blob_exchange(txn, &none, digest);
    if (blob.is_replaceable) {
        blob_set_copies(txn, digest, blob.copies, false, blob.store);
    }
}

static void release_blob(struct catalog_txn *txn, const struct digest *digest)
{
    static const struct digest none;

    scan_blob_exchange(txn, digest, &none);
}

static void each_blob(struct catalog_txn *txn, const json_t *kept,
                      void (*visit)(struct catalog_txn *txn, const struct digest *digest))
{
    json_t *found = kept_scans_findings(json_object_get(kept, "scans")), *unused;
    struct digest digest;
    const char *text;

    json_object_foreach(found, text, unused)
    {
        CHECK(digest_parse(bytes_of_string(text), &digest) == OK);
        visit(txn, &digest);
    }
    json_decref(found);
}

/* --- the row ---------------------------------------------------------------------------------- */

static bool is_plain(const json_t *entry)
{
    return json_array_size(json_object_get(entry, "exceptions")) == 0 &&
           json_object_get(entry, "code") == NULL;
}

void kept_scans_save(struct catalog_txn *txn, struct bytes id, const json_t *entries)
{
    struct table_key key = key_of(id);
    json_t *first, *rest, *kept, *all;
    char *text;

    if (json_array_size(entries) == 0) {
        return;
    }
    first = json_array();
    rest = json_array();
    for (size_t i = 0; i < json_array_size(entries); i++) {
        json_t *entry = json_array_get(entries, i);

        json_array_append(is_plain(entry) ? rest : first, entry);
    }
    json_array_extend(first, rest);
    all = json_pack("{s:o}", "scans", first);
    kept = json_object();
    kept_scans_show(all, NULL, KEPT_MAX, kept);
    text = json_dumps(kept, AS_TEXT);
    CHECK(text != NULL);
    table_put(txn, TABLE_PROMOTIONS, table_key_view(&key), bytes_of_string(text));
    each_blob(txn, kept, keep_blob);
    free(text);
    json_decref(kept);
    json_decref(all);
    json_decref(rest);
}

json_t *kept_scans_load(struct catalog_txn *txn, struct bytes id)
{
    struct table_key key = key_of(id);
    struct bytes value;
    json_t *kept;

    if (table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), &value) != OK) {
        return NULL;
    }
    kept = json_loadb((const char *)value.data, value.size, JSON_ALLOW_NUL, NULL);
    CHECK(kept != NULL);
    return kept;
}

void kept_scans_delete(struct catalog_txn *txn, struct bytes id)
{
    struct table_key key = key_of(id);
    json_t *kept = kept_scans_load(txn, id);

    if (kept != NULL) {
        CHECK(table_delete(txn, TABLE_PROMOTIONS, table_key_view(&key)) == OK);
        each_blob(txn, kept, release_blob);
        json_decref(kept);
    }
}

/* --- searching -------------------------------------------------------------------------------- */

/* Parsing every row would take too long, and all are written AS_TEXT. */
static bool may_name_wanted(struct bytes row, const struct kept_search *search)
{
    static const char member[] = "\"findings\":\"";
    const uint8_t *at = row.data, *end = row.data + row.size, *quote;
    struct digest digest;

    while ((at = memmem(at, (size_t)(end - at), member, sizeof member - 1)) != NULL) {
        at += sizeof member - 1;
        quote = memchr(at, '"', (size_t)(end - at));
        if (quote != NULL && digest_parse(bytes_of(at, (size_t)(quote - at)), &digest) == OK &&
            search->is_wanted(search->data, &digest)) {
            return true;
        }
    }
    return false;
}

static void list_wanted(struct catalog_txn *txn, struct bytes id, const struct kept_search *search,
                        json_t *list)
{
    json_t *kept = kept_scans_load(txn, id), *entry;
    json_t *found = kept_scans_findings(json_object_get(kept, "scans"));
    struct digest digest;
    const char *text;

    json_object_foreach(found, text, entry)
    {
        if (digest_parse(bytes_of_string(text), &digest) == OK &&
            search->is_wanted(search->data, &digest)) {
            json_array_append_new(list, json_pack("{s:o, s:s, s:O, s:O}", "promotion",
                                                  json_of_text(id), "findings", text, "repository",
                                                  json_object_get(entry, "repository"), "digest",
                                                  json_object_get(entry, "digest")));
        }
    }
    json_decref(found);
    json_decref(kept);
}

json_t *kept_scans_search(struct catalog_txn *txn, const struct kept_search *search,
                          bool *is_complete)
{
    struct bytes prefix = BYTES_LITERAL("e\0");
    json_t *list = json_array();
    size_t searched = 0;

    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_PROMOTIONS, prefix)) {
        if (searched > SEARCHED_MAX || json_array_size(list) >= search->max) {
            *is_complete = false;
            break;
        }
        searched += row.value.size;
        if (may_name_wanted(row.value, search)) {
            list_wanted(txn, table_cursor_rest(&row), search, list);
        }
    }
    return list;
}
