#ifndef PROMOTION_POLICY_PEOPLE_H
#define PROMOTION_POLICY_PEOPLE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* A pipeline's rule "at least min of these people": {"group": "managers", "min": 2}, or "users"
 * with a list instead of the group; without either, everyone with the right counts. In a list,
 * "group:NAME" stands for the members of a group of the cluster (store/catalog/access/groups.h) at
 * the time of the decision. A name stands for the account that holds its place in the pipeline
 * (store/catalog/access/places.h). */

struct catalog_txn;

struct people_rule {
    struct bytes pipeline; /* Its name. */
    const char *group;     /* NULL: none given. */
    const json_t *users;   /* Array of names, from the rule or its group; NULL: everyone. */
    unsigned min;
    bool states_min;
    unsigned level; /* The feature level that the rule needs; 0: none. */
};

/* Read the rule's members of object; min defaults to 1. document: the whole pipeline.
 * ERROR_INVALID with a sentence that begins with place. */
enum error people_parse(const json_t *object, const char *place, const json_t *document,
                        struct people_rule *out, struct reason *why);
bool approvers_include(struct catalog_txn *txn, const struct people_rule *rule, struct bytes actor);
/* Appends a hint to the refusal in why, and returns true, if the rule does not include the actor
 * although it seems to: it lists a deleted account of that name, or names a group of the pipeline
 * while the actor is in a cluster group with the same name. */
bool people_explain_exclusion(struct catalog_txn *txn, const struct people_rule *rule,
                              struct bytes actor, struct reason *why);
/* Add the person behind an account to a list of n, unless already in it, to count distinct people.
 * The list must have room for one more. Returns the new n. */
size_t people_add(struct catalog_txn *txn, struct bytes actor, struct bytes *people, size_t n);
/* True if both accounts belong to the same person. */
bool people_same(struct catalog_txn *txn, struct bytes actor, struct bytes other);
/* True if the rule names all who fit it: no group of the cluster, and not everyone. */
bool people_are_named(const struct people_rule *rule);
/* Appends a clause to a written message (promotion/wording/message.h) that names the people of the
 * rule, such as "group managers" or "alice, bob". */
void people_name(const struct people_rule *rule, char *written, size_t size);
/* The same in English, for errors. It is cut to size bytes with the NUL. */
void people_describe(const struct people_rule *rule, char *text, size_t size);

#endif
