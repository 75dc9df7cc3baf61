#ifndef CLI_TRANSFER_EXPORT_CHOICE_H
#define CLI_TRANSFER_EXPORT_CHOICE_H

#include "base/error.h"

#include <stddef.h>

/* The arguments of `caisson image export`, with their patterns expanded. */

struct source;

struct export_choice {
    char *repository;
    char *reference; /* A tag or a digest; NULL: all tags. */
    size_t argument; /* The index of the argument that made it. */
    bool is_match;   /* A pattern found the repository, so it need not have the image. */
};

struct export_choices {
    struct export_choice *items; /* Sorted by repository; "all tags" is first in each. */
    size_t n, capacity;
};

/* arguments: "REPOSITORY", "REPOSITORY:TAG" or "REPOSITORY@DIGEST", where REPOSITORY may be a
 * pattern. ERROR_INVALID; ERROR_NOT_FOUND: a pattern matches nothing. Call export_choices_release()
 * in any case. */
enum error export_choices_read(struct source *source, char *const *arguments, size_t n,
                               struct export_choices *out, struct reason *why);
void export_choices_release(struct export_choices *choices);

#endif
