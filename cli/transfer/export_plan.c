#include "cli/transfer/export_plan.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/transfer/export_choice.h"
#include "cli/transfer/export_platforms.h"
#include "cli/transfer/source.h"
#include "node/content/manifest_parse.h"
#include "node/remotes/images/image_platforms.h"
#include "promotion/record/attachment.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/remotes/remote_settings.h"

#include <stdio.h>
#include <stdlib.h>

#define LEFT_OUT_MAX ((size_t)1 << 30)

/* A growing list of texts. */
struct names {
    char **items;
    size_t n, capacity;
};

/* A walk through one repository. */
struct walk {
    struct export_plan *plan;
    const char *repository;
    struct names tags;      /* All of them, sorted. */
    struct digest_set seen; /* Manifests of this repository. */
    json_t *listed;         /* Its keys are the names in index.json. */
    bool *has_chosen;       /* For each argument: it has chosen an image. */
    bool *is_found;         /* For each platform: a chosen image has it. */
    struct digest *waiting;
    size_t n, capacity;
};

static bool add_name(void *data, const char *name)
{
    struct names *names = data;

    if (names->n == names->capacity) {
        names->capacity = names->capacity == 0 ? 16 : names->capacity * 2;
        names->items = memory_resize(names->items, names->capacity * sizeof *names->items);
    }
    names->items[names->n++] = memory_string(name);
    return true;
}

static void release_names(struct names *names)
{
    for (size_t i = 0; i < names->n; i++) {
        free(names->items[i]);
    }
    free(names->items);
    *names = (struct names){.n = 0};
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void sort_names(struct names *names)
{
    if (names->n > 0) {
        qsort(names->items, names->n, sizeof *names->items, compare_names);
    }
}

/* --- one repository --------------------------------------------------------------------------- */

static void add_item(struct export_plan *plan, struct export_item item)
{
    if (digest_set_has(&plan->wanted, &item.digest) ||
        digest_set_has(&plan->without, &item.digest)) {
        return;
    }
    if (!item.is_manifest && digest_set_has(plan->request.elsewhere, &item.digest)) {
        char text[DIGEST_TEXT_MAX];

        digest_format(&item.digest, text);
        buffer_print(&plan->left_out, "%s\n", text);
        digest_set_add(&plan->without, &item.digest);
        plan->n_left_out++;
        return;
    }
    if (plan->n == plan->capacity) {
        plan->capacity = plan->capacity == 0 ? 64 : plan->capacity * 2;
        plan->items = memory_resize(plan->items, plan->capacity * sizeof *plan->items);
    }
    item.repository = plan->n_repositories - 1;
    digest_set_add(&plan->wanted, &item.digest);
    plan->items[plan->n++] = item;
    plan->bytes += item.size;
}

static void visit_later(struct walk *walk, const struct digest *digest)
{
    if (!digest_set_add(&walk->seen, digest)) {
        return;
    }
    if (walk->n == walk->capacity) {
        walk->capacity = walk->capacity == 0 ? 16 : walk->capacity * 2;
        walk->waiting = memory_resize(walk->waiting, walk->capacity * sizeof *walk->waiting);
    }
    walk->waiting[walk->n++] = *digest;
}

/* Add the image to index.json, to the list for the cluster to sign, and to the walk. tag NULL:
 * none. */
static void list_image(struct walk *walk, const char *tag, const struct source_manifest *manifest)
{
    struct export_plan *plan = walk->plan;
    char digest[DIGEST_TEXT_MAX];
    json_t *name, *image;

    digest_format(&manifest->digest, digest);
    if (json_object_get(walk->listed, tag != NULL ? tag : digest) != NULL) {
        return;
    }
    json_object_set_new(walk->listed, tag != NULL ? tag : digest, json_true());
    visit_later(walk, &manifest->digest);
    name = json_sprintf("%s%s%s", walk->repository, tag != NULL ? ":" : "@",
                        tag != NULL ? tag : digest);
    image = json_pack("{s:s, s:s}", "repository", walk->repository, "digest", digest);
    if (tag != NULL) {
        json_object_set_new(image, "tag", json_string(tag));
    }
    json_array_append_new(plan->images, image);
    json_array_append_new(plan->index,
                          json_pack("{s:s, s:s, s:I, s:{s:o}}", "mediaType", manifest->media_type,
                                    "digest", digest, "size", (json_int_t)manifest->body.size,
                                    "annotations", "org.opencontainers.image.ref.name", name));
}

/* Add an attachment, which index.json lists by name. */
static enum error add_root(struct walk *walk, const char *reference, bool is_tag,
                           struct reason *why)
{
    struct source *source = walk->plan->request.source;
    struct source_manifest manifest = {.media_type = ""};
    enum error error = source->kind->manifest(source, walk->repository, reference, &manifest, why);

    if (error == OK) {
        list_image(walk, is_tag ? reference : NULL, &manifest);
    } else {
        reason_prefix(why, "%s%s%s", walk->repository, is_tag ? ":" : "@", reference);
    }
    buffer_release(&manifest.body);
    return error;
}

/* Add attachments with tags such as sha256-<hex>.sig. */
static enum error add_attached_tags(struct walk *walk, const struct digest *subject,
                                    struct reason *why)
{
    enum error error = OK;

    for (size_t i = 0; i < ATTACHMENT_TAGS && error == OK; i++) {
        char tag[ATTACHMENT_TAG_SIZE];
        const char *key = tag;

        attachment_tag(subject, i, tag);
        if (walk->tags.n > 0 && bsearch(&key, walk->tags.items, walk->tags.n,
                                        sizeof *walk->tags.items, compare_names) != NULL) {
            error = add_root(walk, tag, true, why);
        }
    }
    return error;
}

static enum error add_attached(struct walk *walk, const struct digest *subject, struct reason *why)
{
    struct source *source = walk->plan->request.source;
    struct names referrers = {.n = 0};
    enum error error =
        source->kind->referrers(source, walk->repository, subject, add_name, &referrers, why);

    for (size_t i = 0; i < referrers.n && error == OK; i++) {
        struct digest digest;

        error = digest_parse(bytes_of_string(referrers.items[i]), &digest);
        if (error == OK && !digest_set_has(&walk->seen, &digest)) {
            error = add_root(walk, referrers.items[i], false, why);
        }
    }
    release_names(&referrers);
    return error == OK ? add_attached_tags(walk, subject, why) : error;
}

static enum error visit_manifest(struct walk *walk, const struct digest *digest, struct reason *why)
{
    struct source *source = walk->plan->request.source;
    struct source_manifest got = {.media_type = ""};
    char text[DIGEST_TEXT_MAX];
    const struct remote_names *platforms = walk->plan->request.platforms;
    struct manifest manifest;
    json_t *entries;
    enum error error;

    digest_format(digest, text);
    error = source->kind->manifest(source, walk->repository, text, &got, why);
    if (error == OK) {
        error =
            manifest_parse(buffer_view(&got.body), bytes_of_string(got.media_type), &manifest, why);
    }
    if (error != OK) {
        reason_prefix(why, "%s@%s", walk->repository, text);
        buffer_release(&got.body);
        return error;
    }
    add_item(walk->plan,
             (struct export_item){.digest = *digest, .size = got.body.size, .is_manifest = true});
    entries = export_platforms_entries(platforms, buffer_view(&got.body));
    for (size_t i = 0; i < manifest.n_references; i++) {
        const struct reference *reference = &manifest.references[i];

        if (reference->kind == REFERENCE_MANIFEST) {
            if (entries == NULL || platform_is_wanted(platforms, entries, i)) {
                visit_later(walk, &reference->digest);
            }
        } else {
            add_item(walk->plan, (struct export_item){.digest = reference->digest,
                                                      .size = reference->size,
                                                      .is_external = reference->external});
        }
    }
    json_decref(entries);
    manifest_release(&manifest);
    buffer_release(&got.body);
    return add_attached(walk, digest, why);
}

/* --- requested images ------------------------------------------------------------------------- */

static enum error read_chosen(struct walk *walk, const char *reference,
                              struct source_manifest *manifest, struct reason *why)
{
    const struct export_request *request = &walk->plan->request;
    struct source *source = request->source;
    enum error error = source->kind->manifest(source, walk->repository, reference, manifest, why);
    bool fits = true;

    if (error == ERROR_NOT_FOUND) {
        return fail(why, error, "there is no such image");
    }
    if (error == OK) {
        error = export_platforms_fit(request->platforms, source, walk->repository, manifest,
                                     walk->is_found, &fits, why);
        /* An image that has lost its config is not one to pass over. */
        error = error == ERROR_NOT_FOUND ? ERROR_BLOB_UNKNOWN : error;
    }
    return error == OK && !fits ? fail(why, ERROR_NOT_FOUND, "it has none of these platforms")
                                : error;
}

/* Add an image with all that belongs to it. Only one that the user named has to exist. */
static enum error add_chosen(struct walk *walk, const struct export_choice *choice,
                             const char *reference, struct reason *why)
{
    struct source_manifest manifest = {.media_type = ""};
    bool is_tag = strchr(reference, ':') == NULL;
    enum error error = read_chosen(walk, reference, &manifest, why);

    if (error == OK) {
        list_image(walk, is_tag ? reference : NULL, &manifest);
        walk->has_chosen[choice->argument] = true;
    } else {
        reason_prefix(why, "%s%s%s", walk->repository, is_tag ? ":" : "@", reference);
    }
    buffer_release(&manifest.body);
    if (error == ERROR_NOT_FOUND && (choice->is_match || choice->reference == NULL)) {
        json_array_append_new(walk->plan->skipped, json_string(why->text));
        return OK;
    }
    while (walk->n > 0 && error == OK) {
        struct digest next = walk->waiting[--walk->n];

        error = visit_manifest(walk, &next, why);
    }
    return error;
}

static enum error add_all_tags(struct walk *walk, const struct export_choice *choice,
                               struct reason *why)
{
    bool has_tags = walk->tags.n > 0, has_images = false;
    enum error error = OK;

    for (size_t i = 0; i < walk->tags.n; i++) {
        has_images = has_images || !attachment_tag_is(bytes_of_string(walk->tags.items[i]));
    }
    for (size_t i = 0; i < walk->tags.n && error == OK; i++) {
        /* Attachments are added together with their images, unless these are elsewhere, as for the
         * receipts of a stage. */
        if (!has_images || !attachment_tag_is(bytes_of_string(walk->tags.items[i]))) {
            error = add_chosen(walk, choice, walk->tags.items[i], why);
        }
    }
    if (!has_tags && !choice->is_match) {
        return fail(why, ERROR_NOT_FOUND,
                    "%s has no tags, or you do not have permission to pull from it",
                    walk->repository);
    }
    if (!has_tags) {
        json_array_append_new(walk->plan->skipped,
                              json_sprintf("%s: it has no tags", walk->repository));
    }
    return error;
}

/* choices: all of one repository. */
static enum error walk_repository(struct walk *walk, const struct export_choice *choices, size_t n,
                                  struct reason *why)
{
    struct export_plan *plan = walk->plan;
    struct source *source = plan->request.source;
    enum error error = source->kind->tags(source, walk->repository, add_name, &walk->tags, why);

    plan->repositories =
        memory_resize(plan->repositories, (plan->n_repositories + 1) * sizeof *plan->repositories);
    plan->repositories[plan->n_repositories++] = memory_string(walk->repository);
    sort_names(&walk->tags);
    walk->listed = json_object();
    for (size_t i = 0; i < n && error == OK; i++) {
        error = choices[i].reference != NULL
                    ? add_chosen(walk, &choices[i], choices[i].reference, why)
                    : add_all_tags(walk, &choices[i], why);
    }
    release_names(&walk->tags);
    digest_set_release(&walk->seen);
    json_decref(walk->listed);
    free(walk->waiting);
    return error;
}

enum error export_plan_make(const struct export_request *request, struct export_plan *out,
                            struct reason *why)
{
    bool *has_chosen = memory_zero((request->n + 1) * sizeof *has_chosen);
    bool is_found[REMOTE_NAMES_MAX] = {false};
    struct export_choices choices;
    enum error error =
        export_choices_read(request->source, request->arguments, request->n, &choices, why);

    *out = (struct export_plan){.request = *request,
                                .index = json_array(),
                                .images = json_array(),
                                .skipped = json_array()};
    buffer_init(&out->left_out, LEFT_OUT_MAX);
    for (size_t i = 0, end = 0; i < choices.n && error == OK; i = end) {
        struct walk walk = {.plan = out,
                            .repository = choices.items[i].repository,
                            .has_chosen = has_chosen,
                            .is_found = is_found};

        while (end < choices.n && strcmp(choices.items[end].repository, walk.repository) == 0) {
            end++;
        }
        error = walk_repository(&walk, &choices.items[i], end - i, why);
    }
    for (size_t i = 0; i < request->n && error == OK; i++) {
        if (!has_chosen[i]) {
            error = fail(why, ERROR_NOT_FOUND, "%.300s matches no image%s: nothing was exported",
                         request->arguments[i],
                         request->platforms->n > 0 ? " of these platforms" : "");
        }
    }
    for (size_t i = 0; i < request->platforms->n; i++) {
        if (!is_found[i]) {
            json_array_append_new(out->skipped, json_sprintf("%s: no image has this platform",
                                                             request->platforms->items[i]));
        }
    }
    export_choices_release(&choices);
    free(has_chosen);
    return error;
}

void export_plan_release(struct export_plan *plan)
{
    for (size_t i = 0; i < plan->n_repositories; i++) {
        free(plan->repositories[i]);
    }
    free(plan->repositories);
    free(plan->items);
    digest_set_release(&plan->wanted);
    digest_set_release(&plan->without);
    buffer_release(&plan->left_out);
    json_decref(plan->index);
    json_decref(plan->images);
    json_decref(plan->skipped);
    *plan = (struct export_plan){.n = 0};
}
