#include "node/access/issuers/certificates.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/tls/tls_chain.h"
#include "node/access/issuers/preset.h"
#include "node/access/issuers/rules.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/access/users.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

#define MEMBER "certificate_ca"

static_assert(TLS_URI_MAX < CLAIM_TEXT_MAX, "a rule can name every URI");

/* --- the issuer ------------------------------------------------------------------------------- */

bool certificate_issuer_open(const struct identity_provider *provider, struct buffer *out)
{
    json_t *settings = NULL;
    struct reason why;
    bool is_one = provider->kind == PROVIDER_ISSUER &&
                  json_parse(provider->settings, PROVIDER_SETTINGS_SIZE, &settings, &why) == OK &&
                  json_member_string(settings, MEMBER) != NULL;

    buffer_init(out, PROVIDER_SETTINGS_SIZE);
    if (is_one) {
        buffer_append(out, json_member_bytes(settings, MEMBER));
    }
    json_decref(settings);
    return is_one;
}

enum error certificate_issuer_settings(const json_t *body, struct buffer *out, struct reason *why)
{
    static const char *const allowed[] = {"name", MEMBER, NULL};
    static const char place[] = "an issuer of certificates";
    const char *authorities = NULL;
    json_t *settings;
    size_t n;
    enum error error = document_check_members(body, place, allowed, NULL, why);

    error = error != OK ? error : document_string(body, place, MEMBER, &authorities, why);
    if (error == OK) {
        error =
            tls_authorities_check(bytes_of_string(authorities != NULL ? authorities : ""), &n, why);
        if (error != OK) {
            reason_prefix(why, MEMBER);
        }
    }
    if (error != OK) {
        return error;
    }
    settings = json_pack("{s:s}", MEMBER, authorities);
    CHECK(settings != NULL);
    json_write(out, settings);
    json_decref(settings);
    return buffer_status(out) == OK
               ? OK
               : fail(why, ERROR_INVALID, MEMBER " has more than %u bytes", PROVIDER_SETTINGS_SIZE);
}

enum error certificate_claims_check(const json_t *claims, struct reason *why)
{
    if (json_object_size(claims) != 1 || json_object_get(claims, CERTIFICATE_CLAIM) == NULL) {
        return fail(why, ERROR_INVALID,
                    "a certificate has only one claim, its URI: " CERTIFICATE_CLAIM
                    "=spiffe://example.org/ns/shop/sa/web");
    }
    return rule_claims_check(claims, NULL, why);
}

void certificate_authorities(struct catalog_txn *txn, struct buffer *out)
{
    struct identity_provider provider;
    struct buffer authorities;

    PROVIDER_FOR_EACH (provider, txn) {
        if (certificate_issuer_open(&provider, &authorities)) {
            buffer_append(out, buffer_view(&authorities));
            buffer_append_string(out, "\n"); /* The last line may lack its newline. */
        }
        buffer_release(&authorities);
    }
}

/* --- one certificate -------------------------------------------------------------------------- */

/* Take an issuer that vouches for the certificate; true if one of its rules matches. The first
 * issuer counts, unless only a later one has such a rule. */
static bool take(struct catalog_txn *txn, const struct identity_provider *provider,
                 struct bytes uri, struct certificate_check *out)
{
    json_t *claims = json_pack("{s:s%}", CERTIFICATE_CLAIM, (const char *)uri.data, uri.size);
    struct reason why = {""};
    bool has_rule;

    CHECK(claims != NULL);
    has_rule = rule_find(txn, provider->name, claims, BYTES_NONE, &out->rule, &why) == OK;
    if (has_rule || out->issuer[0] == '\0') {
        json_decref(out->claims);
        out->claims = json_incref(claims);
        out->revision = provider->revision;
        out->why = why;
        snprintf(out->issuer, sizeof out->issuer, BYTES_FMT, BYTES_ARG(provider->name));
    }
    json_decref(claims);
    return has_rule;
}

enum error certificate_check(struct catalog_txn *txn, struct bytes chain, uint64_t now_ms,
                             struct certificate_check *out)
{
    struct identity_provider provider;
    bool is_known = false; /* An authority issued the certificate. */

    *out = (struct certificate_check){.why = {"no certificate issuer is configured"}};
    PROVIDER_FOR_EACH (provider, txn) {
        struct buffer authorities, uri;
        struct reason why = {""};
        bool has_rule = false;
        enum error error;

        if (certificate_issuer_open(&provider, &authorities)) {
            buffer_init(&uri, TLS_URI_MAX + 1);
            error = tls_chain_uri(chain, buffer_view(&authorities), now_ms / 1000, &uri, &why);
            if (error == OK) {
                has_rule = take(txn, &provider, buffer_view(&uri), out);
            } else if (out->issuer[0] == '\0' && !is_known) {
                out->why = why;
            }
            is_known = is_known || error != ERROR_FOREIGN;
            buffer_release(&uri);
        }
        buffer_release(&authorities);
        if (has_rule) {
            return OK;
        }
    }
    return ERROR_UNAUTHORIZED;
}

/* --- a connection ----------------------------------------------------------------------------- */

/* A number that changes whenever an issuer or a rule is added, changed or removed. */
static uint64_t trust_revision(struct catalog_txn *txn)
{
    struct identity_provider provider;
    struct user_record user;
    struct trust_rule rule;
    uint64_t sum = 0;

    PROVIDER_FOR_EACH (provider, txn) {
        sum += provider.revision;
    }
    TRUST_RULE_FOR_EACH (rule, txn) {
        sum += catalog_user(txn, rule.name, &user) == OK ? user.revision : 0;
    }
    return sum;
}

bool certificate_login_counts(const struct certificate_login *login, struct catalog_txn *txn,
                              uint64_t now_ms)
{
    struct identity_provider provider;
    struct user_record user;

    if (now_ms >= login->checked_ms + CERTIFICATE_CHECK_MS ||
        now_ms + CERTIFICATE_CHECK_MS < login->checked_ms) {
        return false;
    }
    if (login->user[0] == '\0') {
        return login->trust_revision == trust_revision(txn);
    }
    return catalog_provider(txn, bytes_of_string(login->issuer), &provider) == OK &&
           provider.revision == login->issuer_revision &&
           catalog_user(txn, bytes_of_string(login->user), &user) == OK &&
           user.revision == login->user_revision;
}

bool certificate_login_check(struct certificate_login *login, struct catalog_txn *txn,
                             struct bytes chain, uint64_t now_ms)
{
    struct certificate_check check;
    struct user_record user;
    bool is_right = certificate_check(txn, chain, now_ms, &check) == OK &&
                    catalog_user(txn, check.rule.name, &user) == OK;

    *login = (struct certificate_login){.why = check.why, .checked_ms = now_ms};
    if (is_right) {
        login->issuer_revision = check.revision;
        login->user_revision = user.revision;
        memcpy(login->issuer, check.issuer, sizeof login->issuer);
        snprintf(login->user, sizeof login->user, BYTES_FMT, BYTES_ARG(check.rule.name));
    } else {
        login->trust_revision = trust_revision(txn);
    }
    json_decref(check.claims);
    return is_right;
}
