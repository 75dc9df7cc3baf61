#include "promotion/record/attachment.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/remotes/remotes.h"

#include <stdio.h>
#include <stdlib.h>

/* The tags under which cosign, and clients without the referrers API, attach manifests (the
 * distribution specification cuts the hex part at 64). */
void attachment_tag(const struct digest *subject, size_t number, char name[ATTACHMENT_TAG_SIZE])
{
    static const char *const suffixes[ATTACHMENT_TAGS] = {"", ".att", ".sbom", ".sig"};
    char hex[DIGEST_HEX_MAX];

    PRE(number < ATTACHMENT_TAGS);
    digest_format_hex(subject, hex);
    snprintf(name, ATTACHMENT_TAG_SIZE, "%s-%.64s%s", digest_algorithm_name(subject->algorithm),
             hex, suffixes[number]);
}

bool attachment_has_tags(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *subject)
{
    char first[ATTACHMENT_TAG_SIZE]; /* The others begin with it. */
    struct tag_record record;
    struct bytes tag;

    attachment_tag(subject, 0, first);
    TAG_RECORD_FOR_EACH_UNDER (tag, record, txn, repository, bytes_of_string(first)) {
        return true;
    }
    return false;
}

bool attachment_is_receipt(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct manifest_record manifest;
    struct tag_record record;

    return catalog_tag(txn, repository, tag, &record) == OK &&
           catalog_manifest(txn, repository, &record.digest, &manifest) == OK &&
           bytes_equal_string(manifest.artifact_type, ATTACHMENT_RECEIPT_TYPE);
}

struct entry {
    struct digest digest;
    uint64_t note;
};

struct references {
    struct entry *items;
    size_t n, capacity;
};

static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;
    int order = memcmp(x->digest.raw, y->digest.raw, DIGEST_RAW_MAX);

    return order != 0 ? order : x->note != y->note ? (x->note < y->note ? -1 : 1) : 0;
}

/* Sorted. */
static void list_references(const struct manifest_record *record, struct references *out)
{
    struct reference ref;

    *out = (struct references){};
    REFERENCE_FOR_EACH (ref, record) {
        /* The config of a signature manifest repeats its layers and changes with them. */
        if (ref.kind == REFERENCE_CONFIG) {
            continue;
        }
        out->items = array_grow(out->items, out->n, &out->capacity, sizeof *out->items);
        CHECK(out->n < REFERENCES_MAX);
        out->items[out->n++] = (struct entry){ref.digest, ref.note};
    }
    if (out->n > 1) {
        qsort(out->items, out->n, sizeof *out->items, compare_entries);
    }
}

static bool read_references(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest, struct references *out)
{
    struct manifest_record record;

    *out = (struct references){};
    if (catalog_manifest(txn, repository, digest, &record) != OK) {
        return false;
    }
    list_references(&record, out);
    return true;
}

/* True if whole contains all of part. Both are sorted. */
static bool has_all(const struct references *whole, const struct references *part)
{
    size_t i = 0, k;

    for (k = 0; k < part->n; k++) {
        while (i < whole->n && compare_entries(&whole->items[i], &part->items[k]) < 0) {
            i++;
        }
        if (i == whole->n || compare_entries(&whole->items[i], &part->items[k]) != 0) {
            return false;
        }
    }
    return true;
}

enum attachment_step attachment_decide(struct catalog_txn *txn, struct bytes source,
                                       struct bytes target, struct bytes tag,
                                       const struct digest *manifest)
{
    enum attachment_step step = ATTACHMENT_CONFLICT;
    struct references ours, theirs = {};
    struct tag_record current;

    if (catalog_tag(txn, target, tag, &current) != OK) {
        return ATTACHMENT_SET;
    }
    if (digest_equal(&current.digest, manifest)) {
        return ATTACHMENT_KEEP;
    }
    if (read_references(txn, source, manifest, &ours) &&
        read_references(txn, target, &current.digest, &theirs)) {
        step = has_all(&theirs, &ours)   ? ATTACHMENT_KEEP
               : has_all(&ours, &theirs) ? ATTACHMENT_SET
                                         : ATTACHMENT_CONFLICT;
    }
    free(ours.items);
    free(theirs.items);
    /* A remote cannot get the target's attachments, so the conflict would never end: the target
     * keeps its own. */
    return step == ATTACHMENT_CONFLICT && remote_of_repository(txn, source, NULL) ? ATTACHMENT_KEEP
                                                                                  : step;
}

bool attachment_is_union(struct catalog_txn *txn, struct bytes source, const struct digest *ours,
                         struct bytes target, const struct digest *theirs,
                         const struct manifest_record *facts)
{
    struct references lists[3] = {}, both = {};
    /* The facts come from a command, so nobody has checked them yet. */
    bool is_union = references_check(facts->references) == OK &&
                    read_references(txn, source, ours, &lists[1]) &&
                    read_references(txn, target, theirs, &lists[2]);
    size_t i;

    if (is_union) {
        list_references(facts, &lists[0]);
        both.n = lists[1].n + lists[2].n;
        both.items = memory_alloc_array(both.n + 1, sizeof *both.items);
        for (i = 0; i < both.n; i++) {
            both.items[i] = i < lists[1].n ? lists[1].items[i] : lists[2].items[i - lists[1].n];
        }
        qsort(both.items, both.n, sizeof *both.items, compare_entries);
        is_union = has_all(&lists[0], &both) && has_all(&both, &lists[0]);
    }
    free(both.items);
    for (i = 0; i < 3; i++) {
        free(lists[i].items);
    }
    return is_union;
}
