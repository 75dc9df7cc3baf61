#ifndef STORE_CATALOG_DIFFERENCE_PARTS_H
#define STORE_CATALOG_DIFFERENCE_PARTS_H

#include "base/bytes.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <jansson.h>
#include <stdbool.h>

/* Translates changed records into the objects that people know. One object may be stored in several
 * records: a robot is a user and its keys. */

struct undo_change;

#define PART_KIND_MAX 32

/* What one record adds to the change of an object. */
struct part {
    char kind[PART_KIND_MAX]; /* A noun of the command line. */
    struct buffer name;
    json_t *before, *after; /* Members; NULL: the record was not there, or is gone. */
    bool is_detail;         /* The object does not come or go with this record. */
    bool is_own;            /* It is the actor's. */
    bool is_in_repository;  /* The name begins with a repository's, up to ':' or '@'. */
};

/* Might a change of this table show? Costs nothing. */
bool part_is_shown(enum table table, enum command_kind kind);
/* change: the command's first of that record. False: there is nothing to show. Call part_release()
 * either way. */
bool part_read(const struct command_context *context, const struct undo_change *change,
               struct part *out);
void part_release(struct part *part);

#endif
