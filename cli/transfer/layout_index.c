/* index.json: the images of a layout, and their names. */

#include "cli/transfer/layout_index.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/transfer/layout.h"
#include "cli/transfer/layout_files.h"
#include "cli/transfer/layout_private.h"
#include "cli/transfer/names.h"
#include "node/content/manifest_parse.h"
#include "node/http/exchange.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <stdlib.h>

constexpr unsigned INDEX_VALUES_MAX = 25u * LAYOUT_IMAGES_MAX;
#define COSIGN_KIND "dev.cosignproject.cosign/"

/* --- entries ---------------------------------------------------------------------------------- */

/* Split "repository:tag", "repository@digest", "repository/with/slash" or, unless is_full, "tag".
 */
static void split(struct bytes name, bool is_full, struct bytes *repository, struct bytes *tag)
{
    ptrdiff_t at = bytes_find(name, '@'), colon = -1;
    size_t i;

    *tag = BYTES_NONE;
    *repository = bytes_slice(name, 0, at < 0 ? name.size : (size_t)at);
    for (i = 0; i < repository->size; i++) {
        colon = repository->data[i] == ':' ? (ptrdiff_t)i : repository->data[i] == '/' ? -1 : colon;
    }
    if (colon >= 0) {
        *tag = bytes_slice(*repository, (size_t)colon + 1, repository->size);
        *repository = bytes_slice(*repository, 0, (size_t)colon);
    } else if (at < 0 && (is_full || bytes_find(name, '/') >= 0)) {
        *tag = BYTES_LITERAL("latest");
    } else if (at < 0) {
        *tag = name;
        *repository = BYTES_NONE;
    }
}

/* Names are not checked here: the import reports each one that is not valid, and goes on. */
static void take_name(const struct layout *layout, const json_t *notes, struct layout_image *image)
{
    struct bytes full = json_member_bytes(notes, "io.containerd.image.name");
    struct bytes name =
        full.size > 0 ? full : json_member_bytes(notes, "org.opencontainers.image.ref.name");
    struct bytes repository = BYTES_NONE, tag = BYTES_NONE;
    struct digest id;

    /* Kubernetes gives each image its id as a further name, which is no "repository:tag". */
    if (name.size > 0 && digest_parse(name, &id) != OK) {
        /* `caisson image export` writes names of repositories, without a host. */
        struct bytes local = layout->is_signed ? name : names_without_host(name);

        split(local, full.size > 0 || local.size < name.size, &repository, &tag);
    }
    image->repository = bytes_to_string(repository);
    image->tag = tag.size > 0 ? bytes_to_string(tag) : NULL;
}

static const char *cosign_role(struct bytes kind)
{
    static const char *const roles[][2] = {{COSIGN_KIND "image", ""},
                                           {COSIGN_KIND "imageIndex", ""},
                                           {COSIGN_KIND "sigs", ".sig"},
                                           {COSIGN_KIND "atts", ".att"},
                                           {COSIGN_KIND "sboms", ".sbom"}};

    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        if (bytes_equal_string(kind, roles[i][0])) {
            return roles[i][1];
        }
    }
    return NULL;
}

static void take_notes(const json_t *notes, struct layout_image *image)
{
    struct digest subject;
    uint64_t ms;

    image->cosign = cosign_role(json_member_bytes(notes, "kind"));
    if (clock_parse(json_member_bytes(notes, "org.opencontainers.image.created"), &ms) == OK) {
        image->created_ms = ms;
    }
    if (image->tag == NULL &&
        digest_parse(json_member_bytes(notes, "io.containerd.manifest.subject"), &subject) == OK) {
        image->subject = subject;
        image->is_optional = true;
    }
}

static void add_image(struct layout *layout, const struct layout_image *image)
{
    layout->images =
        array_grow(layout->images, layout->n, &layout->capacity, sizeof *layout->images);
    layout->images[layout->n++] = *image;
}

static enum error take_image(struct layout *layout, const json_t *descriptor, struct reason *why)
{
    const json_t *notes = json_object_get(descriptor, "annotations");
    struct layout_image image = {.tag = NULL};

    if (digest_parse(json_member_bytes(descriptor, "digest"), &image.digest) != OK) {
        return fail(why, ERROR_INVALID, "index.json has an entry without a digest");
    }
    take_name(layout, notes, &image);
    if (!layout->is_signed) { /* The signed list vouches for names and digests only. */
        take_notes(notes, &image);
    }
    add_image(layout, &image);
    return OK;
}

static enum error read_entries(struct layout *layout, struct reason *why)
{
    json_t *index = NULL, *manifests, *descriptor;
    struct buffer text;
    enum error error = layout_file_read(layout->files, LAYOUT_INDEX, LAYOUT_INDEX_MAX, &text, why);
    size_t i;

    if (error == ERROR_NOT_FOUND) {
        error = fail(why, ERROR_INVALID, "it is not an image layout: it has no index.json");
    }
    if (error == OK) {
        error =
            json_parse_foreign(buffer_view(&text), LAYOUT_INDEX_MAX, INDEX_VALUES_MAX, &index, why);
    }
    buffer_release(&text);
    manifests = json_object_get(index, "manifests");
    if (error == OK && json_array_size(manifests) == 0) {
        error = fail(why, ERROR_INVALID, "index.json lists no images");
    }
    json_array_foreach(manifests, i, descriptor)
    {
        error = error == OK ? take_image(layout, descriptor, why) : error;
    }
    json_decref(index);
    return error;
}

/* --- names ------------------------------------------------------------------------------------ */

static int compare_images(const void *a, const void *b)
{
    const struct layout_image *left = a, *right = b;
    int order = strcmp(left->repository, right->repository);

    return order != 0
               ? order
               : strcmp(left->tag == NULL ? "" : left->tag, right->tag == NULL ? "" : right->tag);
}

const struct layout_image *layout_find(const struct layout *layout, const char *repository,
                                       const char *tag)
{
    const struct layout_image key = {.repository = (char *)repository, .tag = (char *)tag};

    return layout->n == 0
               ? NULL
               : bsearch(&key, layout->images, layout->n, sizeof *layout->images, compare_images);
}

/* Sort the images, and call visit for each run of images that have one name, or none. */
static void each_name(struct layout *layout, void (*visit)(struct layout_image *images, size_t n))
{
    struct layout_image *images = layout->images;
    size_t first = 0;

    qsort(images, layout->n, sizeof *images, compare_images);
    for (size_t i = 1; i <= layout->n; i++) {
        if (i == layout->n || compare_images(&images[first], &images[i]) != 0) {
            visit(&images[first], i - first);
            first = i;
        }
    }
}

static void mark_odd(struct layout_image *images, size_t n)
{
    bool is_odd = images->tag != NULL && !tag_is_valid(bytes_of_string(images->tag));

    for (size_t i = 1; i < n && images->tag != NULL; i++) {
        is_odd = is_odd || !digest_equal(&images[i].digest, &images->digest);
    }
    for (size_t i = 0; i < n; i++) {
        images[i].is_odd = is_odd;
    }
}

/* --- cosign ----------------------------------------------------------------------------------- */

/* Give the signatures and attestations of an image the tags under which cosign looks for them. */
static void tag_for_cosign(struct layout_image *images, size_t n)
{
    char hex[DIGEST_HEX_MAX], tag[DIGEST_TEXT_MAX + 8];
    const struct digest *subject = NULL;
    size_t n_subjects = 0;

    for (size_t i = 0; i < n; i++) {
        if (images[i].cosign != NULL && images[i].cosign[0] == '\0') {
            subject = &images[i].digest;
            n_subjects++;
        }
    }
    for (size_t i = 0; i < n && n_subjects == 1; i++) {
        if (images[i].cosign != NULL && images[i].cosign[0] != '\0') {
            digest_format_hex(subject, hex);
            snprintf(tag, sizeof tag, "%s-%s%s", digest_algorithm_name(subject->algorithm), hex,
                     images[i].cosign);
            free(images[i].tag);
            images[i].tag = memory_string(tag);
        }
    }
}

struct unlisted {
    struct layout *layout;
    struct digest_set subjects;
};

/* Add the blob as an entry if it is a manifest that refers to one of the subjects. */
static void take_unlisted(void *data, const struct digest *digest, uint64_t size)
{
    struct unlisted *unlisted = data;
    struct manifest manifest;

    if (size > MANIFEST_SIZE_MAX ||
        layout_parse_manifest(unlisted->layout, digest, &manifest, NULL) != OK) {
        return;
    }
    if (manifest.subject.algorithm != 0 && digest_set_has(&unlisted->subjects, &manifest.subject)) {
        add_image(unlisted->layout,
                  &(struct layout_image){.repository = memory_string(""), .digest = *digest});
    }
    manifest_release(&manifest);
}

/* `cosign save` writes an image's referrers, such as the signatures of cosign 3, among the blobs,
 * and does not list them in index.json. */
static enum error find_unlisted(struct layout *layout, struct reason *why)
{
    struct unlisted unlisted = {.layout = layout};
    enum error error = OK;
    bool is_cosign = false;

    for (size_t i = 0; i < layout->n; i++) {
        if (layout->images[i].cosign != NULL) {
            digest_set_add(&unlisted.subjects, &layout->images[i].digest);
            is_cosign = true;
        }
    }
    if (is_cosign) {
        error = layout_blobs_each(layout->files, take_unlisted, &unlisted, why);
    }
    digest_set_release(&unlisted.subjects);
    return error;
}

/* --- images without a tag --------------------------------------------------------------------- */

static int compare_subjects(const void *a, const void *b)
{
    const struct layout_attachment *left = a, *right = b;

    return layout_compare_digests(&left->subject, &right->subject);
}

static bool has_name(const struct layout_image *image)
{
    return image->tag != NULL || image->repository[0] != '\0';
}

/* Record the image's subject. Add to parts what arrives with it, or by its name. */
static enum error read_relation(const struct layout *layout, struct layout_image *image,
                                struct digest_set *parts, struct reason *why)
{
    struct manifest manifest;
    enum error error = layout_parse_manifest(layout, &image->digest, &manifest, why);

    if (error != OK) {
        return error;
    }
    if (image->tag == NULL && manifest.subject.algorithm != 0) {
        image->subject = manifest.subject;
    }
    if (has_name(image)) {
        digest_set_add(parts, &image->digest);
    }
    for (size_t i = 0; i < manifest.n_references; i++) {
        if (manifest.references[i].kind == REFERENCE_MANIFEST) {
            digest_set_add(parts, &manifest.references[i].digest);
        }
    }
    manifest_release(&manifest);
    return OK;
}

static enum error read_relations(struct layout *layout, struct reason *why)
{
    /* Images without a name are sorted first. Tools that omit names list the parts and the
     * attachments of other images, too. */
    bool has_nameless = !has_name(&layout->images[0]);
    struct digest_set parts = {.n = 0}, listed = {.n = 0};
    enum error error = OK;

    for (size_t i = 0; i < layout->n && error == OK; i++) {
        if (has_nameless || layout->images[i].tag == NULL) {
            digest_set_add(&listed, &layout->images[i].digest);
            error = read_relation(layout, &layout->images[i], &parts, why);
        }
    }
    layout->attached = memory_zero_array(layout->n, sizeof *layout->attached);
    for (size_t i = 0; i < layout->n && error == OK; i++) {
        struct layout_image *image = &layout->images[i];
        const struct digest *subject = &image->subject;
        bool is_attached = subject->algorithm != 0 && !digest_equal(subject, &image->digest) &&
                           (digest_set_has(&listed, subject) || digest_set_has(&parts, subject));

        image->is_carried = !has_name(image) &&
                            (is_attached || digest_set_has(&parts, &image->digest));
        if (subject->algorithm != 0) {
            layout->attached[layout->n_attached++] = (struct layout_attachment){
                .subject = *subject, .digest = image->digest, .repository = image->repository};
        }
    }
    qsort(layout->attached, layout->n_attached, sizeof *layout->attached, compare_subjects);
    digest_set_release(&parts);
    digest_set_release(&listed);
    return error;
}

/* A file of one image without any name means what a name without a tag means. Beside tagged
 * images, such an entry is one that lost its tag. */
static void call_only_image_latest(struct layout *layout)
{
    struct layout_image *only = NULL;
    size_t n = 0;

    for (size_t i = 0; i < layout->n && layout->images[i].repository[0] == '\0'; i++) {
        struct layout_image *image = &layout->images[i];

        if (!image->is_carried && (image->cosign == NULL || image->cosign[0] == '\0')) {
            only = image;
            n++;
        }
    }
    if (n == 1 && only->tag == NULL && only->subject.algorithm == 0) {
        only->tag = memory_string("latest");
    }
}

enum error layout_read_index(struct layout *layout, struct reason *why)
{
    enum error error = read_entries(layout, why);

    if (error == OK) {
        error = find_unlisted(layout, why);
    }
    if (error == OK) {
        each_name(layout, tag_for_cosign);
        qsort(layout->images, layout->n, sizeof *layout->images, compare_images);
        error = read_relations(layout, why);
    }
    if (error == OK) {
        call_only_image_latest(layout);
        each_name(layout, mark_odd);
    }
    return error;
}
