#ifndef STORE_CATALOG_DIFFERENCE_PART_H
#define STORE_CATALOG_DIFFERENCE_PART_H

#include "base/bytes.h"

#include <jansson.h>

/* What one changed record adds to the change of an object. An object that people know may be stored
 * in several records: a robot is a user and its keys. */

constexpr int PART_KIND_MAX = 32;
constexpr unsigned PART_NAME_MAX = 1024;

struct part {
    char kind[PART_KIND_MAX]; /* A noun of the command line. */
    struct buffer name;
    json_t *before, *after; /* Members, owned; NULL: the record was not there, or is gone. */
    bool is_detail;         /* The object does not come or go with this record. */
    bool is_own;            /* The actor may see it. */
    bool is_in_repository;  /* The name begins with a repository's, up to ':' or '@'. */
};

void part_init(struct part *part);
void part_release(struct part *part);
void part_set_kind(struct part *part, const char *kind);
void part_set_name(struct part *part, struct bytes name);
/* From before and from after. */
void part_drop_member(struct part *part, const char *member);
/* Parse a stored document; an empty object if there is none. The caller owns it. */
json_t *part_document(struct bytes text);

#endif
