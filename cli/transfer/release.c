#include "cli/transfer/release.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/report.h"
#include "cli/transfer/registry_source.h"
#include "cli/transfer/source.h"
#include "promotion/changes/import.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned TIMEOUT_MS = 300000;

enum error release_begin(struct plan_repository *repository, const struct target_verdict *verdict,
                         struct reason *why)
{
    char staging[NAME_MAX_SIZE + 1];

    if (snprintf(staging, sizeof staging, IMPORT_STAGING "%s", repository->target) >=
        (int)sizeof staging) {
        return fail(why, ERROR_INVALID, "its name is too long for --as-release");
    }
    repository->staging = memory_string(staging);
    repository->needs_vote = verdict->needs_vote;
    return OK;
}

/* --- the images of a repository --------------------------------------------------------------- */

static size_t count_images(const struct plan_repository *repository)
{
    return repository->n_tags + repository->n_untagged;
}

/* The tags come first. Returns NULL unless the image is to enter the stage. */
static struct plan_tag *entering_at(const struct plan_repository *repository, size_t i)
{
    struct plan_tag *image = i < repository->n_tags ? &repository->tags[i]
                                                    : &repository->untagged[i - repository->n_tags];

    return image->is_staged && plan_is_here(image) ? image : NULL;
}

static bool has_entering(const struct plan_repository *repository)
{
    for (size_t i = 0; i < count_images(repository); i++) {
        if (entering_at(repository, i) != NULL) {
            return true;
        }
    }
    return false;
}

/* Without one of its tags, an older release could lead the stage. */
static bool lacks_tag(const struct plan_repository *repository)
{
    for (size_t i = 0; i < repository->n_tags; i++) {
        if (repository->tags[i].state == PLAN_FAILED) {
            return true;
        }
    }
    return false;
}

/* Compare the stage with the images that were to enter it. Those that it lacks fail, or wait. */
static void settle(struct target *target, struct plan_repository *repository, bool has_changed)
{
    for (size_t i = 0; i < count_images(repository); i++) {
        struct plan_tag *image = entering_at(repository, i);
        char text[DIGEST_TEXT_MAX];
        struct reason why = {"it did not arrive in the stage: is another import running?"};
        struct target_image here;

        if (image == NULL) {
            continue;
        }
        digest_format(&image->here, text);
        (void)!target_find(target, repository->target, image->name != NULL ? image->name : text,
                           &here, &why);
        if (repository->why != NULL) {
            image->state = repository->is_waiting ? PLAN_WAITING : PLAN_FAILED;
        } else if (!digest_equal(&here.digest, &image->here)) {
            image->state = PLAN_FAILED;
            free(image->why);
            image->why = memory_string(why.text);
        } else if (!has_changed) {
            image->state = PLAN_SAME;
        }
        image->here = here.digest;
    }
}

/* --- the temporary repository ----------------------------------------------------------------- */

/* Tags of an earlier run that was refused or rejected must not come along. */
static enum error remove_others(struct target *target, const struct plan_repository *repository,
                                struct reason *why)
{
    struct source *here = registry_source_on(target_endpoint(target));
    struct plan_repository staging = {.source = repository->staging};
    enum error error = plan_list_tags(here, &staging, why);

    for (size_t i = 0; i < staging.n_tags; i++) {
        const struct plan_tag *tag = plan_find_tag(repository, staging.tags[i].name);

        if (tag == NULL || !tag->is_staged || !plan_is_here(tag)) {
            target_remove(target, staging.source, staging.tags[i].name);
        }
    }
    plan_release_images(&staging);
    here->kind->close(here);
    return error;
}

static const char *message_of(const struct cli_reply *reply)
{
    const json_t *error = json_array_get(json_object_get(reply->body, "errors"), 0);
    const char *message = json_member_string(error != NULL ? error : reply->body, "message");

    return message != NULL ? message : "the cluster rejected it";
}

/* A large repository takes several requests. */
static void remove_staging(const struct cli_client *client, const char *staging)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/repositories/%s/content", staging)};
    bool has_more = true;

    while (has_more) {
        struct cli_reply reply = {};

        if (cli_request(client, &call, &reply) == CLI_OK && reply.status != 200 &&
            reply.status != 404) {
            cli_note("%s could not be removed: %s", staging, message_of(&reply));
        }
        has_more = reply.status == 200 && json_is_false(json_object_get(reply.body, "is_done"));
        cli_reply_release(&reply);
    }
}

/* --- entering --------------------------------------------------------------------------------- */

/* The digests of as many untagged images as one request takes, from the image *next on. */
static json_t *take_untagged(const struct plan_repository *repository, size_t *next)
{
    json_t *digests = json_array();

    for (; *next < count_images(repository); ++*next) {
        const struct plan_tag *image = entering_at(repository, *next);

        if (image != NULL && json_array_size(digests) == IMPORT_UNTAGGED_MAX) {
            break;
        }
        if (image != NULL) {
            json_array_append_new(digests, json_of_digest(&image->here));
        }
    }
    return digests;
}

/* Users have to correct the source, of which the temporary repository is only a copy. The caller
 * frees the result. */
static char *name_source(const struct plan_repository *repository, const char *message)
{
    const char *at = strstr(message, repository->staging);

    return memory_string(at == NULL
                             ? message
                             : CLI_PATH("%.*sthe source's %s%s", (int)(at - message), message,
                                        repository->source, at + strlen(repository->staging)));
}

/* Returns true if the stage has changed. If it lacks some images, repository->why says why. */
static bool bring(const struct cli_client *client, struct plan_repository *repository)
{
    size_t next = repository->n_tags;
    bool has_changed = false;

    do {
        const struct cli_call call = {
            .method = "POST",
            .path = "/api/v1/imports",
            .body = json_pack("{s:s, s:s, s:o}", "from", repository->staging, "repository",
                              repository->target, "untagged", take_untagged(repository, &next)),
            .timeout_ms = TIMEOUT_MS};
        struct cli_reply reply = {};

        if (cli_request(client, &call, &reply) != CLI_OK) {
            repository->why =
                memory_string("the cluster did not respond: run the same command again");
        } else if (reply.status != 200 && reply.status != 201) {
            repository->is_waiting = reply.status == 202;
            repository->why = name_source(repository, message_of(&reply));
        }
        /* A refused attachment would otherwise stay there after it was deleted in the source. */
        if (reply.status == 400) {
            remove_staging(client, repository->staging);
        }
        has_changed = has_changed || reply.status == 201;
        cli_reply_release(&reply);
    } while (repository->why == NULL && next < count_images(repository));
    return has_changed;
}

/* For a dry run. Each image has been checked by itself. */
static enum error check_tags(struct target *target, const struct plan_repository *repository,
                             struct reason *why)
{
    const struct target_question question = {repository->target, true, json_object()};
    enum error error;

    for (size_t i = 0; i < repository->n_tags; i++) {
        const struct plan_tag *tag = entering_at(repository, i);

        if (tag != NULL) {
            json_object_set_new(question.tags, tag->name, json_of_digest(&tag->here));
        }
    }
    error = target_check_passes(target, &question, why);
    json_decref(question.tags);
    return error;
}

static enum error get_ready(struct target *target, const struct plan_repository *repository,
                            struct reason *why)
{
    if (repository->refusal != NULL) {
        return fail(why, ERROR_DENIED, "%s", repository->refusal);
    }
    if (lacks_tag(repository)) {
        return fail(why, ERROR_DENIED, "it can enter the stage only together with all its tags");
    }
    return target_pretends(target) ? check_tags(target, repository, why)
                                   : remove_others(target, repository, why);
}

static void enter(const struct cli_client *client, struct target *target, struct plan *plan,
                  struct plan_repository *repository)
{
    struct reason why;

    if (repository->why == NULL && get_ready(target, repository, &why) != OK) {
        repository->why = memory_string(why.text);
    }
    if (repository->why != NULL) {
        settle(target, repository, false);
    } else if (!target_pretends(target)) {
        settle(target, repository, bring(client, repository));
    } else if (repository->needs_vote) {
        reason_set(&why, "the images of %s would wait for the vote of its pipeline",
                   repository->target);
        plan_remark(plan, NULL, why.text, false);
    }
}

void release_finish(const struct cli_client *client, struct target *target, struct plan *plan)
{
    bool needs_release = false;

    for (size_t i = 0; i < plan->n; i++) {
        struct plan_repository *repository = &plan->items[i];

        if (repository->staging == NULL) {
            needs_release = needs_release || (repository->needs_release && repository->why != NULL);
            continue;
        }
        if (has_entering(repository)) {
            enter(client, target, plan, repository);
        }
        /* After a failure, the next run need not copy everything again. */
        if (repository->why == NULL && !lacks_tag(repository) && !target_pretends(target)) {
            remove_staging(client, repository->staging);
        }
    }
    if (needs_release) {
        plan_remark(plan, NULL,
                    "to import into promotion-only stages, add --as-release, and run the command "
                    "as an administrator",
                    false);
    }
}

void release_abandon(struct plan *plan)
{
    for (size_t i = 0; i < plan->n; i++) {
        for (size_t k = 0; k < count_images(&plan->items[i]); k++) {
            struct plan_tag *image = entering_at(&plan->items[i], k);

            if (image != NULL) {
                image->here = (struct digest){};
                image->state = PLAN_FAILED;
            }
        }
    }
}
