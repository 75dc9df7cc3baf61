#ifndef STORE_CATALOG_ACCESS_PLACES_H
#define STORE_CATALOG_ACCESS_PLACES_H

#include "base/bytes.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* An account has a place in each pipeline whose document lists its name, as an approver or a
 * reporter, for example. From LEVEL_12 on, the place belongs to the account and not to the name:
 *
 *   a document lists the name --> held --> the account is deleted --> vacant
 *                                  ^------------ user.reinstate ---------'
 *
 * The name may be listed before its first account is created. The place ends with the first
 * document that does not list the name, so a later document can give it anew. user.reinstate needs
 * no vote, because it is the way out if too few voters are left.
 *
 * A group that a document lists has a place as "group:NAME". It is never vacant. */

struct command_id;

/* Was an account of this name deleted while the pipeline listed it? */
bool place_is_vacant(struct catalog_txn *txn, struct bytes pipeline, struct bytes name);

struct place {
    struct bytes subject, pipeline;
};

/* The places of a subject of at most SUBJECT_MAX bytes, or (empty) of all, vacant or not. Borrowed
 * from the transaction. */
#define PLACE_FOR_EACH(place, txn, subject)                                                        \
    RECORD_FOR_EACH (place, place_cursor(txn, subject), place_next)
struct table_cursor place_cursor(struct catalog_txn *txn, struct bytes subject);
bool place_next(struct table_cursor *cursor, struct place *out);
/* Does any pipeline list the subject, which is not empty? */
bool subject_has_place(struct catalog_txn *txn, struct bytes subject);

/* In apply: the pipeline gets another document. The keys of both objects are the valid subjects
 * that the former and the new document list. Either may be empty. */
void places_replace(struct catalog_txn *txn, struct bytes pipeline, json_t *before, json_t *after);

/* Give an account all vacant places of its name. Needs LEVEL_12. ERROR_NOT_FOUND: there is no such
 * account. It succeeds if no place is vacant. */
void command_user_reinstate(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes name);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* The account of this name was removed. */
void places_vacate(struct catalog_txn *txn, struct bytes name);

#endif
