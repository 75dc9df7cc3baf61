#include "cli/transfer/layout_gaps.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/report.h"
#include "cli/transfer/layout.h"
#include "cli/transfer/layout_files.h"
#include "cli/transfer/layout_private.h"
#include "node/content/manifest_parse.h"
#include "node/http/exchange.h"
#include "node/remotes/images/image_platforms.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/remotes/remote_settings.h"

constexpr unsigned LACKS_MAX = 4096;
constexpr unsigned EMPTY_CONFIG_SIZE = 2; /* "{}", which artifacts share. */

struct search {
    struct layout *layout;
    struct remote_names platforms; /* The platforms in the signed list. */
    struct digest_set seen;
};

static enum error visit(struct search *search, const struct digest *digest, unsigned depth,
                        struct reason *why);

/* --- images ----------------------------------------------------------------------------------- */

/* A file that cannot be opened counts as there: layout_check() names its fault. */
static bool is_there(const struct layout *layout, const struct digest *digest)
{
    struct layout_place place;
    enum error error = layout_blob_find(layout->files, digest, &place, NULL);

    if (error == OK) {
        layout_place_close(&place);
    }
    return error != ERROR_NOT_FOUND || digest_set_has(&layout->left_out, digest);
}

/* containerd writes all the content of a manifest or none. Layers may be there for the sake of
 * another image, so the config tells which it was, unless it is the empty one. */
static bool has_content(const struct layout *layout, const struct manifest *manifest)
{
    bool has_layers = false, has_one = false;

    for (size_t i = 0; i < manifest->n_references; i++) {
        const struct reference *reference = &manifest->references[i];

        if (reference->kind != REFERENCE_CONFIG) {
            has_layers = true;
            has_one = has_one || is_there(layout, &reference->digest);
        } else if (reference->size > EMPTY_CONFIG_SIZE) {
            return is_there(layout, &reference->digest);
        }
    }
    return has_one || !has_layers;
}

/* --- indexes ---------------------------------------------------------------------------------- */

static bool is_absent(const struct search *search, struct bytes text)
{
    struct digest digest;

    return digest_parse(text, &digest) == OK &&
           digest_set_has(&search->layout->gaps.absent, &digest);
}

/* Append the name of an entry that is absent, or what an index in it lacks. */
static void add_lack(struct buffer *lacks, const json_t *entry, const json_t *inner)
{
    const json_t *platform = json_object_get(entry, "platform");
    const char *os = json_member_string(platform, "os");
    const char *architecture = json_member_string(platform, "architecture");
    const char *variant = json_member_string(platform, "variant");

    buffer_append_string(lacks, lacks->size > 0 ? ", " : "");
    if (inner != NULL) {
        buffer_append(lacks, json_member_bytes(inner, "lacks"));
    } else if (os == NULL || architecture == NULL) {
        buffer_append(lacks, json_member_bytes(entry, "digest"));
    } else {
        buffer_print(lacks, "%s/%s%s%s", os, architecture, variant != NULL ? "/" : "",
                     variant != NULL ? variant : "");
    }
}

/* Sort the entries of an index into those that the layout has, and the names of the others. Returns
 * false if it has no image, but at most attestations. */
static bool sort_entries(const struct search *search, const json_t *entries, json_t *kept,
                         struct buffer *lacks)
{
    size_t i, n_attestations = 0;
    bool has_image = false;
    json_t *entry;

    json_array_foreach(entries, i, entry)
    {
        const char *digest = json_member_string(entry, "digest");
        const json_t *inner = json_object_get(search->layout->gaps.partial, digest);
        bool is_lacking = is_absent(search, bytes_of_string(digest));

        if (platform_is_attestation(entry)) {
            if (is_lacking || is_absent(search, platform_attested(entry))) {
                n_attestations++;
            } else {
                json_array_append(kept, entry);
            }
            continue;
        }
        if (is_lacking || inner != NULL) {
            add_lack(lacks, entry, inner);
        }
        if (!is_lacking) {
            json_array_append(kept, inner != NULL ? json_object_get(inner, "substitute") : entry);
            has_image = true;
        }
    }
    if (n_attestations > 0) {
        buffer_print(lacks, "%s%zu attestation%s", lacks->size > 0 ? " and " : "", n_attestations,
                     cli_plural((int64_t)n_attestations));
    }
    return has_image;
}

/* Returns the descriptor of a new index, which is this one with other entries. */
static json_t *make_index(struct layout_gaps *gaps, json_t *index, const char *type, json_t *kept)
{
    char text[DIGEST_TEXT_MAX];
    struct digest digest;
    struct buffer body;
    json_t *descriptor;

    /* A body that is cut at the limit is no manifest, and is refused as any other. */
    buffer_init(&body, MANIFEST_SIZE_MAX);
    json_object_set(index, "manifests", kept);
    json_write(&body, index);
    digest_of(DIGEST_SHA256, buffer_view(&body), &digest);
    digest_format(&digest, text);
    json_object_set_new(gaps->made, text, json_string_nocheck(buffer_string(&body)));
    descriptor = json_pack("{s:s, s:s, s:I}", "mediaType", type, "digest", text, "size",
                           (json_int_t)body.size);
    buffer_release(&body);
    return descriptor;
}

/* Record the gaps of an index whose entries were visited. */
static void judge_index(struct search *search, const struct digest *digest, json_t *index,
                        const char *type)
{
    struct layout_gaps *gaps = &search->layout->gaps;
    json_t *kept = json_array();
    char text[DIGEST_TEXT_MAX];
    struct buffer lacks;
    bool has_image;

    buffer_init(&lacks, LACKS_MAX);
    has_image = sort_entries(search, json_object_get(index, "manifests"), kept, &lacks);
    if (lacks.size > 0 && !has_image) {
        digest_set_add(&gaps->absent, digest);
    } else if (lacks.size > 0) {
        json_t *substitute = json_array_size(kept) == 1 ? json_incref(json_array_get(kept, 0))
                                                        : make_index(gaps, index, type, kept);

        digest_format(digest, text);
        json_object_set_new(gaps->partial, text,
                            json_pack("{s:o, s:o}", "substitute", substitute, "lacks",
                                      json_string_nocheck(buffer_string(&lacks))));
    }
    buffer_release(&lacks);
    json_decref(kept);
}

static enum error visit_index(struct search *search, const struct digest *digest,
                              const struct manifest *manifest, unsigned depth, struct reason *why)
{
    const struct layout *layout = search->layout;
    json_t *index = NULL, *entries;
    struct buffer body;
    enum error error = layout_read_manifest(layout, digest, &body, why);

    if (error == OK) {
        error = json_parse(buffer_view(&body), MANIFEST_SIZE_MAX, &index, why);
    }
    buffer_release(&body);
    entries = json_object_get(index, "manifests");
    /* The references of an index are its entries, in their order. */
    for (size_t i = 0; i < manifest->n_references && error == OK; i++) {
        const struct reference *child = &manifest->references[i];

        if (child->kind == REFERENCE_MANIFEST) {
            error = visit(search, &child->digest, depth + 1, why);
        }
        if (error == OK && layout->is_signed &&
            digest_set_has(&layout->gaps.absent, &child->digest) &&
            platform_is_wanted(&search->platforms, entries, i)) {
            error = fail(why, ERROR_CORRUPT, "%s is missing, although it is in the signed list",
                         json_member_string(json_array_get(entries, i), "digest"));
        }
    }
    if (error == OK) {
        judge_index(search, digest, index, manifest->media_type);
    }
    json_decref(index);
    return error;
}

/* --- the search ------------------------------------------------------------------------------- */

static bool has_manifests(const struct manifest *manifest)
{
    for (size_t i = 0; i < manifest->n_references; i++) {
        if (manifest->references[i].kind == REFERENCE_MANIFEST) {
            return true;
        }
    }
    return false;
}

static enum error visit(struct search *search, const struct digest *digest, unsigned depth,
                        struct reason *why)
{
    struct layout *layout = search->layout;
    struct manifest manifest;
    enum error error;

    /* No gap is recorded further down, so layout_check() refuses whatever is missing there. */
    if (depth > IMAGE_DEPTH_MAX || !digest_set_add(&search->seen, digest)) {
        return OK;
    }
    if (!is_there(layout, digest)) {
        digest_set_add(&layout->gaps.absent, digest);
        return OK;
    }
    error = layout_parse_manifest(layout, digest, &manifest, why);
    if (error != OK) {
        return error;
    }
    if (has_manifests(&manifest)) {
        error = visit_index(search, digest, &manifest, depth, why);
    } else if (!has_content(layout, &manifest)) {
        digest_set_add(&layout->gaps.absent, digest);
    }
    manifest_release(&manifest);
    return error;
}

enum error layout_gaps_find(struct layout *layout, const json_t *platforms, struct reason *why)
{
    struct search search = {.layout = layout};
    enum error error = OK;

    layout_gaps_release(&layout->gaps);
    layout->gaps.partial = json_object();
    layout->gaps.made = json_object();
    if (layout->is_signed && platforms == NULL) {
        return OK;
    }
    for (size_t i = 0; i < json_array_size(platforms) && i < REMOTE_NAMES_MAX; i++) {
        search.platforms.items[search.platforms.n++] =
            json_string_value(json_array_get(platforms, i));
    }
    for (size_t i = 0; i < layout->n && error == OK; i++) {
        error = visit(&search, &layout->images[i].digest, 0, why);
    }
    digest_set_release(&search.seen);
    return error;
}

void layout_gaps_release(struct layout_gaps *gaps)
{
    digest_set_release(&gaps->absent);
    json_decref(gaps->partial);
    json_decref(gaps->made);
    *gaps = (struct layout_gaps){.partial = NULL};
}
