#ifndef PROMOTION_RELEASES_RELEASE_NAME_H
#define PROMOTION_RELEASES_RELEASE_NAME_H

#include "base/bytes.h"
#include "store/catalog/name.h"

/* What the spelling of a tag says about a release. It is read once, when the release enters a
 * stage. These functions run in apply, so a change to them needs a feature level. */

/* The marks of the names in a record (base/text/words.h). */
enum name_kind : char {
    NAME_VERSION = 'v', /* Without a leading v and without the variant. */
    NAME_COMMIT = 'c',
    NAME_OTHER = 'o',  /* A tag with a digit, such as build-15. */
    NAME_DIGEST = 'd', /* The start of the digest of an image that has only channels. */
    NAME_LABEL = 'l',  /* The commit in the label "revision", which may be inherited. */
};

struct release_name {
    enum name_kind kind; /* NAME_VERSION, NAME_COMMIT or NAME_OTHER. */
    char text[TAG_MAX_SIZE + 1];
    struct bytes variant; /* Such as "debug", borrowed from the tag. Empty: there is none. */
};

/* The tag must be valid. */
struct release_name release_name_read(struct bytes tag);

/* For two names with their marks. A commit ID matches its abbreviations, also in a label. */
bool release_names_match(struct bytes a, struct bytes b);
/* The part of a name with its mark that all matching names share. */
struct bytes release_name_stem(struct bytes name, char memory[TAG_MAX_SIZE + 2]);

/* Compares the versions in two tags, whatever their variants. Returns false if one has none, or if
 * they have different formats. Of a tag such as 1.4.1-1a2b3c4, only the numbers count. */
bool release_tags_compare(struct bytes a, struct bytes b, int *order);

#endif
