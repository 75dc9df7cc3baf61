#ifndef CLI_TRANSFER_PINNED_H
#define CLI_TRANSFER_PINNED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <stddef.h>

/* The file of `caisson image import --pinned`: images that people run by digest, for sources that
 * cannot list them. Pure. */

struct pinned_image {
    char *repository; /* At the source. */
    struct digest digest;
};

struct pinned {
    struct pinned_image *items; /* Sorted by repository. */
    size_t n;
};

/* text: references as Kubernetes shows them, [HOST/]REPOSITORY[:TAG]@DIGEST, between white space;
 * '#' begins a comment. ERROR_INVALID: something else, or none; *out is then empty. */
enum error pinned_parse(struct bytes text, struct pinned *out, struct reason *why);
void pinned_release(struct pinned *pinned);
/* The index of the first image of the repository, or of the place where it would be. */
size_t pinned_first(const struct pinned *pinned, const char *repository);

#endif
