#include "promotion/record/closure.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/record/attachment.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/layer_forms.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/image_depth.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>

/* The search is breadth first, so that the depth of an entry is its shortest distance from the
 * root. A digest that was found as a blob and later as a manifest is queued at that point. The
 * index of slots keeps the cost of a hostile graph (thousands of edges to the same digests)
 * proportional to its edges. */

static_assert(CLOSURE_DIGESTS_MAX > REFERENCES_MAX, "what one push may hold can be promoted");

#define ADVICE ": promote the images of its index one by one, or delete attachments"

struct search {
    struct catalog_txn *txn;
    struct bytes repository;
    struct closure *closure;
    struct queued {
        size_t entry;
        unsigned depth;
    } *queue; /* The manifests, in the order found. */
    size_t n_queued, n_free;
    bool is_before; /* The cluster is below LEVEL_7; the sentences are stored, too. */
    unsigned depth; /* The depth of the entries that are being found. */
    enum error error;
    struct reason *why;
};

static size_t slot_of(const struct closure *closure, const struct digest *digest)
{
    size_t slot = 0, mask = 2 * closure->capacity - 1;

    memcpy(&slot, digest->raw, 4);
    slot &= mask;
    while (closure->slots[slot] != 0 &&
           !digest_equal(&closure->entries[closure->slots[slot] - 1].digest, digest)) {
        slot = (slot + 1) & mask;
    }
    return slot;
}

/* Double the room for entries. The index has twice as many slots, a power of two. */
static void grow(struct search *search)
{
    struct closure *closure = search->closure;

    closure->capacity = closure->capacity == 0 ? 64 : closure->capacity * 2;
    closure->entries =
        memory_resize_array(closure->entries, closure->capacity, sizeof *closure->entries);
    search->queue = memory_resize_array(search->queue, closure->capacity, sizeof *search->queue);
    free(closure->slots);
    closure->slots = memory_zero_array(2 * closure->capacity, sizeof *closure->slots);
    for (size_t i = 0; i < closure->n; i++) {
        closure->slots[slot_of(closure, &closure->entries[i].digest)] = i + 1;
    }
}

static void search_fail(struct search *search, enum error error, const struct digest *digest,
                        const char *text)
{
    char name[DIGEST_TEXT_MAX];

    digest_format(digest, name);
    search->error =
        fail(search->why, error, "%s in %.*s %s", name, BYTES_ARG(search->repository), text);
}

/* Count and follow one more reference. Returning false ends the search. */
static bool follow(struct search *search, const struct digest *digest)
{
    if (search->closure->edges == CLOSURE_EDGES_MAX) {
        search_fail(search, ERROR_TOO_LARGE, digest,
                    search->is_before
                        ? "is the 100001st reference of the image that would move"
                        : "is the 100001st reference of the image that would move" ADVICE);
        return false;
    }
    if (!walk_steps(search->txn, &search->n_free, 1)) {
        search->error = walk_budget_fail(search->why);
        return false;
    }
    search->closure->edges++;
    return true;
}

static bool enqueue(struct search *search, size_t entry)
{
    static_assert(IMAGE_DEPTH_MAX == 8, "old logs and the sentences below rely on this limit");

    if (search->depth > IMAGE_DEPTH_MAX) {
        search_fail(search, ERROR_TOO_LARGE, &search->closure->entries[entry].digest,
                    replays_below(search->txn, LEVEL_8)
                        ? "is more than 8 steps away from the image that would move"
                        : "is nested too deeply: the limit is 8 levels of indexes and attachments");
        return false;
    }
    CHECK(search->n_queued < search->closure->capacity);
    search->queue[search->n_queued++] = (struct queued){entry, search->depth};
    return true;
}

/* Add digest to the closure. Returning false ends the search. */
static bool add_digest(struct search *search, const struct digest *digest, unsigned roles,
                       uint64_t size)
{
    struct closure *closure = search->closure;
    size_t slot, entry;
    unsigned before = 0;

    if (closure->n == closure->capacity) {
        grow(search);
    }
    slot = slot_of(closure, digest);
    if (closure->slots[slot] == 0) {
        if (closure->n == (search->is_before ? CLOSURE_DIGESTS_BEFORE : CLOSURE_DIGESTS_MAX)) {
            search_fail(search, ERROR_TOO_LARGE, digest,
                        search->is_before
                            ? "is the 5001st digest that would move: split the promotion"
                            : "is the 60001st digest that would move" ADVICE);
            return false;
        }
        closure->entries[closure->n] = (struct closure_entry){.digest = *digest, .size = size};
        closure->bytes += size;
        closure->slots[slot] = ++closure->n;
    }
    entry = closure->slots[slot] - 1;
    CHECK(entry < closure->n);
    before = closure->entries[entry].roles;
    closure->entries[entry].roles |= roles;
    if ((roles & CLOSURE_MANIFEST) != 0 && (before & CLOSURE_MANIFEST) == 0) {
        return enqueue(search, entry);
    }
    return true;
}

static bool meet_manifest(struct search *search, const struct digest *digest, unsigned role)
{
    struct manifest_record record;

    if (catalog_manifest(search->txn, search->repository, digest, &record) != OK) {
        search_fail(search, ERROR_MANIFEST_BLOB_UNKNOWN, digest,
                    "belongs to the image, but is not there: push it first");
        return false;
    }
    return add_digest(search, digest, CLOSURE_MANIFEST | role, record.size);
}

static bool add_reference(struct search *search, const struct reference *ref)
{
    struct blob_record blob;

    if (!follow(search, &ref->digest)) {
        return false;
    }
    if (ref->kind == REFERENCE_MANIFEST) {
        return meet_manifest(search, &ref->digest, CLOSURE_CHILD);
    }
    if (catalog_linked_blob(search->txn, search->repository, &ref->digest, &blob) != OK) {
        if (ref->external) {
            return true;
        }
        search_fail(search, ERROR_MANIFEST_BLOB_UNKNOWN, &ref->digest,
                    "belongs to the image, but is not there: push it first");
        return false;
    }
    return add_digest(search, &ref->digest,
                      ref->kind == REFERENCE_CONFIG ? CLOSURE_CONFIG : CLOSURE_LAYER, blob.size);
}

void closure_add_tag(struct closure *closure, const char *name, const struct digest *digest)
{
    struct closure_tag *tag;

    closure->tags =
        array_grow(closure->tags, closure->n_tags, &closure->tags_capacity, sizeof *closure->tags);
    tag = &closure->tags[closure->n_tags++];
    *tag = (struct closure_tag){.digest = *digest};
    snprintf(tag->name, sizeof tag->name, "%.*s", TAG_MAX_SIZE, name);
}

static bool add_attachments(struct search *search, const struct digest *subject)
{
    char name[ATTACHMENT_TAG_SIZE];

    if (!attachment_has_tags(search->txn, search->repository, subject)) {
        return true;
    }
    for (size_t i = 0; i < ATTACHMENT_TAGS; i++) {
        struct tag_record record;

        attachment_tag(subject, i, name);
        if (catalog_tag(search->txn, search->repository, bytes_of_string(name), &record) != OK) {
            continue;
        }
        if (!follow(search, &record.digest) ||
            !meet_manifest(search, &record.digest, CLOSURE_ATTACHMENT)) {
            return false;
        }
        closure_add_tag(search->closure, name, &record.digest);
    }
    return true;
}

/* Follow all references of one queued manifest. */
static void expand(struct search *search, const struct queued *queued)
{
    struct digest digest = search->closure->entries[queued->entry].digest, referrer;
    struct manifest_record record;
    struct reference ref;

    if (catalog_manifest(search->txn, search->repository, &digest, &record) != OK) {
        search_fail(search, ERROR_MANIFEST_BLOB_UNKNOWN, &digest, "is not there any more");
        return;
    }
    search->depth = queued->depth + 1;
    REFERENCE_FOR_EACH (ref, &record) {
        if (!add_reference(search, &ref)) {
            return;
        }
    }
    REFERRER_FOR_EACH (referrer, record, search->txn, search->repository, &digest) {
        if (!follow(search, &referrer)) {
            return;
        }
        /* A BuildKit attestation belongs to the index that lists it. Suppose that a user rebuilds
         * the same image under another tag while a promotion of the first index is open. The new
         * attestation belongs to the new index, and does not count as a new attachment of the
         * first. The open promotion therefore keeps its plan and approvals. */
        if (!manifest_is_build_attestation(search->txn, &record) &&
            !add_digest(search, &referrer, CLOSURE_MANIFEST | CLOSURE_REFERRER, record.size)) {
            return;
        }
    }
    (void)add_attachments(search, &digest);
}

static int compare_entries(const void *a, const void *b)
{
    const struct digest *x = &((const struct closure_entry *)a)->digest;
    const struct digest *y = &((const struct closure_entry *)b)->digest;

    return x->algorithm != y->algorithm ? (x->algorithm < y->algorithm ? -1 : 1)
                                        : memcmp(x->raw, y->raw, x->size);
}

static int compare_tags(const void *a, const void *b)
{
    return strcmp(((const struct closure_tag *)a)->name, ((const struct closure_tag *)b)->name);
}

static void closure_finish(struct closure *closure)
{
    struct buffer packed;
    struct hasher hasher;
    size_t i;

    qsort(closure->entries, closure->n, sizeof *closure->entries, compare_entries);
    if (closure->n_tags > 1) {
        qsort(closure->tags, closure->n_tags, sizeof *closure->tags, compare_tags);
    }
    buffer_init(&packed, 1024);
    hasher_init(&hasher, DIGEST_SHA256);
    for (i = 0; i < closure->n; i++) {
        const struct closure_entry *entry = &closure->entries[i];

        buffer_clear(&packed);
        pack_digest(&packed, &entry->digest);
        pack_uint(&packed, entry->size);
        pack_bool(&packed, (entry->roles & CLOSURE_MANIFEST) != 0);
        hasher_update(&hasher, buffer_view(&packed));
    }
    for (i = 0; i < closure->n_tags; i++) {
        buffer_clear(&packed);
        pack_text(&packed, closure->tags[i].name);
        pack_digest(&packed, &closure->tags[i].digest);
        hasher_update(&hasher, buffer_view(&packed));
    }
    CHECK(buffer_status(&packed) == OK);
    hasher_peek(&hasher, &closure->hash);
    buffer_release(&packed);
}

enum error closure_find(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                        struct closure *out, struct reason *why)
{
    struct search search = {.txn = txn,
                            .repository = repository,
                            .closure = out,
                            .n_free = WALK_FREE_STEPS,
                            .why = why};
    struct manifest_record record;
    size_t i;

    *out = (struct closure){};
    if (catalog_manifest(txn, repository, root, &record) != OK) {
        search_fail(&search, ERROR_MANIFEST_UNKNOWN, root, "is not there");
        return search.error;
    }
    search.is_before = replays_below(txn, LEVEL_7);
    (void)add_digest(&search, root, CLOSURE_MANIFEST, record.size);
    for (i = 0; i < search.n_queued && search.error == OK; i++) {
        struct queued queued = search.queue[i];

        expand(&search, &queued);
    }
    free(search.queue);
    free(out->slots);
    out->slots = NULL;
    if (search.error != OK) {
        closure_release(out);
        return search.error;
    }
    closure_finish(out);
    return OK;
}

void closure_release(struct closure *closure)
{
    free(closure->entries);
    free(closure->tags);
    *closure = (struct closure){};
}

/* --- the check for runnable content ----------------------------------------------------------- */

struct gated_images {
    const struct closure *closure;
    bool *is_gated; /* One flag for each entry of the closure. */
    size_t n_visits;
};

static struct closure_entry *entry_of(const struct closure *closure, const struct digest *digest)
{
    struct closure_entry key = {.digest = *digest};

    return bsearch(&key, closure->entries, closure->n, sizeof key, compare_entries);
}

static void visit_gated(void *data, const struct image_manifest *manifest)
{
    struct gated_images *images = data;
    const struct closure_entry *entry;

    images->n_visits++;
    /* BuildKit lists its attestations in the index like this, and gates skip them. */
    if (!manifest->is_root && strcmp(manifest->platform, "unknown/unknown") == 0) {
        return;
    }
    entry = entry_of(images->closure, manifest->digest);
    if (entry != NULL) {
        images->is_gated[entry - images->closure->entries] = true;
    }
}

/* Podman takes any config in a manifest of Docker's format. */
bool closure_has_image_config(const struct manifest_record *manifest)
{
    return artifact_may_run(manifest) ||
           bytes_equal_string(manifest->media_type,
                              "application/vnd.docker.distribution.manifest.v2+json");
}

/* Helm, Flux and the runtimes of WebAssembly go by these types, which signers and scanners never
 * use. */
static bool is_deployable(const struct manifest_record *manifest)
{
    static const char *const types[] = {"chart",
                                        ARTIFACT_DEPLOYABLE,
                                        "application/vnd.cncf.flux.config.v1+json",
                                        "application/vnd.module.wasm.config.v1+json",
                                        "application/vnd.wasm.config.v0+json",
                                        "application/vnd.wasm.config.v1+json"};

    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (artifact_is_taken_as(manifest, bytes_of_string(types[i]))) {
            return true;
        }
    }
    /* The layers of a manifest from an earlier release lack the note. */
    return artifact_is_deployable_part(manifest->artifact_type);
}

/* Can an engine run the manifest, by what is known of its layers? Marks those that are unread. An
 * image without layers has nothing to run, and some tools attach one to carry annotations. */
static bool can_run(struct catalog_txn *txn, const struct manifest_record *manifest,
                    struct closure *closure)
{
    struct reference ref;

    if (catalog_level(txn) < LEVEL_12) {
        return manifest_is_runnable(manifest);
    }
    if (manifest_is_runnable(manifest) || is_deployable(manifest)) {
        return true;
    }
    if (!closure_has_image_config(manifest)) {
        return false;
    }
    REFERENCE_FOR_EACH (ref, manifest) {
        struct closure_entry *layer;
        enum layer_form form;

        if (ref.kind != REFERENCE_LAYER) {
            continue;
        }
        layer = entry_of(closure, &ref.digest); /* NULL: a foreign layer. */
        form = layer != NULL ? layer_form_find(txn, &layer->digest, layer->size) : LAYER_ARCHIVE;
        if (form == LAYER_ARCHIVE) {
            return true;
        }
        if (form == LAYER_UNREAD && !layer->is_unread) {
            layer->is_unread = true;
            closure->n_unread++;
        }
    }
    return false;
}

constexpr size_t DISGUISED_NAMED_MAX = 4;

/* The attachments that can run. */
struct disguised {
    struct digest first[DISGUISED_NAMED_MAX];
    size_t n;
    bool is_deployable; /* The first one is. */
};

/* Names as many as the sentence has room for, in full, because people have to delete them. */
static enum error refuse_disguised(struct catalog_txn *txn, struct bytes source,
                                   const struct disguised *found, struct reason *why)
{
    constexpr size_t ROOM = sizeof why->text - sizeof " and 1000000 more";
    char digest[DIGEST_TEXT_MAX], text[sizeof why->text];
    size_t used, n;

    digest_format(&found->first[0], digest);
    if (catalog_level(txn) < LEVEL_12) {
        return fail(why, ERROR_INVALID,
                    "%s in %.*s is attached as evidence, but is an image that no gate would look "
                    "at: delete it there, or promote it by itself",
                    digest, BYTES_ARG(source));
    }
    snprintf(text, sizeof text,
             "%s in %.*s is attached as evidence, but is %s that would bypass the gates: delete it "
             "there, or promote it separately%s",
             digest, BYTES_ARG(source),
             found->is_deployable ? "a chart, module or Flux artifact" : "a runnable image",
             found->n > 1 ? "; the same goes for" : "");
    used = strlen(text);
    for (n = 1; n < found->n && n < DISGUISED_NAMED_MAX; n++) {
        digest_format(&found->first[n], digest);
        if (used + strlen(", ") + strlen(digest) > ROOM) {
            break;
        }
        used +=
            (size_t)snprintf(text + used, sizeof text - used, "%s %s", n > 1 ? "," : "", digest);
    }
    return n == found->n
               ? fail(why, ERROR_INVALID, "%s", text)
               : fail(why, ERROR_INVALID, "%s%s %zu more", text, n > 1 ? " and" : "", found->n - n);
}

enum error closure_check_images(struct catalog_txn *txn, struct bytes source, struct bytes target,
                                const struct digest *root, struct closure *closure,
                                size_t *n_visits, struct reason *why)
{
    struct gated_images images = {closure, memory_zero_array(closure->n, sizeof(bool)), 0};
    struct manifest_record record, held;
    struct disguised found = {};
    enum error error = OK;

    if (root != NULL) {
        /* The closure has only measured the shortest path to each manifest. */
        error = image_check_depth(txn, source, root, why);
        /* Images that the walk does not reach count as unchecked, and are refused below. */
        (void)image_walk(txn, source, root, visit_gated, &images);
    }
    for (size_t i = 0; i < closure->n && error == OK; i++) {
        const struct closure_entry *entry = &closure->entries[i];

        if ((entry->roles & CLOSURE_MANIFEST) == 0 || images.is_gated[i] ||
            catalog_manifest(txn, source, &entry->digest, &record) != OK ||
            catalog_manifest(txn, target, &entry->digest, &held) == OK ||
            !can_run(txn, &record, closure)) {
            continue;
        }
        if (found.n == 0) {
            found.is_deployable = is_deployable(&record);
        }
        if (found.n < DISGUISED_NAMED_MAX) {
            found.first[found.n] = entry->digest;
        }
        found.n++;
        if (catalog_level(txn) < LEVEL_12) {
            break;
        }
    }
    free(images.is_gated);
    if (n_visits != NULL) {
        *n_visits += images.n_visits;
    }
    return found.n > 0 ? refuse_disguised(txn, source, &found, why) : error;
}
