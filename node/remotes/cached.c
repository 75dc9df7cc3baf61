#include "node/remotes/cached.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/remotes/answer.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- tags ------------------------------------------------------------------------------------- */

static struct remote_answer *cached_tag(struct catalog_txn *txn, struct bytes repository,
                                        struct bytes tag)
{
    struct manifest_record manifest;
    struct remote_answer *answer;
    struct tag_record record;

    if (catalog_tag(txn, repository, tag, &record) != OK ||
        catalog_manifest(txn, repository, &record.digest, &manifest) != OK) {
        return NULL;
    }
    answer = remote_answer_make();
    answer->digest = record.digest;
    answer->size = manifest.size;
    snprintf(answer->media_type, sizeof answer->media_type, BYTES_FMT,
             BYTES_ARG(manifest.media_type));
    return answer;
}

struct names {
    char **items;
    size_t n, capacity;
};

static void names_add(struct names *names, char *name_taken)
{
    names->items = array_grow(names->items, names->n, &names->capacity, sizeof names->items[0]);
    names->items[names->n++] = name_taken;
}

static void names_add_upstream(struct names *names, const json_t *upstream)
{
    for (size_t i = 0; i < json_array_size(upstream); i++) {
        const char *name = json_string_value(json_array_get(upstream, i));

        if (name != NULL && tag_is_valid(bytes_of_string(name))) { /* Valid tags need no escapes. */
            names_add(names, memory_string(name));
        }
    }
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void names_write(struct names *names, struct buffer *out)
{
    const char *last = NULL;

    if (names->n > 1) {
        qsort(names->items, names->n, sizeof names->items[0], compare_names);
    }
    buffer_append_byte(out, '[');
    for (size_t i = 0; i < names->n; i++) {
        if (last == NULL || strcmp(last, names->items[i]) != 0) {
            buffer_print(out, "%s\"%s\"", last != NULL ? "," : "", names->items[i]);
            last = names->items[i];
        }
    }
    buffer_append_byte(out, ']');
    for (size_t i = 0; i < names->n; i++) {
        free(names->items[i]);
    }
    free(names->items);
}

/* Returns the number of tags, including the unlisted ones, which are not written. */
static size_t tags_merge(struct catalog_txn *txn, struct bytes repository, const json_t *upstream,
                         struct buffer *out)
{
    bool has_unlisted = repository_has_unlisted_tags(txn, repository);
    struct names names = {.n = 0};
    struct bytes tag;
    size_t n = 0;

    TAG_FOR_EACH (tag, txn, repository, BYTES_NONE) {
        if (!has_unlisted || !tag_is_unlisted(txn, repository, tag)) {
            names_add(&names, bytes_to_string(tag));
        }
        n++;
    }
    names_add_upstream(&names, upstream);
    names_write(&names, out);
    return n + json_array_size(upstream);
}

bool upstream_tags_write(const json_t *upstream, struct remote_answer *out)
{
    struct names names = {.n = 0};

    names_add_upstream(&names, upstream);
    names_write(&names, &out->content);
    return buffer_status(&out->content) == OK;
}

json_t *cached_tags_missing_in(struct catalog_txn *txn, struct bytes repository, const json_t *list)
{
    json_t *missing = json_object();
    struct bytes tag;

    TAG_FOR_EACH (tag, txn, repository, BYTES_NONE) {
        json_object_setn_new(missing, (const char *)tag.data, tag.size, json_true());
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name = json_string_value(json_array_get(list, i));

        if (name != NULL) {
            (void)json_object_del(missing, name);
        }
    }
    return missing;
}

/* --- referrers -------------------------------------------------------------------------------- */

struct descriptors {
    struct buffer *out;
    json_t *seen; /* An object whose keys are the digests in out. */
};

/* False: the list already has the digest. */
static bool descriptor_begin(struct descriptors *list, const char *digest)
{
    if (json_object_get(list->seen, digest) != NULL) {
        return false;
    }
    if (json_object_size(list->seen) > 0) {
        buffer_append_byte(list->out, ',');
    }
    json_object_set_new(list->seen, digest, json_true());
    return true;
}

/* Like node/registry/referrers.c. */
static void add_referrer(struct descriptors *list, const struct digest *digest,
                         const struct manifest_record *manifest)
{
    struct buffer *out = list->out;
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    if (!descriptor_begin(list, text)) {
        return;
    }
    buffer_append_string(out, "{\"mediaType\":");
    json_escape(out, manifest->media_type);
    buffer_print(out, ",\"digest\":\"%s\",\"size\":%llu", text, (unsigned long long)manifest->size);
    if (manifest->artifact_type.size > 0) {
        buffer_append_string(out, ",\"artifactType\":");
        json_escape(out, manifest->artifact_type);
    }
    if (manifest->annotations.size > 0 && manifest->annotations.data[0] == '{') {
        buffer_append_string(out, ",\"annotations\":");
        buffer_append(out, manifest->annotations);
    }
    buffer_append_byte(out, '}');
}

static bool is_descriptor(const json_t *item)
{
    const char *text = json_member_string(item, "digest");
    struct digest digest;

    return text != NULL && digest_parse(bytes_of_string(text), &digest) == OK &&
           json_member_string(item, "mediaType") != NULL;
}

static size_t referrers_merge(struct catalog_txn *txn, struct bytes repository,
                              const char *reference, const json_t *upstream, struct buffer *out)
{
    struct descriptors list = {.out = out, .seen = json_object()};
    struct manifest_record manifest;
    struct digest subject, digest;
    const json_t *item;
    size_t i, n;

    buffer_append_byte(out, '[');
    json_array_foreach(upstream, i, item)
    {
        if (is_descriptor(item) && descriptor_begin(&list, json_member_string(item, "digest"))) {
            json_write(out, item);
        }
    }
    if (digest_parse(bytes_of_string(reference), &subject) == OK) {
        REFERRER_FOR_EACH (digest, manifest, txn, repository, &subject) {
            add_referrer(&list, &digest, &manifest);
        }
    }
    buffer_append_byte(out, ']');
    n = json_object_size(list.seen);
    json_decref(list.seen);
    return n;
}

/* --- answers ---------------------------------------------------------------------------------- */

static size_t list_merge(struct catalog_txn *txn, enum remote_lookup kind, const char *repository,
                         const char *reference, const json_t *upstream, struct buffer *out)
{
    return kind == REMOTE_ASK_TAGS
               ? tags_merge(txn, bytes_of_string(repository), upstream, out)
               : referrers_merge(txn, bytes_of_string(repository), reference, upstream, out);
}

bool cached_list_merge(struct catalog_txn *txn, enum remote_lookup kind, const char *repository,
                       const char *reference, const json_t *upstream, struct remote_answer *out)
{
    (void)list_merge(txn, kind, repository, reference, upstream, &out->content);
    return buffer_status(&out->content) == OK;
}

struct remote_answer *cached_answer(struct catalog_txn *txn, enum remote_lookup kind,
                                    const char *repository, const char *reference)
{
    struct remote_answer *answer;

    if (kind == REMOTE_ASK_TAG) {
        return cached_tag(txn, bytes_of_string(repository), bytes_of_string(reference));
    }
    if (kind != REMOTE_ASK_TAGS && kind != REMOTE_ASK_REFERRERS) {
        return NULL;
    }
    answer = remote_answer_make();
    if (list_merge(txn, kind, repository, reference, NULL, &answer->content) == 0 ||
        buffer_status(&answer->content) != OK) {
        remote_answer_release(answer);
        return NULL;
    }
    return answer;
}
