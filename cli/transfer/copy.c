/* Repositories, images and blobs are jobs of a thread pool. A repository goes through these steps,
 * and the last job of one starts the next:
 *
 *   list --> its tags --> the untagged images that were no part of those --> the end
 *               ^                              |
 *               `-- if only some images were chosen: the tags of their attachments */

#include "cli/transfer/copy.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/progress.h"
#include "cli/transfer/image_copy.h"
#include "cli/transfer/plan_images.h"
#include "cli/transfer/release.h"
#include "cli/transfer/target_check.h"
#include "cli/transfer/thread_pool.h"
#include "promotion/record/attachment.h"
#include "store/catalog/name.h"

#include <stdatomic.h>
#include <stdlib.h>

constexpr unsigned MOVES_MAX = 3; /* A tag may move this often while its image is being copied. */

struct round {
    const struct copy_options *options;
    struct plan *plan, *before;
    struct thread_pool *pool;
    struct image_copier *copier;
    atomic_uint_fast64_t n_copied;
};

struct repository_job {
    struct thread_pool_job job;
    struct round *round;
    struct plan_repository *repository;
    atomic_size_t n_running; /* Jobs of the current step, and the thread that adds them. */
    bool wants_parts;
    struct digest_set parts; /* Platforms and referrers; between steps also the tags' images. */
};

struct queued_image {
    struct thread_pool_job job;
    struct repository_job *owner;
    struct plan_tag *tag;
};

struct image_job {
    struct repository_job *owner;
    const struct copy_options *options;
    const struct plan_repository *repository;
    struct plan_tag *tag;
    struct image_order order;
    json_t *content; /* In a dry run for a stage: all that would enter it. Otherwise NULL. */
};

/* --- both sides of a tag ---------------------------------------------------------------------- */

/* The answer to a HEAD has no room for a reason, such as Harbor's for an image that its policy
 * blocks: ask for the manifest, too. Never ERROR_CONFLICT, which is for conflicts here. */
static enum error find_there(const struct image_job *job, const char *reference, struct digest *out,
                             struct reason *why)
{
    struct source *source = job->options->source;
    enum error error = source->kind->resolve(source, job->repository->source, reference, out, why);

    if (error == ERROR_CONFLICT || error == ERROR_DENIED || error == ERROR_INVALID) {
        struct source_manifest whole = {};

        error = source->kind->manifest(source, job->repository->source, reference, &whole, why);
        *out = error == OK ? whole.digest : (struct digest){};
        buffer_release(&whole.body);
    }
    return error == ERROR_CONFLICT ? ERROR_DENIED : error;
}

static enum error find_here(const struct image_job *job, const char *reference, bool *is_whole,
                            struct reason *why)
{
    struct target_image here;
    enum error error = target_find(job->options->target, job->order.target, reference, &here, why);

    job->tag->here = here.digest;
    *is_whole = here.is_whole;
    return error;
}

/* Did the source ever have the image that this tag names in the cluster? If not, somebody pushed it
 * here, and it must stay. */
static enum error may_replace(const struct image_job *job, struct reason *why)
{
    const struct copy_options *options = job->options;
    const struct digest *here = &job->tag->here;
    struct digest found;
    char text[DIGEST_TEXT_MAX];
    enum error error;

    if (here->algorithm == 0 || options->is_overwriting ||
        (options->history != NULL &&
         import_history_has(options->history, job->repository->source, here))) {
        return OK;
    }
    digest_format(here, text);
    error = find_there(job, text, &found, why);
    if (error == ERROR_NOT_FOUND) {
        job->tag->state = PLAN_KEPT;
        return fail(why, ERROR_CONFLICT,
                    "the tag points to an image that the source does not have, so it was kept (use "
                    "--force to replace it)");
    }
    return error;
}

/* The cluster did not set the tag: it changed meanwhile, or an earlier attempt succeeded and its
 * answer was lost, or a rule forbids it. why has the cluster's reason. */
static enum error judge_conflict(struct image_job *job, struct reason *why)
{
    struct plan_tag *tag = job->tag;
    const struct digest was = tag->here;
    struct reason other = {""};
    bool is_whole;

    if (find_here(job, tag->name, &is_whole, &other) != OK || digest_equal(&tag->here, &was)) {
        return ERROR_CONFLICT;
    }
    if (digest_equal(&tag->here, &tag->there)) {
        job->order.has_changed = true;
        return image_copy_news(job->owner->round->copier, &job->order, why);
    }
    tag->state = PLAN_KEPT;
    return fail(why, ERROR_CONFLICT,
                "the tag was pushed to this cluster during the import, so it was kept");
}

/* --- images ----------------------------------------------------------------------------------- */

/* Is it the tag of an attachment whose image is about to enter the stage? */
static bool comes_with_subject(const struct image_job *job)
{
    const struct plan_repository *repository = job->repository;
    struct digest subject, found;
    char text[DIGEST_TEXT_MAX];
    struct reason why;

    if (job->tag->name == NULL || !attachment_subject(bytes_of_string(job->tag->name), &subject)) {
        return false;
    }
    digest_format(&subject, text);
    return target_resolve(job->options->target, repository->target, text, &found, &why) != OK &&
           find_there(job, text, &found, &why) == OK;
}

static void begin_order(struct image_job *job, const char *target)
{
    job->order = (struct image_order){.source = job->repository->source,
                                      .target = target,
                                      .digest = job->tag->there,
                                      .pushed_ms = job->tag->pushed_ms,
                                      .parts = job->owner->wants_parts ? &job->owner->parts : NULL,
                                      .refuses_sparse = target_pretends(job->options->target) &&
                                                        !job->repository->allows_sparse,
                                      .content = job->content};
    if (job->tag->is_staged && target_pretends(job->options->target)) {
        job->order.refuses_attached_images = true;
        job->order.is_attachment = comes_with_subject(job);
    }
}

/* In a temporary repository, the tag replaces only the copy of an earlier run. */
static enum error move_tag(struct image_job *job, struct reason *why)
{
    enum error error = job->tag->is_staged ? OK : may_replace(job, why);

    if (error == OK) {
        job->order.tag = job->tag->name;
        job->order.expect = job->options->is_overwriting ? NULL : &job->tag->here;
        error = image_copy(job->owner->round->copier, &job->order, why);
        error = error == ERROR_CONFLICT ? judge_conflict(job, why) : error;
    }
    return error;
}

/* An archive can contain an index that lacks some of its platforms. If the tag in Caisson already
 * points to the substitute for that index, the import leaves the tag unchanged. */
static enum error send_image(struct image_job *job, const char *target, struct reason *why)
{
    struct image_copier *copier = job->owner->round->copier;
    struct plan_tag *tag = job->tag;
    bool is_whole = false;
    enum error error;

    begin_order(job, target);
    if (tag->name == NULL) {
        return image_copy(copier, &job->order, why);
    }
    error = find_here(job, tag->name, &is_whole, why);
    if (error == OK && is_whole && image_copy_is_substitute(copier, &job->order, &tag->here)) {
        return image_copy_news(copier, &job->order, why);
    }
    return error != OK                              ? error
           : !digest_equal(&tag->there, &tag->here) ? move_tag(job, why)
           : is_whole                               ? image_copy_news(copier, &job->order, why)
                                                    : image_copy(copier, &job->order, why);
}

/* Sets is_staged if the stage lacks the image, its tag, or one of its attachments. */
static enum error compare_with_stage(struct image_job *job, struct reason *why)
{
    struct image_copier *copier = job->owner->round->copier;
    struct plan_tag *tag = job->tag;
    char text[DIGEST_TEXT_MAX];
    struct digest found;
    bool is_whole = false;
    enum error error;

    tag->is_staged = false;
    begin_order(job, job->repository->target);
    digest_format(&tag->there, text);
    error = find_here(job, tag->name != NULL ? tag->name : text, &is_whole, why);
    if (error != OK) {
        return error;
    }
    if (!digest_equal(&tag->there, &tag->here) &&
        !image_copy_is_substitute(copier, &job->order, &tag->here)) {
        error = tag->name != NULL ? may_replace(job, why) : find_there(job, text, &found, why);
        tag->is_staged = error == OK;
        return error;
    }
    job->order.only_compares = true;
    error = image_copy_news(copier, &job->order, why);
    /* Copying brings lost layers back, but an image with foreign layers is never whole. */
    tag->is_staged = job->order.has_changed || (!is_whole && job->repository->refusal == NULL);
    job->order.has_changed = false;
    return error;
}

/* Ask what the pushes of a real run would have shown. The tags for a stage are judged together, by
 * release_finish(). */
static enum error foresee(const struct image_job *job, struct reason *why)
{
    const struct plan_tag *tag = job->tag;
    struct target_question question = {.repository = job->repository->target,
                                       .as_release = tag->is_staged};
    enum error error;

    question.digests = json_pack("[o]", json_of_digest(&tag->there));
    json_array_extend(question.digests, job->content);
    if (tag->name != NULL && !tag->is_staged) {
        question.tags = json_pack("{s:o}", tag->name, json_of_digest(&tag->there));
    }
    error = target_check_passes(job->options->target, &question, why);
    json_decref(question.tags);
    json_decref(question.digests);
    return error == ERROR_NOT_FOUND ? ERROR_DENIED : error; /* It is not about the image. */
}

static enum error deliver(struct image_job *job, struct reason *why)
{
    const struct plan_repository *repository = job->repository;
    enum error error = OK;

    if (repository->staging != NULL) {
        error = compare_with_stage(job, why);
        if (error != OK || !job->tag->is_staged || repository->refusal != NULL) {
            return error;
        }
    }
    error = send_image(job, job->tag->is_staged ? repository->staging : repository->target, why);
    return error == OK && target_pretends(job->options->target) &&
                   (job->order.has_changed || job->tag->is_staged)
               ? foresee(job, why)
               : error;
}

static enum error copy_tag(struct image_job *job, struct reason *why)
{
    struct plan_tag *tag = job->tag;
    struct digest there = {};
    enum error error;

    /* "../" in a tag would change the URL's path. */
    if (!tag_is_valid(bytes_of_string(tag->name))) {
        return fail(why, ERROR_INVALID, "this is not a valid tag name");
    }
    error = find_there(job, tag->name, &there, why);
    if (error == ERROR_NOT_FOUND && !tag->is_named) {
        tag->state = PLAN_GONE;
        return fail(why, error, "the source lists the tag, but has no image for it");
    }
    if (error != OK) {
        return error;
    }
    if (!digest_equal(&there, &tag->there)) { /* The listed time is that of another image. */
        tag->pushed_ms = 0;
    }
    tag->there = there;
    return deliver(job, why);
}

static enum error copy_untagged(struct image_job *job, struct reason *why)
{
    enum error error = deliver(job, why);

    if (error == ERROR_NOT_FOUND && !job->tag->is_named) {
        job->tag->state = job->tag->is_left_over ? PLAN_PART : PLAN_GONE;
        return fail(why, error, "the source lists this image, but does not have it");
    }
    return error;
}

static void note_arrival(struct image_job *job)
{
    struct plan_tag *tag = job->tag;
    bool is_substituted = job->order.substitute.algorithm != 0;

    tag->here = is_substituted ? job->order.substitute : tag->there;
    tag->state = job->order.has_changed || tag->was_copied || tag->is_staged ? PLAN_COPIED
                                                                             : PLAN_SAME;
    if (is_substituted && tag->name == NULL) { /* Its only name is a digest that is not here. */
        tag->state = PLAN_FAILED;
    }
    tag->why = job->order.lacks.text[0] != '\0' ? memory_string(job->order.lacks.text) : NULL;
    atomic_fetch_add(&job->owner->round->n_copied, job->order.has_changed);
    if (job->options->history != NULL && tag->name != NULL &&
        !target_pretends(job->options->target)) {
        import_history_add(job->options->history, job->repository->source, &tag->here);
    }
}

static void copy_image(struct image_job *job)
{
    struct plan_tag *tag = job->tag;
    const struct digest copied = tag->here;
    struct reason why = {""};
    enum error error = tag->name != NULL ? copy_tag(job, &why) : copy_untagged(job, &why);

    /* Some registries forget an image when its tag moves, so resolve the tag again. */
    for (unsigned i = 0;
         i < MOVES_MAX && error == ERROR_NOT_FOUND && tag->name != NULL && tag->state != PLAN_GONE;
         i++) {
        error = copy_tag(job, &why);
    }
    if (error == OK && job->order.has_changed && digest_equal(&copied, &tag->there)) {
        error = fail(&why, ERROR_CANCELED,
                     "the cluster removed it right after it was copied: is the repository a cache, "
                     "or does a retention rule apply?");
    } else if (error == ERROR_NOT_FOUND && tag->is_named) {
        reason_set(&why, "the source has no such image");
    } else if (error != OK && job->order.lacks.text[0] != '\0') {
        reason_prefix(&why, "%.200s", job->order.lacks.text);
    }
    if (error == OK) {
        note_arrival(job);
    } else {
        tag->why = memory_string(why.text);
    }
    image_copier_count(job->owner->round->copier, error, &why);
}

/* --- repositories ----------------------------------------------------------------------------- */

static void take_steps(struct repository_job *self);

static void run_image(struct thread_pool_job *job)
{
    struct queued_image *queued = container_of(job, struct queued_image, job);
    struct repository_job *owner = queued->owner;
    struct image_job image = {.owner = owner,
                              .options = owner->round->options,
                              .repository = owner->repository,
                              .tag = queued->tag};

    free(queued);
    if (owner->repository->staging != NULL && target_pretends(image.options->target)) {
        image.content = json_array();
    }
    if (image_copier_status(owner->round->copier, NULL) == OK) {
        copy_image(&image);
    } else {
        image.tag->why = memory_string("skipped after earlier failures");
    }
    json_decref(image.content);
    if (atomic_fetch_sub(&owner->n_running, 1) == 1) {
        take_steps(owner);
    }
}

/* Start those that are due. False: there was none. */
static bool start_due(struct repository_job *self, struct plan_tag *tags, size_t n)
{
    bool has_started = false;

    for (size_t i = 0; i < n; i++) {
        if (tags[i].state == PLAN_DUE) {
            struct queued_image *queued = memory_alloc(sizeof *queued);

            *queued = (struct queued_image){.job.run = run_image, .owner = self, .tag = &tags[i]};
            tags[i].state = PLAN_FAILED; /* Until it is known to be otherwise. */
            atomic_fetch_add(&self->n_running, 1);
            thread_pool_add(self->round->pool, THREAD_POOL_IMAGE, &queued->job, NULL);
            has_started = true;
        }
    }
    return has_started;
}

/* If the name takes no pushes, say that once, in place of the answer to each push. */
static void blame_name(struct plan_repository *repository, struct plan_tag *images, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (images[i].state != PLAN_FAILED) {
            continue;
        }
        free(images[i].why);
        images[i].why = NULL;
        if (repository->why == NULL) {
            repository->why = memory_string(repository->refusal);
        }
    }
}

/* Called when no job of the repository runs. Frees it after the last step. */
static void take_steps(struct repository_job *self)
{
    struct plan_repository *repository = self->repository;
    bool has_started;

    do {
        atomic_store(&self->n_running, 1);
        if (self->wants_parts) {
            plan_images_settle(repository, &self->parts);
        }
        has_started = start_due(self, repository->tags, repository->n_tags) ||
                      start_due(self, repository->untagged, repository->n_untagged);
    } while (has_started && atomic_fetch_sub(&self->n_running, 1) == 1);
    if (!has_started) {
        plan_images_finish(repository);
        if (repository->refusal != NULL && repository->staging == NULL) {
            blame_name(repository, repository->tags, repository->n_tags);
            blame_name(repository, repository->untagged, repository->n_untagged);
        }
        digest_set_release(&self->parts);
        free(self);
    }
}

/* Learn how the cluster treats the repository. Plain pushes can do without the answer. */
static enum error ask_cluster(const struct copy_options *options,
                              struct plan_repository *repository, struct reason *why)
{
    const struct target_question question = {repository->target, options->is_release};
    struct target_verdict verdict;
    enum error error = target_check(options->target, &question, &verdict, why);

    if (error != OK) {
        return error == ERROR_UNAVAILABLE || options->is_release ? error : OK;
    }
    repository->allows_sparse = verdict.allows_sparse;
    repository->needs_release = verdict.needs_release;
    if (verdict.refusal.text[0] != '\0') {
        repository->refusal = memory_string(verdict.refusal.text);
    }
    if (verdict.untagged_limit[0] != '\0') {
        repository->untagged_limit = memory_string(verdict.untagged_limit);
    }
    return verdict.is_release ? release_begin(repository, &verdict, why) : OK;
}

static void run_repository(struct thread_pool_job *job)
{
    struct repository_job *self = container_of(job, struct repository_job, job);
    struct round *round = self->round;
    struct plan_repository *repository = self->repository;
    struct plan_repository *before =
        round->before != NULL ? plan_find(round->before, repository->source) : NULL;
    struct reason why = {"skipped after earlier failures"};
    enum error error = image_copier_status(round->copier, NULL);

    error = error != OK ? error : ask_cluster(round->options, repository, &why);
    if (error == OK) {
        error = plan_images_list(round->options->source, target_endpoint(round->options->target),
                                 round->plan->names, repository, &why);
    }
    if (error != OK) {
        repository->why = memory_string(why.text);
        image_copier_count(round->copier, error, &why);
    }
    if (before != NULL) {
        plan_images_inherit(repository, before);
    }
    self->wants_parts = plan_images_want_parts(repository);
    take_steps(self);
}

enum error copy_plan(const struct copy_options *options, struct plan *plan, struct plan *before,
                     struct copy_result *result, struct reason *why)
{
    struct round round = {
        .options = options, .plan = plan, .before = before, .pool = thread_pool_new()};
    struct progress progress;
    enum error error;

    result->is_dry_run = target_pretends(options->target);
    progress_begin(&progress, result->is_dry_run ? "Comparing" : "Importing", 0);
    round.copier = image_copier_new(options->source, options->target, round.pool, &progress);
    for (size_t i = 0; i < plan->n; i++) {
        struct repository_job *job = memory_zero(sizeof *job);

        job->job.run = run_repository;
        job->round = &round;
        job->repository = &plan->items[i];
        thread_pool_add(round.pool, THREAD_POOL_REPOSITORY, &job->job, NULL);
    }
    thread_pool_run(round.pool, IMAGE_COPY_THREADS);
    thread_pool_free(round.pool);
    progress_end(&progress);
    result->n_copied = atomic_load(&round.n_copied);
    image_copier_sent(round.copier, &result->n_blobs, &result->bytes);
    error = image_copier_status(round.copier, why);
    image_copier_free(round.copier);
    return error;
}
