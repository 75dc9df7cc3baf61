#ifndef STORE_CATALOG_ACCESS_TRUST_H
#define STORE_CATALOG_ACCESS_TRUST_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* Trust rules let jobs log in with tokens of an issuer (store/catalog/access/providers.h). Each
 * rule is a user (store/catalog/access/users.h) without a password: jobs have that user's grants,
 * and their pushes name it. Like robots, rules cannot approve anything. */

struct command_context;
struct command_id;
struct outcome;
struct user_record;

constexpr unsigned TRUST_RULES_MAX = 1000;
constexpr unsigned TRUST_CLAIMS_SIZE = 4 * 1024;
constexpr unsigned TRUST_CLAIM_MAX = 128;
constexpr uint64_t TRUST_LIFE_MAX = 6 * 3600 * 1000;

struct trust_rule {
    struct bytes name; /* The user's. */
    struct bytes issuer;
    struct bytes claims;       /* JSON: an object of strings; a token must have all of them. */
    struct bytes person_claim; /* Its value is the issuer's id of a job's person; empty: none. */
    uint64_t life_ms;          /* The lifetime of the keys that jobs get. */
};

/* Borrowed from the transaction. */
enum error catalog_trust_rule(struct catalog_txn *txn, struct bytes name, struct trust_rule *out);
/* By name. Borrowed from the transaction. */
#define TRUST_RULE_FOR_EACH(rule, txn)                                                             \
    RECORD_FOR_EACH (rule, table_cursor_under(txn, TABLE_TRUST, BYTES_NONE), trust_rule_next)
bool trust_rule_next(struct table_cursor *cursor, struct trust_rule *out);

/* Add or replace a rule. user: its bindings and person. ERROR_CONFLICT: another user has the
 * name. */
void command_trust_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct trust_rule *rule, const struct user_record *user);
void command_trust_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes name);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read a record of TABLE_TRUST. */
void trust_rule_unpack(struct bytes name, struct bytes value, struct trust_rule *out);
/* Fails the outcome if a rule uses the issuer. */
bool trust_lets_go(struct catalog_txn *txn, struct bytes issuer, struct outcome *outcome);
/* The user of this name was removed. */
void trust_forget(const struct command_context *context, struct bytes name);

#endif
