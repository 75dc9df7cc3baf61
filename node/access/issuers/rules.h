#ifndef NODE_ACCESS_ISSUERS_RULES_H
#define NODE_ACCESS_ISSUERS_RULES_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Finding the trust rule (store/catalog/access/trust.h) by which a job's token logs in. */

struct catalog_txn;
struct issuer_preset;
struct trust_rule;

/* Check the claims that a rule requires: an object of strings, including a claim that only the
 * owner's jobs have. Only ref may have a pattern ('*' within a part, '**' across parts). preset:
 * the issuer's, or NULL. ERROR_INVALID with a sentence. */
enum error rule_claims_check(const json_t *claims, const struct issuer_preset *preset,
                             struct reason *why);
/* The preset whose defaults apply to the issuer's trust rules: which claim names the starter of a
 * job, and which events a rule must name. NULL if it has none, or below LEVEL_12. */
const struct issuer_preset *rule_defaults(struct catalog_txn *txn, struct bytes issuer);
/* True if a token with these claims matches the rule. Otherwise why names the first claim that
 * differs. An event that outsiders can cause matches only a rule that names it. defaults: those of
 * the rule's issuer, or NULL. */
bool rule_fits(const struct trust_rule *rule, const struct issuer_preset *defaults,
               const json_t *claims, struct reason *why);
/* Find the matching rule of an issuer: the one called wanted, else the one with the most claims,
 * else the first by name. Borrowed from the transaction. ERROR_UNAUTHORIZED: none matches. */
enum error rule_find(struct catalog_txn *txn, struct bytes issuer, const json_t *claims,
                     struct bytes wanted, struct trust_rule *out, struct reason *why);

#endif
