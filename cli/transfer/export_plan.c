#include "cli/transfer/export_plan.h"

#include "base/bytes.h"
#include "base/capped.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "cli/parallel.h"
#include "cli/transfer/export_platforms.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/source.h"
#include "node/content/manifest_parse.h"
#include "node/remotes/images/image_platforms.h"
#include "promotion/record/attachment.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/remotes/remote_settings.h"

#include <stdlib.h>

constexpr size_t LEFT_OUT_MAX = 1 << 30;
constexpr unsigned BATCH_MAX = 32; /* The tags of so many repositories are in memory at once. */

/* A requested image, at which a walk starts. */
struct start {
    const struct export_choice *choice;
    const struct plan_repository *tagged; /* Has all tags of its repository. */
    const char *reference;                /* NULL: the repository has no tags. */
};

/* What a walk has found: an item to copy, or else a manifest for index.json. */
struct find {
    struct export_item item;
    char *media_type; /* NULL: it is an item to copy. */
    char *tag;        /* NULL: it has none. */
};

/* A walk from one image to all that belongs to it. Walks run in parallel and share nothing. Their
 * finds enter the plan in the order of the starts, so the plan is always the same. */
struct walk {
    const struct export_request *request;
    const char *repository;
    const struct plan_repository *tagged;
    struct digest_set seen;          /* Manifests. */
    bool is_found[REMOTE_NAMES_MAX]; /* For each platform: the image has it. */
    struct digest *waiting;
    size_t n, capacity;
    struct find *finds; /* The first is the image itself. */
    size_t n_finds, finds_capacity;
};

struct planning {
    struct export_plan *plan;
    json_t *listed;                  /* Its keys are the names in index.json. */
    const char *repository;          /* The repository of the last walk. */
    struct digest_set manifests;     /* The manifests that were found in it. */
    bool *has_chosen;                /* For each argument: it has chosen an image. */
    bool is_found[REMOTE_NAMES_MAX]; /* For each platform: a chosen image has it. */
    /* The current batch. */
    struct plan_repository tagged[BATCH_MAX];
    struct start *starts;
    size_t n, capacity;
};

/* --- a walk ----------------------------------------------------------------------------------- */

static void add_find(struct walk *walk, struct find find)
{
    find.item.repository = walk->repository;
    walk->finds = array_grow(walk->finds, walk->n_finds, &walk->finds_capacity, sizeof find);
    walk->finds[walk->n_finds++] = find;
}

static void visit_later(struct walk *walk, const struct digest *digest)
{
    if (digest_set_add(&walk->seen, digest)) {
        walk->waiting = array_grow(walk->waiting, walk->n, &walk->capacity, sizeof *digest);
        walk->waiting[walk->n++] = *digest;
    }
}

/* tag NULL: none. */
static void find_image(struct walk *walk, const char *tag, const struct source_manifest *manifest)
{
    add_find(walk, (struct find){{.digest = manifest->digest, .size = manifest->body.size},
                                 memory_string(manifest->media_type),
                                 tag != NULL ? memory_string(tag) : NULL});
}

/* Add an attachment, which index.json lists by name. */
static enum error add_root(struct walk *walk, const char *reference, bool is_tag,
                           struct reason *why)
{
    struct source *source = walk->request->source;
    struct source_manifest manifest = {.media_type = ""};
    enum error error = source->kind->manifest(source, walk->repository, reference, &manifest, why);

    if (error == OK) {
        find_image(walk, is_tag ? reference : NULL, &manifest);
        visit_later(walk, &manifest.digest);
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

        attachment_tag(subject, i, tag);
        if (plan_find_tag(walk->tagged, tag) != NULL) {
            error = add_root(walk, tag, true, why);
        }
    }
    return error;
}

static bool add_name(void *list, const char *name)
{
    return json_array_append_new(list, json_string(name)) == 0;
}

static enum error add_attached(struct walk *walk, const struct digest *subject, struct reason *why)
{
    struct source *source = walk->request->source;
    json_t *referrers = json_array();
    enum error error =
        source->kind->referrers(source, walk->repository, subject, add_name, referrers, why);

    for (size_t i = 0; i < json_array_size(referrers) && error == OK; i++) {
        const char *text = json_string_value(json_array_get(referrers, i));
        struct digest digest;

        error = digest_parse(bytes_of_string(text), &digest);
        if (error == OK && !digest_set_has(&walk->seen, &digest)) {
            error = add_root(walk, text, false, why);
        }
    }
    json_decref(referrers);
    return error == OK ? add_attached_tags(walk, subject, why) : error;
}

/* got: the manifest, which is requested unless it has a body. The caller releases that. */
static enum error visit_manifest(struct walk *walk, const struct digest *digest,
                                 struct source_manifest *got, struct reason *why)
{
    struct source *source = walk->request->source;
    char text[DIGEST_TEXT_MAX];
    const struct remote_names *platforms = walk->request->platforms;
    struct manifest manifest;
    json_t *entries;
    enum error error = OK;

    digest_format(digest, text);
    if (got->body.size == 0) {
        error = source->kind->manifest(source, walk->repository, text, got, why);
    }
    if (error == OK) {
        error = manifest_parse(buffer_view(&got->body), bytes_of_string(got->media_type), &manifest,
                               why);
    }
    if (error != OK) {
        reason_prefix(why, "%s@%s", walk->repository, text);
        return error;
    }
    add_find(walk, (struct find){{.digest = *digest, .size = got->body.size, .is_manifest = true}});
    entries = export_platforms_entries(platforms, buffer_view(&got->body));
    for (size_t i = 0; i < manifest.n_references; i++) {
        const struct reference *reference = &manifest.references[i];

        if (reference->kind == REFERENCE_MANIFEST) {
            if (entries == NULL || platform_is_wanted(platforms, entries, i)) {
                visit_later(walk, &reference->digest);
            }
        } else {
            add_find(walk, (struct find){{.digest = reference->digest,
                                          .size = reference->size,
                                          .is_external = reference->external}});
        }
    }
    json_decref(entries);
    manifest_release(&manifest);
    return add_attached(walk, digest, why);
}

static enum error read_chosen(struct walk *walk, const char *reference,
                              struct source_manifest *manifest, struct reason *why)
{
    const struct export_request *request = walk->request;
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

/* If it fails without any finds, the image itself could not be used. */
static enum error walk_image(struct walk *walk, const char *reference, struct reason *why)
{
    struct source_manifest manifest = {.media_type = ""};
    bool is_tag = strchr(reference, ':') == NULL;
    enum error error = read_chosen(walk, reference, &manifest, why);

    if (error == OK) {
        find_image(walk, is_tag ? reference : NULL, &manifest);
        digest_set_add(&walk->seen, &manifest.digest);
        error = visit_manifest(walk, &manifest.digest, &manifest, why);
    } else {
        reason_prefix(why, "%s%s%s", walk->repository, is_tag ? ":" : "@", reference);
    }
    buffer_release(&manifest.body);
    while (walk->n > 0 && error == OK) {
        struct digest next = walk->waiting[--walk->n];

        error = visit_manifest(walk, &next, &manifest, why);
        buffer_release(&manifest.body);
    }
    free(walk->waiting);
    digest_set_release(&walk->seen);
    return error;
}

/* --- the plan --------------------------------------------------------------------------------- */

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
    plan->items = array_grow(plan->items, plan->n, &plan->capacity, sizeof item);
    digest_set_add(&plan->wanted, &item.digest);
    plan->items[plan->n++] = item;
    plan->bytes = capped_add(plan->bytes, item.size);
}

/* Add the image to index.json, and to the list for the cluster to sign. */
static void list_image(struct planning *planning, const struct find *find)
{
    const char *repository = find->item.repository;
    char digest[DIGEST_TEXT_MAX];
    json_t *name;

    digest_format(&find->item.digest, digest);
    name = json_sprintf("%s%s%s", repository, find->tag != NULL ? ":" : "@",
                        find->tag != NULL ? find->tag : digest);
    if (json_object_get(planning->listed, json_string_value(name)) == NULL) {
        json_object_set_new(planning->listed, json_string_value(name), json_true());
        json_array_append_new(planning->plan->images,
                              json_pack("{s:s, s:s, s:s*}", "repository", repository, "digest",
                                        digest, "tag", find->tag));
        json_array_append_new(planning->plan->index,
                              json_pack("{s:s, s:s, s:I, s:{s:O}}", "mediaType", find->media_type,
                                        "digest", digest, "size", (json_int_t)find->item.size,
                                        "annotations", "org.opencontainers.image.ref.name", name));
    }
    json_decref(name);
}

static void add_finds(struct planning *planning, const struct walk *walk)
{
    if (strcmp(planning->repository, walk->repository) != 0) {
        planning->repository = walk->repository;
        digest_set_release(&planning->manifests);
    }
    for (size_t i = 0; i < walk->n_finds; i++) {
        const struct find *find = &walk->finds[i];

        if (find->item.is_manifest) {
            digest_set_add(&planning->manifests, &find->item.digest);
        }
        if (find->media_type == NULL) {
            add_item(planning->plan, find->item);
        } else if (i == 0 || find->tag != NULL ||
                   !digest_set_has(&planning->manifests, &find->item.digest)) {
            /* A referrer that an earlier walk has brought needs no name of its own. */
            list_image(planning, find);
        }
    }
    for (size_t i = 0; i < walk->request->platforms->n; i++) {
        planning->is_found[i] |= walk->is_found[i];
    }
}

/* Add an image with all that belongs to it. Only one that the user named has to exist. */
static enum error add_start_cb(void *data, size_t i, struct reason *why)
{
    struct planning *planning = data;
    const struct start *start = &planning->starts[i];
    const struct export_choice *choice = start->choice;
    struct walk walk = {&planning->plan->request, choice->repository, start->tagged};
    enum error error =
        start->reference != NULL
            ? walk_image(&walk, start->reference, why)
            : fail(why, ERROR_NOT_FOUND,
                   choice->is_match
                       ? "%s: it has no tags"
                       : "%s has no tags, or you do not have permission to pull from it",
                   choice->repository);
    bool is_skipped =
        error == ERROR_NOT_FOUND && walk.n_finds == 0 &&
        (choice->is_match || (choice->reference == NULL && start->tagged->n_tags > 0));

    error = error == OK || is_skipped ? parallel_await_turn() : error;
    if (error == OK) {
        add_finds(planning, &walk);
        planning->has_chosen[choice->argument] |= !is_skipped;
    }
    if (error == OK && is_skipped) {
        json_array_append_new(planning->plan->skipped, json_string(why->text));
    }
    for (size_t k = 0; k < walk.n_finds; k++) {
        free(walk.finds[k].media_type);
        free(walk.finds[k].tag);
    }
    free(walk.finds);
    return error;
}

static enum error read_tags_cb(void *data, size_t i, struct reason *why)
{
    struct planning *planning = data;

    return plan_list_tags(planning->plan->request.source, &planning->tagged[i], why);
}

static void start_at(struct planning *planning, struct start start)
{
    planning->starts = array_grow(planning->starts, planning->n, &planning->capacity, sizeof start);
    planning->starts[planning->n++] = start;
}

static void start_at_choice(struct planning *planning, const struct export_choice *choice,
                            const struct plan_repository *tagged)
{
    bool has_images = false;

    if (choice->reference != NULL || tagged->n_tags == 0) {
        start_at(planning, (struct start){choice, tagged, choice->reference});
        return;
    }
    for (size_t i = 0; i < tagged->n_tags; i++) {
        has_images = has_images || !attachment_tag_is(bytes_of_string(tagged->tags[i].name));
    }
    for (size_t i = 0; i < tagged->n_tags; i++) {
        /* Attachments are added together with their images, unless these are elsewhere, as for the
         * receipts of a stage. */
        if (!has_images || !attachment_tag_is(bytes_of_string(tagged->tags[i].name))) {
            start_at(planning, (struct start){choice, tagged, tagged->tags[i].name});
        }
    }
}

/* Adds the choices of the next repositories, and moves *next past them. */
static enum error add_batch(struct planning *planning, size_t *next, struct reason *why)
{
    const struct export_choices *choices = &planning->plan->choices;
    struct plan_repository *tagged = planning->tagged;
    size_t ends[BATCH_MAX], n = 0, end = *next;
    enum error error;

    for (; n < BATCH_MAX && end < choices->n; ends[n++] = end) {
        tagged[n].source = choices->items[end].repository;
        while (end < choices->n && strcmp(choices->items[end].repository, tagged[n].source) == 0) {
            end++;
        }
    }
    error = parallel_run(n, read_tags_cb, planning, why);
    planning->n = 0;
    for (size_t i = 0; i < n; i++) {
        for (; *next < ends[i]; ++*next) {
            start_at_choice(planning, &choices->items[*next], &tagged[i]);
        }
    }
    error = error != OK ? error : parallel_run(planning->n, add_start_cb, planning, why);
    for (size_t i = 0; i < n; i++) {
        plan_release_images(&tagged[i]);
    }
    return error;
}

enum error export_plan_make(const struct export_request *request, struct export_plan *out,
                            struct reason *why)
{
    struct planning planning = {.plan = out,
                                .repository = "",
                                .listed = json_object(),
                                .has_chosen = memory_zero_array(request->n + 1, sizeof(bool))};
    enum error error;

    *out = (struct export_plan){.request = *request,
                                .index = json_array(),
                                .images = json_array(),
                                .skipped = json_array()};
    buffer_init(&out->left_out, LEFT_OUT_MAX);
    error =
        export_choices_read(request->source, request->arguments, request->n, &out->choices, why);
    for (size_t next = 0; next < out->choices.n && error == OK;) {
        error = add_batch(&planning, &next, why);
    }
    for (size_t i = 0; i < request->n && error == OK; i++) {
        if (!planning.has_chosen[i]) {
            error = fail(why, ERROR_NOT_FOUND, "%.300s matches no image%s: nothing was exported",
                         request->arguments[i],
                         request->platforms->n > 0 ? " of these platforms" : "");
        }
    }
    for (size_t i = 0; i < request->platforms->n; i++) {
        if (!planning.is_found[i]) {
            json_array_append_new(out->skipped, json_sprintf("%s: no image has this platform",
                                                             request->platforms->items[i]));
        }
    }
    digest_set_release(&planning.manifests);
    json_decref(planning.listed);
    free(planning.has_chosen);
    free(planning.starts);
    return error;
}

void export_plan_release(struct export_plan *plan)
{
    export_choices_release(&plan->choices);
    free(plan->items);
    digest_set_release(&plan->wanted);
    digest_set_release(&plan->without);
    buffer_release(&plan->left_out);
    json_decref(plan->index);
    json_decref(plan->images);
    json_decref(plan->skipped);
    *plan = (struct export_plan){.n = 0};
}
