#include "node/access/issuers/rules.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/preset.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"

#include <string.h>

/* --- the claims of a rule --------------------------------------------------------------------- */

static bool is_owner(const struct issuer_preset *preset, const char *name)
{
    const char *const *owner = preset->owners;

    while (*owner != NULL && strcmp(*owner, name) != 0) {
        owner++;
    }
    return *owner != NULL;
}

static enum error check_claim(const char *name, const json_t *value, struct reason *why)
{
    const char *text = json_string_value(value);

    if (name[0] == '\0' || strlen(name) > TRUST_CLAIM_MAX || text == NULL || text[0] == '\0' ||
        strlen(text) != json_string_length(value) || strlen(text) >= CLAIM_TEXT_MAX) {
        return fail(why, ERROR_INVALID, "the claim %.100s needs a string value", name);
    }
    return strchr(text, '*') == NULL || strcmp(name, "ref") == 0
               ? OK
               : fail(why, ERROR_INVALID,
                      "the claim %.100s is compared literally, so '*' is not a wildcard: only ref "
                      "accepts a pattern. A pattern for names would admit anyone who registers a "
                      "matching name",
                      name);
}

static enum error fail_owner(const struct issuer_preset *preset, struct reason *why)
{
    struct buffer names;
    enum error error;

    buffer_init(&names, 256);
    for (size_t i = 0; preset->owners[i] != NULL; i++) {
        buffer_print(&names, "%s%s", i > 0 ? " or " : "", preset->owners[i]);
    }
    error = fail(why, ERROR_INVALID,
                 "other users of %s can get a token with these claims: also specify your own %s",
                 preset->name, buffer_string(&names));
    buffer_release(&names);
    return error;
}

enum error rule_claims_check(const json_t *claims, const struct issuer_preset *preset,
                             struct reason *why)
{
    bool has_owner = preset == NULL || preset->owners[0] == NULL;
    enum error error = OK;
    const char *name;
    json_t *value;

    if (json_object_size(claims) == 0) {
        return fail(why, ERROR_INVALID, "a trust rule needs claims, such as repository_id=1234");
    }
    json_object_foreach((json_t *)(uintptr_t)claims, name, value)
    {
        if (error == OK) {
            error = check_claim(name, value, why);
            has_owner = has_owner || is_owner(preset, name);
        }
    }
    return error != OK || has_owner ? error : fail_owner(preset, why);
}

/* --- matching --------------------------------------------------------------------------------- */

const struct issuer_preset *rule_defaults(struct catalog_txn *txn, struct bytes issuer)
{
    const struct issuer_preset *preset = NULL;
    struct identity_provider provider;
    struct issuer opened;

    if (catalog_level(txn) >= LEVEL_12 && catalog_provider(txn, issuer, &provider) == OK &&
        issuer_open(&provider, &opened)) {
        preset = opened.preset;
        issuer_release(&opened);
    }
    return preset;
}

/* A job for an outsider's event can have the repository and the branch of the owner's jobs. */
static bool event_fits(const json_t *wanted, const struct issuer_preset *defaults,
                       const json_t *claims, struct reason *why)
{
    char event[CLAIM_TEXT_MAX];

    if (defaults == NULL || !issuer_preset_outside_event(defaults, claims, event) ||
        json_object_get(wanted, defaults->event) != NULL) {
        return true;
    }
    reason_set(why,
               "outsiders can cause the event %.50s, so it needs a rule with the claim %s=%.50s",
               event, defaults->event, event);
    return false;
}

static bool claim_fits(const char *name, const char *wanted, const json_t *claims,
                       struct reason *why)
{
    char text[CLAIM_TEXT_MAX];

    if (!claim_text(claims, name, text)) {
        reason_set(why, "it has no string value for %.100s", name);
        return false;
    }
    if (strcmp(text, wanted) == 0 ||
        (strcmp(name, "ref") == 0 && strchr(wanted, '*') != NULL &&
         repository_glob_match(bytes_of_string(wanted), bytes_of_string(text)))) {
        return true;
    }
    reason_set(why, "%.60s is '%.80s', and not '%.80s'", name, text, wanted);
    return false;
}

/* The number of matching claims; 0 if the rule does not match. */
static size_t count_fits(const struct trust_rule *rule, const struct issuer_preset *defaults,
                         const json_t *claims, struct reason *why)
{
    json_t *wanted = NULL;
    bool fits = json_parse(rule->claims, TRUST_CLAIMS_SIZE, &wanted, why) == OK;
    const char *name;
    json_t *value;
    size_t n;

    json_object_foreach(wanted, name, value)
    {
        fits = fits && claim_fits(name, json_string_value(value), claims, why);
    }
    n = fits && event_fits(wanted, defaults, claims, why) ? json_object_size(wanted) : 0;
    json_decref(wanted);
    return n;
}

bool rule_fits(const struct trust_rule *rule, const struct issuer_preset *defaults,
               const json_t *claims, struct reason *why)
{
    return count_fits(rule, defaults, claims, why) > 0;
}

enum error rule_find(struct catalog_txn *txn, struct bytes issuer, const json_t *claims,
                     struct bytes wanted, struct trust_rule *out, struct reason *why)
{
    const struct issuer_preset *defaults = rule_defaults(txn, issuer);
    size_t n_rules = 0, n_best = 0;
    struct reason mismatch = {""};
    struct trust_rule rule;

    TRUST_RULE_FOR_EACH (rule, txn) {
        size_t n;

        if (!bytes_equal(rule.issuer, issuer)) {
            continue;
        }
        n_rules++;
        n = count_fits(&rule, defaults, claims, &mismatch);
        if (n > 0 && bytes_equal(rule.name, wanted)) {
            *out = rule;
            return OK;
        }
        if (n > n_best) {
            *out = rule;
            n_best = n;
        }
    }
    if (n_best > 0) {
        return OK;
    }
    return n_rules == 1
               ? fail(why, ERROR_UNAUTHORIZED, "no trust rule matches: %.200s", mismatch.text)
               : fail(why, ERROR_UNAUTHORIZED,
                      "none of the %zu trust rules of " BYTES_FMT
                      " matches: `caisson trust test` shows why",
                      n_rules, BYTES_ARG(issuer));
}
