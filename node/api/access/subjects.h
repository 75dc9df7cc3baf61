#ifndef NODE_API_ACCESS_SUBJECTS_H
#define NODE_API_ACCESS_SUBJECTS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

struct api_call;
struct catalog_txn;
struct owner_reader;

/* The rights of a subject: a user or robot, "group:NAME" or "anonymous". The table ends with a row
 * of zeros.
 *
 *   GET  /api/v1/access/subjects/{subject}   {"subject", "has_password",
 *                                            "grants": [{"repositories", "actions"(,
 *                                            "through": "group:web")(, "administers_cluster")}],
 *                                            "deny": [...]}; its own grants have no "through"
 *                                            ?you=1 adds "kind", "revision" and "you"
 *   POST /api/v1/access/subjects/{subject}   {"grant": [...], "revoke": [...], "deny": [...]}, each
 *                                            as the bindings of a user; answers like GET
 *
 * A team's leads and auditors reach only its groups and robots. */
extern const struct route routes_subjects[];

/* --- for all kinds of subjects ---------------------------------------------------------------- */

/* A step that checks the name of a robot or an identity provider. */
enum error subject_check_name(struct api_call *call);
/* Pack "bindings" and "deny" of the body as one list. A member that is omitted stays as in old.
 * ERROR_INVALID. */
enum error subject_read_grants(struct api_call *call, struct bytes old, struct buffer *out);
/* The same for the account call->name, of which only the deny rules stay. */
enum error subject_replace_grants(struct api_call *call, struct buffer *out);
/* Add "deny" to the object if the packed grants have any refusals. */
void subject_show_deny(json_t *object, struct bytes grants);
/* Add "inherited": {"grants", "deny"} to an item of a list, if the subject has any through groups
 * that the reader sees, or as everybody. */
void subject_show_inherited(json_t *object, struct catalog_txn *txn,
                            const struct owner_reader *reader, struct bytes subject);
/* The names of its groups, also through other groups. The caller owns the list. */
json_t *subject_groups_json(struct catalog_txn *txn, struct bytes subject);
/* Does the subject have a password in this registry, which can be changed here? */
bool subject_has_password(struct catalog_txn *txn, struct bytes text);

/* The rights of "anonymous", as a list of one object. */
extern const struct setting_handler everybody_handler;

#endif
