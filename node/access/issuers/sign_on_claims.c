#include "node/access/issuers/sign_on_claims.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/issuers/client.h"
#include "node/access/issuers/preset.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/mappings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static_assert(EXTERNAL_CLAIMED_MAX >= MAPPINGS_MAX, "a person can be in all mapped groups");

/* --- the name --------------------------------------------------------------------------------- */

/* Amazon Cognito sends booleans as texts. */
static bool is_said(const json_t *claims, const char *name, const char *value)
{
    char text[CLAIM_TEXT_MAX];

    return claim_text(claims, name, text) && strcmp(text, value) == 0;
}

/* The claim that the settings name. Without one, the provider's own user name, or else the part of
 * a verified mail address before '@'. Empty: there is none. */
static struct bytes find_name(const struct issuer *issuer, const json_t *claims)
{
    struct bytes preferred = json_member_bytes(claims, "preferred_username");
    struct bytes mail = json_member_bytes(claims, "email");
    ptrdiff_t at = bytes_find(mail, '@');

    if (issuer->name_claim != NULL) {
        return strcmp(issuer->name_claim, "email") == 0 &&
                       is_said(claims, "email_verified", "false")
                   ? BYTES_NONE
                   : json_bytes(claim_find(claims, issuer->name_claim));
    }
    return preferred.size == 0 && at > 0 && is_said(claims, "email_verified", "true")
               ? bytes_slice(mail, 0, (size_t)at)
               : preferred;
}

/* Does another person of this provider have the name? */
static bool is_anothers(struct catalog_txn *txn, struct bytes provider,
                        const struct sign_on_claims *person)
{
    struct external_identity other;

    return catalog_external_identity(txn, bytes_of_string(person->name), provider, &other) == OK &&
           other.id.size > 0 && !bytes_equal(other.id, person->id);
}

static enum error fail_name(const struct issuer *issuer, struct reason *why)
{
    return fail(why, ERROR_DENIED,
                "the provider sent %s%.100s: an administrator can configure it to send that claim, "
                "or choose another claim (--name-claim)",
                issuer->name_claim != NULL ? "no usable claim "
                                           : "neither preferred_username nor a verified email",
                issuer->name_claim != NULL ? issuer->name_claim : "");
}

/* --- groups ----------------------------------------------------------------------------------- */

static bool has_claim(const json_t *claims, const char *name)
{
    const json_t *claim = claim_find(claims, name);

    return claim != NULL && !json_is_null(claim);
}

/* Entra ID omitted the groups because there are too many. */
static bool has_overage(const struct issuer *issuer, const json_t *claims)
{
    const char *name = issuer->groups_claim != NULL ? issuer->groups_claim : "groups";

    return json_object_get(json_object_get(claims, "_claim_names"), name) != NULL;
}

static void add_group(json_t *set, struct bytes name)
{
    if (name.size > 0) {
        (void)json_object_setn_new(set, (const char *)name.data, name.size, json_true());
    }
}

/* Add the groups of one claim to the keys of set. */
static void add_groups(const json_t *claims, const char *name, json_t *set,
                       struct sign_on_claims *out)
{
    const json_t *claim = claim_find(claims, name), *item;
    size_t i;

    out->has_groups |= has_claim(claims, name);
    out->n_sent += json_array_size(claim) + json_is_string(claim);
    add_group(set, json_bytes(claim));
    json_array_foreach(claim, i, item)
    {
        add_group(set, json_bytes(item));
    }
}

/* The names of all groups that were sent, as the keys of a new object. */
static json_t *sent_groups(const struct issuer *issuer, const json_t *claims,
                           struct sign_on_claims *out)
{
    /* The group claims of most providers, GitLab, Amazon Cognito and Entra (app roles). */
    static const char *const usual[] = {"groups", "groups_direct", "cognito:groups", "roles", NULL};
    const char *const chosen[] = {issuer->groups_claim, NULL};
    const json_t *claim = chosen[0] != NULL ? claim_find(claims, chosen[0]) : NULL;
    json_t *set = json_is_object(claim) ? json_deep_copy(claim) : json_object();

    out->n_sent = json_object_size(set);
    for (const char *const *name = chosen[0] != NULL ? chosen : usual; *name != NULL; name++) {
        add_groups(claims, *name, set, out);
    }
    return set;
}

static bool is_sent(const json_t *set, struct bytes mapped)
{
    char path[MAPPING_VALUE_MAX + 2];

    snprintf(path, sizeof path, "/" BYTES_FMT, BYTES_ARG(mapped));
    return json_object_get(set, path + 1) != NULL ||
           (path[1] != '/' && json_object_get(set, path) != NULL);
}

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, EXTERNAL_GROUP_SIZE);
}

/* Mappings come by id, so the groups are in order; several mappings may have the same one. */
static enum error find_mapped(struct catalog_txn *txn, struct bytes provider, const json_t *set,
                              struct sign_on_claims *out, struct reason *why)
{
    size_t most = external_groups_most(txn);
    struct mapping mapping;

    MAPPING_FOR_EACH (mapping, txn, provider) {
        if (!is_sent(set, mapping.value) || sign_on_claims_have(out, mapping.id)) {
            continue;
        }
        if (out->n_groups == most) {
            return fail(why, ERROR_DENIED,
                        "more than %zu of your groups are mapped here: an administrator must "
                        "upgrade all nodes to support this many",
                        most);
        }
        memcpy(out->groups + out->n_groups++ * EXTERNAL_GROUP_SIZE, mapping.id,
               EXTERNAL_GROUP_SIZE);
    }
    return OK;
}

bool sign_on_claims_have(const struct sign_on_claims *claims, const uint8_t *id)
{
    return bsearch(id, claims->groups, claims->n_groups, EXTERNAL_GROUP_SIZE, compare) != NULL;
}

/* --- all claims ------------------------------------------------------------------------------- */

/* GitLab's groups_direct lacks inherited groups, and roles may be beside groups that only the
 * userinfo endpoint has; that of Entra ID has neither. */
bool sign_on_claims_are_thin(const struct issuer *issuer, const json_t *claims)
{
    bool has_groups = issuer->groups_claim != NULL
                          ? has_claim(claims, issuer->groups_claim)
                          : has_claim(claims, "groups") || has_claim(claims, "cognito:groups") ||
                                (has_claim(claims, "roles") && issuer_is_entra(issuer));

    return (!has_groups && !has_overage(issuer, claims)) || find_name(issuer, claims).size == 0;
}

static void add_missing(json_t *claims, json_t *more)
{
    const char *key;
    json_t *value;

    json_object_foreach(more, key, value)
    {
        json_t *own = json_object_get(claims, key);

        if (own == NULL || json_is_null(own) ||
            (json_is_string(own) && json_bytes(own).size == 0)) {
            json_object_set(claims, key, value);
        } else if (json_is_object(own)) {
            add_missing(own, value);
        }
    }
}

bool sign_on_claims_add(json_t *claims, const json_t *userinfo)
{
    struct bytes mail = json_member_bytes(claims, "email");
    json_t *more;

    if (!json_equal(json_object_get(userinfo, "sub"), json_object_get(claims, "sub"))) {
        return false;
    }
    more = json_deep_copy(userinfo);
    if (mail.size > 0 && !bytes_equal(mail, json_member_bytes(more, "email"))) {
        (void)json_object_del(more, "email_verified"); /* It is about another address. */
    } else if (mail.size == 0 && has_claim(more, "email_verified")) {
        (void)json_object_del(claims, "email_verified"); /* It is about no address. */
    }
    add_missing(claims, more);
    json_decref(more);
    return true;
}

enum error sign_on_claims_read_groups(struct catalog_txn *txn, const struct issuer_client *client,
                                      const json_t *claims, struct sign_on_claims *out,
                                      struct reason *why)
{
    const struct issuer *issuer = &client->issuer;
    enum error error;
    json_t *set;

    *out = (struct sign_on_claims){.id = json_member_bytes(claims, "sub")};
    if (out->id.size == 0 || out->id.size > EXTERNAL_ID_MAX) {
        return fail(why, ERROR_DENIED, "the provider's token has no sub of 1 to %u bytes",
                    EXTERNAL_ID_MAX);
    }
    if (has_overage(issuer, claims)) {
        /* Without the groups, the person could lose rights, or escape a refusal. */
        return fail(why, ERROR_DENIED,
                    "Entra ID sent no groups, because you are in more groups than fit in a token: "
                    "an administrator can configure it to send only the groups that are assigned "
                    "to this application, or use app roles (--groups-claim roles)");
    }
    set = sent_groups(issuer, claims, out);
    error = find_mapped(txn, bytes_of_string(client->name), set, out, why);
    json_decref(set);
    return error;
}

enum error sign_on_claims_read(struct catalog_txn *txn, const struct issuer_client *client,
                               const json_t *claims, struct sign_on_claims *out, struct reason *why)
{
    const struct issuer *issuer = &client->issuer;
    enum error error = sign_on_claims_read_groups(txn, client, claims, out, why);

    if (error != OK) {
        return error;
    }
    if (account_name_from_outside(find_name(issuer, claims), out->name).size == 0) {
        return fail_name(issuer, why);
    }
    if (issuer->name_claim == NULL && json_member_bytes(claims, "preferred_username").size == 0 &&
        is_anothers(txn, bytes_of_string(client->name), out)) {
        /* A namesake in another domain gets the whole address. */
        (void)account_name_from_outside(json_member_bytes(claims, "email"), out->name);
    }
    return OK;
}

const char *sign_on_claims_trap(const struct sign_on_claims *claims)
{
    return !claims->has_groups
               ? ": the provider sent no groups claim. An administrator can configure it to send "
                 "one, or choose another claim (--groups-claim)"
           : claims->n_sent == SIGN_ON_GROUPS_CUT
               ? ": the provider sent exactly 100 groups, and Okta silently omits any others. "
                 "Configure a filter that selects the groups that this application needs"
               : ": ask an administrator for access";
}
