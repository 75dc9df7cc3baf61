#include "cli/transfer/plan.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct filling {
    struct plan *plan;
    const struct names *names;
    size_t capacity;
    bool has_matched[CLI_LIST_MAX];  /* A rule matched a repository, even one that is not chosen. */
    bool has_chosen[CLI_LIST_MAX];   /* A pattern of --repositories chose a repository. */
    char example[NAME_MAX_SIZE + 1]; /* A repository of the source; "": it has none. */
    enum error error;
    struct reason *why;
};

void plan_remark(struct plan *plan, const char *repository, const char *why, bool is_failure)
{
    if ((plan->n_remarks & (plan->n_remarks + 1)) == 0) { /* Room for 1, 3, 7, ... */
        plan->remarks =
            memory_resize_array(plan->remarks, 2 * plan->n_remarks + 1, sizeof plan->remarks[0]);
    }
    plan->remarks[plan->n_remarks++] = (struct plan_remark){
        repository != NULL ? memory_string(repository) : NULL, memory_string(why), is_failure};
}

static bool add_repository(void *data, const char *name)
{
    struct filling *filling = data;
    struct plan *plan = filling->plan;
    char target[NAME_MAX_SIZE + 1];
    struct reason why = {""};
    enum error error;

    for (size_t i = 0; i < filling->names->n_rules; i++) {
        filling->has_matched[i] = filling->has_matched[i] ||
                                  names_rule_matches(&filling->names->rules[i], name);
    }
    for (size_t i = 0; i < filling->names->only->n; i++) {
        filling->has_chosen[i] = filling->has_chosen[i] ||
                                 names_only_matches(filling->names, i, name, NULL);
    }
    if (filling->example[0] == '\0') {
        snprintf(filling->example, sizeof filling->example, "%s", name);
    }
    error = names_find(filling->names, name, target, &why);
    if (error == ERROR_NOT_FOUND) {
        return true;
    }
    if (plan->n + plan->n_remarks == PLAN_REPOSITORIES_MAX) {
        filling->error =
            fail(filling->why, ERROR_TOO_LARGE,
                 "the source lists more than %u repositories: import some with --repositories",
                 PLAN_REPOSITORIES_MAX);
        return false;
    }
    if (error != OK) {
        plan_remark(plan, name, why.text, true);
        return true;
    }
    plan->items = array_grow(plan->items, plan->n, &filling->capacity, sizeof *plan->items);
    plan->items[plan->n++] =
        (struct plan_repository){.source = memory_string(name), .target = memory_string(target)};
    return true;
}

static void release_tags(struct plan_tag **tags, size_t *n)
{
    for (size_t i = 0; i < *n; i++) {
        free((*tags)[i].name);
        free((*tags)[i].why);
    }
    free(*tags);
    *tags = NULL;
    *n = 0;
}

void plan_release_images(struct plan_repository *repository)
{
    release_tags(&repository->tags, &repository->n_tags);
    release_tags(&repository->untagged, &repository->n_untagged);
}

static void release_repository(struct plan_repository *repository)
{
    plan_release_images(repository);
    free(repository->source);
    free(repository->target);
    free(repository->untagged_limit);
    free(repository->staging);
    free(repository->refusal);
    free(repository->why);
}

void plan_release(struct plan *plan)
{
    for (size_t i = 0; i < plan->n; i++) {
        release_repository(&plan->items[i]);
    }
    for (size_t i = 0; i < plan->n_remarks; i++) {
        free(plan->remarks[i].repository);
        free(plan->remarks[i].why);
    }
    free(plan->remarks);
    free(plan->items);
    *plan = (struct plan){};
}

static int by_source(const void *a, const void *b)
{
    return strcmp(((const struct plan_repository *)a)->source,
                  ((const struct plan_repository *)b)->source);
}

static int by_target(const void *a, const void *b)
{
    return strcmp(((const struct plan_repository *)a)->target,
                  ((const struct plan_repository *)b)->target);
}

/* Sources may list a repository twice, at the boundary of two pages. */
static void remove_doubles(struct plan *plan)
{
    size_t n = 0;

    for (size_t i = 0; i < plan->n; i++) {
        if (n > 0 && strcmp(plan->items[n - 1].source, plan->items[i].source) == 0) {
            release_repository(&plan->items[i]);
        } else {
            plan->items[n++] = plan->items[i];
        }
    }
    plan->n = n;
}

static enum error check_targets(struct plan *plan, struct reason *why)
{
    enum error error = OK;

    qsort(plan->items, plan->n, sizeof plan->items[0], by_target);
    for (size_t i = 1; i < plan->n && error == OK; i++) {
        if (strcmp(plan->items[i - 1].target, plan->items[i].target) == 0) {
            error = fail(why, ERROR_CONFLICT,
                         "%.150s and %.150s would both become %.150s: nothing was imported; keep "
                         "them apart with --map",
                         plan->items[i - 1].source, plan->items[i].source, plan->items[i].target);
        }
    }
    return error;
}

/* A mistaken rule would import the repositories under their old names. */
static enum error check_rules(const struct filling *filling, struct reason *why)
{
    for (size_t i = 0; i < filling->names->n_rules; i++) {
        if (!filling->has_matched[i]) {
            return fail(
                why, ERROR_INVALID,
                "--map '%.200s' matches no repository of the source: FROM is a whole name, "
                "or a pattern as in 'old/**=new/**'; --dry-run without --map lists the names",
                filling->names->rules[i].text);
        }
    }
    return OK;
}

/* An import of nothing is a mistake, and so is a pattern that chooses nothing. */
static enum error check_chosen(const struct filling *filling, const struct source *source)
{
    const struct cli_list *only = filling->names->only;
    struct plan *plan = filling->plan;
    struct reason why;

    if (plan->n + plan->n_remarks == 0 && filling->example[0] == '\0') {
        return fail(filling->why, ERROR_NOT_FOUND, "%.200s shows no repository%s", source->name,
                    strstr(source->name, "://") != NULL
                        ? ": they may be visible only to another user (--source-user)"
                        : "");
    }
    for (size_t i = 0; i < only->n; i++) {
        if (!filling->has_chosen[i]) {
            reason_set(
                &why,
                "'%.150s' matches no repository of the source, which has names such as '%s'; '*' "
                "matches within one path segment, and '**' matches across segments",
                only->items[i], filling->example);
            plan_remark(plan, NULL, why.text, true);
        }
    }
    return plan->n > 0 ? OK
                       : fail(filling->why,
                              plan->remarks[0].repository != NULL ? ERROR_INVALID : ERROR_NOT_FOUND,
                              "%s", plan->remarks[0].why);
}

static enum error list_repositories(struct source *source, struct filling *filling)
{
    const struct names *names = filling->names;
    enum error error = OK;

    if (names->repository != NULL) {
        add_repository(filling, names->repository);
    } else {
        error = source->kind->repositories(source, add_repository, filling, filling->why);
    }
    /* Some registries list no repository that has only untagged images. */
    for (size_t i = 0; i < names->pinned.n && error == OK && filling->error == OK; i++) {
        const char *name = names->pinned.items[i].repository;

        if (pinned_first(&names->pinned, name) == i) {
            add_repository(filling, name);
        }
    }
    return filling->error != OK ? filling->error : error;
}

enum error plan_imports(struct source *source, const struct names *names, struct plan *out,
                        struct reason *why)
{
    struct filling filling = {.plan = out, .names = names, .why = why};
    enum error error;

    *out = (struct plan){.names = names};
    error = list_repositories(source, &filling);
    error = error != OK ? error : check_chosen(&filling, source);
    error = error != OK ? error : check_rules(&filling, why);
    if (error == OK && source->is_unlisted) {
        plan_remark(out, source->below,
                    "repositories below this name, if there are any: the source lists none, so "
                    "import each by its own URL",
                    false);
    }
    if (error == OK) {
        qsort(out->items, out->n, sizeof out->items[0], by_source);
        remove_doubles(out);
        error = check_targets(out, why);
        qsort(out->items, out->n, sizeof out->items[0], by_source);
    }
    if (error != OK) {
        plan_release(out);
    }
    return error;
}

struct plan_repository *plan_find(const struct plan *plan, const char *source)
{
    const struct plan_repository key = {.source = (char *)(uintptr_t)source};

    return plan->n == 0 ? NULL
                        : bsearch(&key, plan->items, plan->n, sizeof plan->items[0], by_source);
}

/* --- tags ------------------------------------------------------------------------------------- */

struct tag_filling {
    struct plan_repository *repository;
    size_t capacity;
};

static bool add_tag(void *data, const char *name)
{
    struct tag_filling *filling = data;
    struct plan_repository *repository = filling->repository;

    repository->tags = array_grow(repository->tags, repository->n_tags, &filling->capacity,
                                  sizeof *repository->tags);
    repository->tags[repository->n_tags++] = (struct plan_tag){.name = memory_string(name)};
    return repository->n_tags <= PLAN_TAGS_MAX;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct plan_tag *)a)->name, ((const struct plan_tag *)b)->name);
}

enum error plan_list_tags(struct source *source, struct plan_repository *repository,
                          struct reason *why)
{
    struct tag_filling filling = {.repository = repository};
    enum error error = source->kind->tags(source, repository->source, add_tag, &filling, why);
    size_t n = 0;

    if (repository->n_tags > PLAN_TAGS_MAX) {
        error = fail(why, ERROR_TOO_LARGE, "the source lists more than %u tags", PLAN_TAGS_MAX);
        while (repository->n_tags > 0) {
            free(repository->tags[--repository->n_tags].name);
        }
    }
    if (repository->n_tags > 0) {
        qsort(repository->tags, repository->n_tags, sizeof repository->tags[0], by_name);
    }
    for (size_t i = 0; i < repository->n_tags; i++) {
        if (n > 0 && by_name(&repository->tags[n - 1], &repository->tags[i]) == 0) {
            free(repository->tags[i].name);
        } else {
            repository->tags[n++] = repository->tags[i];
        }
    }
    repository->n_tags = n;
    return error;
}

struct plan_tag *plan_find_tag(const struct plan_repository *repository, const char *name)
{
    const struct plan_tag key = {.name = (char *)(uintptr_t)name};

    return repository == NULL || repository->n_tags == 0
               ? NULL
               : bsearch(&key, repository->tags, repository->n_tags, sizeof repository->tags[0],
                         by_name);
}

struct plan_tag *plan_add_tag(struct plan_repository *repository, const char *name)
{
    struct plan_tag *tag = plan_find_tag(repository, name);

    if (tag != NULL) {
        return tag;
    }
    repository->tags = memory_resize_array(repository->tags, repository->n_tags + 1, sizeof *tag);
    repository->tags[repository->n_tags++] = (struct plan_tag){.name = memory_string(name)};
    qsort(repository->tags, repository->n_tags, sizeof *tag, by_name);
    return plan_find_tag(repository, name);
}

/* --- results ---------------------------------------------------------------------------------- */

bool plan_is_here(const struct plan_tag *tag)
{
    return tag->state == PLAN_SAME || tag->state == PLAN_COPIED;
}

static bool has_image(const struct plan_tag *images, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (images[i].state != PLAN_GONE) {
            return true;
        }
    }
    return false;
}

/* Did this pattern of --repositories match repositories, but none of their tags? */
static bool misses_all_tags(const struct plan *plan, size_t pattern)
{
    bool has_repository = false;

    for (size_t i = 0; i < plan->n; i++) {
        const struct plan_repository *repository = &plan->items[i];

        has_repository = has_repository ||
                         names_only_matches(plan->names, pattern, repository->source, NULL);
        for (size_t j = 0; j < repository->n_tags; j++) {
            if (names_only_matches(plan->names, pattern, repository->source,
                                   repository->tags[j].name)) {
                return false;
            }
        }
    }
    return has_repository && names_only_has_tag(plan->names, pattern);
}

void plan_check_found(struct plan *plan)
{
    bool has_any = false;
    struct reason why;

    for (size_t i = 0; i < plan->names->only->n; i++) {
        if (misses_all_tags(plan, i)) {
            reason_set(&why, "'%.200s' matches no tag of the source", plan->names->only->items[i]);
            plan_remark(plan, NULL, why.text, true);
            has_any = true;
        }
    }
    for (size_t i = 0; i < plan->n && !has_any; i++) {
        const struct plan_repository *repository = &plan->items[i];

        has_any = repository->why != NULL || has_image(repository->tags, repository->n_tags) ||
                  has_image(repository->untagged, repository->n_untagged);
    }
    if (!has_any) {
        plan_remark(plan, NULL,
                    "no image was found. The path of a URL must be a repository, or a prefix of "
                    "repository names, as in `docker pull`, not a page of a web UI. Registries "
                    "also hide images that the user (--source-user) cannot pull",
                    true);
    }
}

const char *plan_state_name(enum plan_state state)
{
    static const char *const names[PLAN_STATES] = {
        [PLAN_FAILED] = "failed", [PLAN_SAME] = "same", [PLAN_COPIED] = "copied",
        [PLAN_KEPT] = "kept",     [PLAN_GONE] = "gone", [PLAN_WAITING] = "waiting"};

    PRE(names[state] != NULL);
    return names[state];
}
