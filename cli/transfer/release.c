#include "cli/transfer/release.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/transfer/registry_source.h"
#include "cli/transfer/source.h"
#include "promotion/record/attachment.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIRST "caisson-import"
constexpr unsigned TIMEOUT_MS = 300000;

enum error release_begin(struct names *names, struct reason *why)
{
    char into[NAME_MAX_SIZE + 1];
    int size =
        snprintf(into, sizeof into, FIRST "%s%s", names->into[0] != '\0' ? "/" : "", names->into);

    if (size < 0 || (size_t)size >= sizeof into) {
        return fail(why, ERROR_INVALID, "--into is too long");
    }
    memcpy(names->into, into, sizeof into);
    names->is_for_stage = true;
    return OK;
}

/* *out: a repository of the cluster with its tags; without tags if it does not exist. */
static enum error list_here(struct target *target, const char *name, struct plan *out,
                            struct reason *why)
{
    struct source *here = registry_source_on(target_endpoint(target));
    enum error error;

    *out = (struct plan){.items = memory_zero(sizeof out->items[0]), .n = 1};
    out->items[0].source = memory_string(name);
    error = plan_list_tags(here, &out->items[0], why);
    here->kind->close(here);
    return error;
}

static void remove_image(struct target *target, const char *repository, const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    target_remove(target, repository, text);
}

/* Remove images that an earlier run left, after the stage has received them. */
static enum error remove_rest(struct target *target, const char *first, struct reason *why)
{
    struct plan rest;
    enum error error = list_here(target, first, &rest, why);

    for (size_t i = 0; i < rest.items[0].n_tags && error == OK; i++) {
        struct digest digest;

        if (target_resolve(target, first, rest.items[0].tags[i].name, &digest, why) == OK) {
            remove_image(target, first, &digest);
        }
    }
    plan_release(&rest);
    return error;
}

enum error release_find_filled(struct target *target, struct plan *plan, struct reason *why)
{
    enum error error = OK;

    for (size_t i = 0; i < plan->n && error == OK; i++) {
        struct plan_repository *repository = &plan->items[i];
        char *first = repository->target;
        const char *name = first + strlen(FIRST "/");
        struct plan stage;

        error = list_here(target, name, &stage, why);
        if (error == OK && stage.items[0].n_tags > 0) {
            error = remove_rest(target, first, why);
            repository->is_filled = true;
            repository->target = memory_string(name);
            free(first);
        }
        plan_release(&stage);
    }
    return error;
}

/* A stage is filled only once, so nothing may be missing then. */
static bool lacks_images(const struct plan_repository *repository)
{
    for (size_t i = 0; i < repository->n_tags; i++) {
        if (!plan_is_here(&repository->tags[i]) && repository->tags[i].state != PLAN_GONE) {
            return true;
        }
    }
    for (size_t i = 0; i < repository->n_untagged; i++) {
        if (repository->untagged[i].state == PLAN_FAILED) {
            return true;
        }
    }
    return false;
}

static bool has_tag_here(const struct plan_repository *repository)
{
    for (size_t i = 0; i < repository->n_tags; i++) {
        if (plan_is_here(&repository->tags[i])) {
            return true;
        }
    }
    return false;
}

/* Tags of an earlier run that was refused or rejected must not come along. */
static enum error remove_others(struct target *target, const char *first,
                                const struct plan_repository *repository, struct reason *why)
{
    struct plan there;
    enum error error = list_here(target, first, &there, why);

    for (size_t i = 0; i < there.items[0].n_tags; i++) {
        const char *name = there.items[0].tags[i].name;
        const struct plan_tag *tag = plan_find_tag(repository, name);

        if ((tag == NULL || tag->state == PLAN_GONE) && !attachment_tag_is(bytes_of_string(name))) {
            target_remove(target, first, name);
        }
    }
    plan_release(&there);
    return error;
}

/* Promote into the stage. If that has not happened, repository->why has the server's message. */
static void bring(const struct cli_client *client, const char *from,
                  struct plan_repository *repository)
{
    const struct cli_call call = {
        .method = "POST",
        .path = "/api/v1/imports",
        .body = json_pack("{s:s, s:s}", "from", from, "repository", repository->target),
        .timeout_ms = TIMEOUT_MS};
    struct cli_reply reply = {};

    if (cli_request(client, &call, &reply) != CLI_OK) {
        repository->why = memory_string("the cluster did not respond: run the same command again");
    } else if (reply.status != 201) {
        const json_t *error = json_array_get(json_object_get(reply.body, "errors"), 0);
        const char *message = json_member_string(error != NULL ? error : reply.body, "message");

        repository->is_waiting = reply.status == 202;
        repository->why = memory_string(message != NULL ? message : "the cluster rejected it");
    }
    cli_reply_release(&reply);
}

/* Its images are only in the temporary repository. */
static void hold_back(struct plan_repository *repository)
{
    for (size_t i = 0; i < repository->n_tags; i++) {
        struct plan_tag *tag = &repository->tags[i];

        if (plan_is_here(tag)) {
            tag->here = (struct digest){};
            tag->state = repository->is_waiting ? PLAN_WAITING : PLAN_FAILED;
        }
    }
}

static void finish(const struct cli_client *client, struct target *target, const char *first,
                   struct plan_repository *repository)
{
    struct reason why;

    if (lacks_images(repository)) {
        repository->why = memory_string("it can enter the stage only together with all its images");
    } else if (remove_others(target, first, repository, &why) == OK) {
        bring(client, first, repository);
    } else {
        repository->why = memory_string(why.text);
    }
    for (size_t i = 0; i < repository->n_tags && repository->why == NULL; i++) {
        if (plan_is_here(&repository->tags[i])) {
            remove_image(target, first, &repository->tags[i].here);
        }
    }
}

void release_finish(const struct cli_client *client, struct target *target, struct plan *plan)
{
    for (size_t i = 0; i < plan->n; i++) {
        struct plan_repository *repository = &plan->items[i];
        char *first = repository->target;

        if (repository->is_filled) {
            continue;
        }
        repository->target = memory_string(first + strlen(FIRST "/"));
        if (repository->why == NULL && has_tag_here(repository)) {
            finish(client, target, first, repository);
        }
        if (repository->why != NULL) {
            hold_back(repository);
        }
        free(first);
    }
}
