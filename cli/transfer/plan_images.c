#include "cli/transfer/plan_images.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/grow.h"
#include "base/memory.h"
#include "cli/transfer/registry_source.h"
#include "promotion/record/attachment.h"

#include <stdlib.h>
#include <string.h>

struct filling {
    struct plan_repository *repository;
    size_t capacity; /* The capacity of the list of untagged images. */
    bool wants_untagged;
    struct digest_set tagged;
};

/* --- untagged images -------------------------------------------------------------------------- */

static int by_digest(const void *a, const void *b)
{
    const struct plan_tag *left = a, *right = b;

    return left->there.size != right->there.size
               ? left->there.size - right->there.size
               : memcmp(left->there.raw, right->there.raw, left->there.size);
}

static struct plan_tag *find_untagged(const struct plan_repository *repository,
                                      const struct digest *digest)
{
    const struct plan_tag key = {.there = *digest};

    return repository->n_untagged == 0
               ? NULL
               : bsearch(&key, repository->untagged, repository->n_untagged, sizeof key, by_digest);
}

static struct plan_tag *add_untagged(struct filling *filling, const struct digest *digest)
{
    struct plan_repository *repository = filling->repository;

    repository->untagged = array_grow(repository->untagged, repository->n_untagged,
                                      &filling->capacity, sizeof *repository->untagged);
    repository->untagged[repository->n_untagged] =
        (struct plan_tag){.there = *digest, .state = PLAN_DUE};
    return &repository->untagged[repository->n_untagged++];
}

static bool visit_image(void *data, const struct source_image *image)
{
    struct filling *filling = data;
    struct plan_repository *repository = filling->repository;
    struct plan_tag *tag = image->tag != NULL ? plan_find_tag(repository, image->tag) : NULL;

    if (tag != NULL) {
        tag->there = image->digest;
        tag->pushed_ms = image->pushed_ms;
        digest_set_add(&filling->tagged, &image->digest);
    } else if (filling->wants_untagged) {
        add_untagged(filling, &image->digest)->pushed_ms = image->pushed_ms;
    } else {
        tag = find_untagged(repository, &image->digest);
        if (tag != NULL) {
            tag->pushed_ms = image->pushed_ms;
        }
    }
    return repository->n_untagged <= PLAN_TAGS_MAX;
}

/* Sort them, and keep one of each that has no tag or was named. */
static void sort_untagged(struct filling *filling)
{
    struct plan_repository *repository = filling->repository;
    struct plan_tag *all = repository->untagged;
    size_t n = 0;

    if (repository->n_untagged > 0) {
        qsort(all, repository->n_untagged, sizeof all[0], by_digest);
    }
    for (size_t i = 0; i < repository->n_untagged; i++) {
        if (n > 0 && by_digest(&all[n - 1], &all[i]) == 0) {
            all[n - 1].is_left_over = all[n - 1].is_left_over && all[i].is_left_over;
            all[n - 1].is_named = all[n - 1].is_named || all[i].is_named;
            all[n - 1].pushed_ms = all[i].pushed_ms > all[n - 1].pushed_ms ? all[i].pushed_ms
                                                                           : all[n - 1].pushed_ms;
        } else if (all[i].is_named || !digest_set_has(&filling->tagged, &all[i].there)) {
            all[n++] = all[i];
        }
    }
    repository->n_untagged = n;
}

static void add_named_digest(void *data, const struct digest *digest)
{
    add_untagged(data, digest)->is_named = true;
}

/* Without a list, the tags of signatures still reveal the images that were signed, which are those
 * that people run by digest. */
static void add_signed(struct filling *filling)
{
    const struct plan_repository *repository = filling->repository;

    for (size_t i = 0; i < repository->n_tags; i++) {
        struct digest subject;

        if (attachment_subject(bytes_of_string(repository->tags[i].name), &subject)) {
            add_untagged(filling, &subject);
        }
    }
}

static bool note_tag(void *data, const char *)
{
    *(bool *)data = true;
    return false;
}

static bool add_left_over(void *data, const struct source_image *image)
{
    add_untagged(data, &image->digest)->is_left_over = true;
    return true;
}

/* An image whose tag moved while it waited for its stage is known only from there. */
static enum error add_waiting(struct filling *filling, struct endpoint *cluster, struct reason *why)
{
    const char *staging = filling->repository->staging;
    struct source *here = registry_source_on(cluster);
    bool has_tag = false;
    enum error error = here->kind->tags(here, staging, note_tag, &has_tag, why);

    if (error == OK && has_tag) {
        error = here->kind->images(here, staging, add_left_over, filling, why);
    }
    here->kind->close(here);
    return error;
}

static enum error list_images(struct source *source, struct endpoint *cluster,
                              const struct names *names, struct plan_repository *repository,
                              struct reason *why)
{
    struct filling filling = {.repository = repository,
                              .wants_untagged = !names->is_tagged_only &&
                                                names_want_all(names, repository->source)};
    enum error error = ERROR_UNSUPPORTED;

    names_each_digest(names, repository->source, add_named_digest, &filling);
    sort_untagged(&filling);
    if (source->kind->images != NULL) {
        error = source->kind->images(source, repository->source, visit_image, &filling, why);
    }
    if (repository->n_untagged > PLAN_TAGS_MAX) {
        error = fail(why, ERROR_TOO_LARGE, "there are more than %u", PLAN_TAGS_MAX);
        repository->n_untagged = 0;
    }
    repository->hides_untagged = error == ERROR_UNSUPPORTED && filling.wants_untagged;
    if (repository->hides_untagged) {
        add_signed(&filling);
    }
    if (repository->hides_untagged && repository->staging != NULL && repository->refusal == NULL) {
        error = add_waiting(&filling, cluster, why);
    }
    sort_untagged(&filling);
    digest_set_release(&filling.tagged);
    /* If only the times were wanted, the images' own will do. */
    if (error == OK || error == ERROR_UNSUPPORTED || !filling.wants_untagged) {
        return OK;
    }
    reason_prefix(why, "its untagged images cannot be listed (use --tagged-only to skip them)");
    return error;
}

/* --- tags ------------------------------------------------------------------------------------- */

static void add_named_tag(void *data, const char *name)
{
    plan_add_tag(data, name)->is_named = true;
}

enum error plan_images_list(struct source *source, struct endpoint *cluster,
                            const struct names *names, struct plan_repository *repository,
                            struct reason *why)
{
    enum error error = plan_list_tags(source, repository, why);
    struct reason other = {""};
    enum error second;

    if (error != OK) {
        reason_prefix(why, "its tags cannot be listed");
    }
    names_each_tag(names, repository->source, add_named_tag, repository);
    for (size_t i = 0; i < repository->n_tags; i++) {
        struct plan_tag *tag = &repository->tags[i];

        tag->state = names_want_tag(names, repository->source, tag->name) ? PLAN_DUE
                                                                          : PLAN_UNCHOSEN;
    }
    second = list_images(source, cluster, names, repository, error == OK ? why : &other);
    return error != OK ? error : second;
}

/* --- while they are copied -------------------------------------------------------------------- */

/* old: NULL if the previous round did not have it. */
static void inherit(struct plan_tag *image, const struct plan_tag *old)
{
    if (old != NULL && old->state == PLAN_COPIED) {
        image->was_copied = true;
        image->here = old->here;
    } else if (old != NULL && old->state == PLAN_PART) {
        image->state = PLAN_PART;
    }
}

void plan_images_inherit(struct plan_repository *repository, struct plan_repository *before)
{
    for (size_t i = 0; i < repository->n_tags; i++) {
        const struct plan_tag *old = plan_find_tag(before, repository->tags[i].name);

        inherit(&repository->tags[i], old);
    }
    for (size_t i = 0; i < repository->n_untagged; i++) {
        struct plan_tag *image = &repository->untagged[i];
        const struct plan_tag *old = find_untagged(before, &image->there);

        /* A part enters a stage only with its image, whose tag may have moved since. */
        inherit(image,
                repository->staging != NULL && old != NULL && old->state == PLAN_PART ? NULL : old);
    }
    plan_release_images(before);
}

static bool is_unchosen_attachment(const struct plan_tag *tag, struct digest *subject)
{
    return tag->state == PLAN_UNCHOSEN && attachment_subject(bytes_of_string(tag->name), subject);
}

bool plan_images_want_parts(const struct plan_repository *repository)
{
    struct digest subject;

    for (size_t i = 0; i < repository->n_untagged; i++) {
        if (repository->untagged[i].state == PLAN_DUE) {
            return true;
        }
    }
    for (size_t i = 0; i < repository->n_tags; i++) {
        if (is_unchosen_attachment(&repository->tags[i], &subject)) {
            return true;
        }
    }
    return false;
}

void plan_images_settle(struct plan_repository *repository, struct digest_set *parts)
{
    struct digest subject;

    for (size_t i = 0; i < repository->n_tags; i++) {
        if (plan_is_here(&repository->tags[i])) {
            digest_set_add(parts, &repository->tags[i].here);
        }
    }
    for (size_t i = 0; i < repository->n_untagged; i++) {
        struct plan_tag *image = &repository->untagged[i];

        if (digest_set_has(parts, &image->there)) {
            image->state = PLAN_PART;
        }
    }
    for (size_t i = 0; i < repository->n_tags; i++) {
        if (is_unchosen_attachment(&repository->tags[i], &subject)) {
            const struct plan_tag *image = find_untagged(repository, &subject);

            if (digest_set_has(parts, &subject) || (image != NULL && plan_is_here(image))) {
                repository->tags[i].state = PLAN_DUE;
            }
        }
    }
}

/* A copy: shrinking in place would leave a hole that is just too small for the next list. */
static struct plan_tag *shrink(struct plan_tag *tags, size_t n)
{
    struct plan_tag *copy = n > 0 ? memory_alloc_array(n, sizeof tags[0]) : NULL;

    if (n > 0) {
        memcpy(copy, tags, n * sizeof tags[0]);
    }
    free(tags);
    return copy;
}

void plan_images_finish(struct plan_repository *repository)
{
    size_t n = 0;

    for (size_t i = 0; i < repository->n_tags; i++) {
        if (repository->tags[i].state == PLAN_UNCHOSEN) {
            free(repository->tags[i].name);
        } else {
            repository->tags[n++] = repository->tags[i];
        }
    }
    repository->n_tags = n;
    repository->tags = shrink(repository->tags, n);
    repository->untagged = shrink(repository->untagged, repository->n_untagged);
}
