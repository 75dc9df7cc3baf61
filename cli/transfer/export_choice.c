#include "cli/transfer/export_choice.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "cli/transfer/source.h"
#include "store/catalog/name.h"

#include <stdlib.h>
#include <string.h>

/* One argument. */
struct reading {
    struct export_choices *choices;
    size_t argument;
    char *repository;
    const char *reference;
    bool is_pattern;
};

static bool add_choice(void *data, const char *name)
{
    const struct reading *reading = data;
    struct export_choices *choices = reading->choices;

    if (reading->is_pattern &&
        !repository_glob_match(bytes_of_string(reading->repository), bytes_of_string(name))) {
        return true;
    }
    choices->items =
        array_grow(choices->items, choices->n, &choices->capacity, sizeof *choices->items);
    choices->items[choices->n++] = (struct export_choice){
        .repository = memory_string(name),
        .reference = reading->reference != NULL ? memory_string(reading->reference) : NULL,
        .argument = reading->argument,
        .is_match = reading->is_pattern};
    return true;
}

/* Find the tag or the digest. As in a pull, a tag before a digest is ignored. */
static bool read_reference(const char *text, const char **reference)
{
    const char *at = strchr(text, '@'), *colon = strchr(text, ':');
    struct digest digest;

    *reference = at != NULL ? at + 1 : colon != NULL ? colon + 1 : NULL;
    if (at != NULL) {
        return digest_parse(bytes_of_string(*reference), &digest) == OK;
    }
    return *reference == NULL || tag_is_valid(bytes_of_string(*reference));
}

static enum error read_argument(struct source *source, const char *text, struct reading *reading,
                                struct reason *why)
{
    size_t before = reading->choices->n;
    enum error error = OK;

    reading->repository = bytes_to_string(bytes_of(text, strcspn(text, ":@")));
    reading->is_pattern = strchr(reading->repository, '*') != NULL;
    if (!read_reference(text, &reading->reference)) {
        error = fail(why, ERROR_INVALID,
                     "\"%.200s\": write REPOSITORY, REPOSITORY:TAG, or REPOSITORY@DIGEST with the "
                     "whole digest",
                     text);
    } else if (reading->is_pattern) {
        error = source->kind->repositories(source, add_choice, reading, why);
        if (error == OK && reading->choices->n == before) {
            error = fail(why, ERROR_NOT_FOUND,
                         "no repository matches %s, or you do not have permission to pull from it",
                         reading->repository);
        }
    } else if (!repository_name_is_valid(bytes_of_string(reading->repository))) {
        error = fail(why, ERROR_INVALID, "\"%.200s\" is not a valid repository name",
                     reading->repository);
    } else {
        add_choice(reading, reading->repository);
    }
    free(reading->repository);
    return error;
}

static int compare_choices(const void *a, const void *b)
{
    const struct export_choice *left = a, *right = b;
    int order = strcmp(left->repository, right->repository);

    return order != 0 ? order
                      : strcmp(left->reference != NULL ? left->reference : "",
                               right->reference != NULL ? right->reference : "");
}

enum error export_choices_read(struct source *source, char *const *arguments, size_t n,
                               struct export_choices *out, struct reason *why)
{
    enum error error = OK;

    *out = (struct export_choices){.n = 0};
    for (size_t i = 0; i < n && error == OK; i++) {
        struct reading reading = {.choices = out, .argument = i};

        error = read_argument(source, arguments[i], &reading, why);
    }
    if (out->n > 0) {
        qsort(out->items, out->n, sizeof *out->items, compare_choices);
    }
    return error;
}

void export_choices_release(struct export_choices *choices)
{
    for (size_t i = 0; i < choices->n; i++) {
        free(choices->items[i].repository);
        free(choices->items[i].reference);
    }
    free(choices->items);
    *choices = (struct export_choices){.n = 0};
}
