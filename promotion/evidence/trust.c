#include "promotion/evidence/trust.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/refusal.h"
#include "store/catalog/access/account_name.h"

#include <stdio.h>

/* Checks the shape of a trust document; promotion/evidence/trust_verify.c reads the PEM texts in
 * it. */

constexpr int PEM_TEXT_MAX = 16384;
constexpr int CHAIN_TEXT_MAX = 65536;
constexpr size_t CRLS_TEXT_MAX = 256 * 1024;

static enum error check_grants(const json_t *entry, const char *place, struct reason *why)
{
    static const char *const lists[] = {"builders", "verifiers", "scanners"};

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const json_t *list = json_object_get(entry, lists[i]);
        enum error error = OK;

        if (list != NULL) {
            error = document_names(list, lists[i], "names", why);
        }
        if (error != OK) {
            reason_prefix(why, "%s: ", place);
            return error;
        }
    }
    return OK;
}

static enum error check_not_after(const json_t *entry, const char *place, struct reason *why)
{
    const char *text = NULL;
    uint64_t ms;
    enum error error = document_string(entry, place, "notAfter", &text, why);

    if (error == OK && text != NULL && clock_parse(bytes_of_string(text), &ms) != OK) {
        return fail(why, ERROR_INVALID, "%s: %s must be a time, such as 2099-01-01T00:00:00Z",
                    place, field_name("notAfter"));
    }
    return error;
}

/* The members that keys and identities share. */
static enum error check_signer(const json_t *entry, const char *place, struct reason *why)
{
    bool is_revoked = false;
    enum error error = check_not_after(entry, place, why);

    if (error == OK) {
        error = document_bool(entry, place, "revoked", &is_revoked, why);
    }
    return error == OK ? check_grants(entry, place, why) : error;
}

static enum error check_pem(const json_t *entry, const char *place, const char *member, size_t max,
                            const char *what, struct reason *why)
{
    const char *pem = NULL;
    enum error error = document_string(entry, place, member, &pem, why);

    if (error == OK && (pem == NULL || strlen(pem) > max)) {
        error = fail(why, ERROR_INVALID, "%s: %s must be %s in PEM, of at most %zu characters",
                     place, member, what, max);
    }
    return error;
}

/* The registry has verified such results when it took them, so there is no key to describe. */
static enum error check_scanner(const json_t *document, const json_t *entry, const char *place,
                                struct reason *why)
{
    const char *name = json_member_string(entry, "scanner"), *id;
    const json_t *other;

    if (name == NULL || !account_name_is_valid(bytes_of_string(name)) ||
        json_object_size(entry) > 1) {
        return fail(why, ERROR_INVALID,
                    "%s: scanner must be the name of a scanner of this registry, and cannot be "
                    "combined with pem or other fields",
                    place);
    }
    json_object_foreach(json_object_get(document, "keys"), id, other)
    {
        if (other != entry && json_equal(other, entry)) {
            return fail(why, ERROR_INVALID, "%s: %.64s is the same scanner", place, id);
        }
    }
    return OK;
}

static enum error check_key(const json_t *document, const json_t *entry, const char *place,
                            struct reason *why)
{
    static const char *const members[] = {"pem",      "hash",      "notAfter", "revoked",
                                          "builders", "verifiers", "scanners", NULL};
    static const char *const hashes[] = {"sha256", "sha384", "sha512", NULL};
    size_t hash = 0;
    enum error error;

    if (json_object_get(entry, "scanner") != NULL) {
        return check_scanner(document, entry, place, why);
    }
    error = document_check_members(entry, place, members, NULL, why);
    if (error == OK) {
        error = check_pem(entry, place, "pem", PEM_TEXT_MAX, "a public key", why);
    }
    if (error == OK) {
        error = document_choice(entry, place, "hash", hashes, &hash, why);
    }
    return error == OK ? check_signer(entry, place, why) : error;
}

/* Check the parts of an X.509 subject. A country alone is refused: it would match everyone
 * there. */
static enum error check_parts(const json_t *parts, const char *place, struct reason *why)
{
    static const char *const names[] = {"C", "ST", "L", "O", "OU", "CN", NULL};
    const char *text = NULL;
    enum error error = document_check_members(parts, place, names, NULL, why);

    for (size_t i = 0; error == OK && names[i] != NULL; i++) {
        error = document_string(parts, place, names[i], &text, why);
    }
    if (error == OK && json_object_get(parts, "O") == NULL &&
        json_object_get(parts, "CN") == NULL) {
        error =
            fail(why, ERROR_INVALID, "%s: %s must have O or CN", place, field_name("x509Subject"));
    }
    return error;
}

static enum error check_identity(const json_t *document, const json_t *entry, const char *place,
                                 struct reason *why)
{
    static const char *const members[] = {"root",     "issuer",  "subject",  "x509Subject",
                                          "notAfter", "revoked", "builders", "verifiers",
                                          "scanners", NULL};
    const json_t *parts = json_object_get(entry, "x509Subject");
    const char *root = NULL, *issuer = NULL, *subject = NULL;
    enum error error = document_check_members(entry, place, members, ci_run_members, why);

    if (error == OK) {
        error = document_string(entry, place, "root", &root, why);
    }
    if (error == OK) {
        error = document_string(entry, place, "issuer", &issuer, why);
    }
    if (error == OK) {
        error = document_string(entry, place, "subject", &subject, why);
    }
    if (error == OK &&
        (root == NULL || json_object_get(json_object_get(document, "roots"), root) == NULL)) {
        error = fail(why, ERROR_INVALID, "%s: root must be the id of one of the roots", place);
    }
    if (error == OK) {
        error = ci_run_check_members(entry, place, why);
    }
    if (error == OK && (subject == NULL) == (parts == NULL) &&
        (subject != NULL || !ci_run_restricts_repository(entry))) {
        error = fail(why, ERROR_INVALID, "%s: either subject or %s is required%s", place,
                     field_name("x509Subject"),
                     subject == NULL ? ", unless it names a repository or an owner" : "");
    }
    if (error == OK && parts != NULL) {
        error = check_parts(parts, place, why);
    }
    return error == OK ? check_signer(entry, place, why) : error;
}

static enum error check_root(const json_t *document, const json_t *entry, const char *place,
                             struct reason *why)
{
    static const char *const members[] = {"pem", "crls", "trustedRoot", NULL};
    const json_t *trusted_root = json_object_get(entry, "trustedRoot");
    enum error error = document_check_members(entry, place, members, NULL, why);

    (void)document;
    if (error == OK && trusted_root != NULL) {
        return json_is_object(trusted_root) && json_object_size(entry) == 1
                   ? OK
                   : fail(why, ERROR_INVALID,
                          "%s: %s must be the JSON object from a trusted_root.json, not a file "
                          "name or a string, and cannot be combined with pem or crls",
                          place, field_name("trustedRoot"));
    }
    if (error == OK) {
        error = check_pem(entry, place, "pem", CHAIN_TEXT_MAX, "certificates", why);
    }
    if (error == OK && json_object_get(entry, "crls") != NULL) {
        error = check_pem(entry, place, "crls", CRLS_TEXT_MAX, "revocation lists", why);
    }
    return error;
}

/* A timestamp authority, or the key of a log. */
static enum error check_witness(const json_t *document, const json_t *entry, const char *place,
                                struct reason *why)
{
    static const char *const members[] = {"pem", NULL};
    enum error error = document_check_members(entry, place, members, NULL, why);

    (void)document;
    return error == OK ? check_pem(entry, place, "pem", CHAIN_TEXT_MAX, "what it signs with", why)
                       : error;
}

/* The members of the document: each holds entries by their ids. */
static const struct {
    const char *member, *what;
    size_t max;
    enum error (*check)(const json_t *document, const json_t *entry, const char *place,
                        struct reason *why);
} kinds[] = {
    {"keys", "key", TRUST_KEYS_MAX, check_key},
    {"roots", "root", TRUST_AUTHORITIES_MAX, check_root},
    {"timestamps", "timestamp authority", TRUST_AUTHORITIES_MAX, check_witness},
    {"logs", "log", TRUST_AUTHORITIES_MAX, check_witness},
    {"identities", "identity", TRUST_KEYS_MAX, check_identity},
};

const char *const trust_members[] = {"keys", "roots", "timestamps", "logs", "identities", NULL};

static enum error check_kind(const json_t *document, size_t kind, const char *place,
                             struct reason *why)
{
    json_t *entries = json_object_get(document, kinds[kind].member), *entry;
    char where[256];
    const char *id;
    enum error error;

    if (entries == NULL) {
        return OK;
    }
    if (!json_is_object(entries) || json_object_size(entries) == 0 ||
        json_object_size(entries) > kinds[kind].max) {
        return fail(why, ERROR_INVALID, "%s: %s must be an object with 1 to %zu entries", place,
                    kinds[kind].member, kinds[kind].max);
    }
    json_object_foreach(entries, id, entry)
    {
        if (id[0] == '\0' || strlen(id) > TRUST_ID_MAX) {
            return fail(why, ERROR_INVALID, "%s: an id in %s must have 1 to %d characters", place,
                        kinds[kind].member, TRUST_ID_MAX);
        }
        snprintf(where, sizeof where, "%.120s, %s %s", place, kinds[kind].what, id);
        error = kinds[kind].check(document, entry, where, why);
        if (error != OK) {
            return error;
        }
    }
    return OK;
}

/* Ids must be unique across keys and identities, since gates name signers by id alone. */
static enum error check_distinct(const json_t *document, const char *place, struct reason *why)
{
    json_t *keys = json_object_get(document, "keys"), *entry;
    const json_t *identities = json_object_get(document, "identities");
    const char *id;

    if (keys == NULL && identities == NULL) {
        return fail(why, ERROR_INVALID, "%s: keys or identities is required", place);
    }
    json_object_foreach(keys, id, entry)
    {
        if (json_object_get(identities, id) != NULL) {
            return fail(why, ERROR_INVALID, "%s: %s is the id of both a key and an identity", place,
                        id);
        }
    }
    return OK;
}

enum error trust_check(const json_t *document, const char *place, struct reason *why)
{
    enum error error = document_check_members(document, place, trust_members, NULL, why);

    for (size_t kind = 0; error == OK && kind < sizeof kinds / sizeof kinds[0]; kind++) {
        error = check_kind(document, kind, place, why);
    }
    return error == OK ? check_distinct(document, place, why) : error;
}

bool trust_is_in(const json_t *pipeline)
{
    for (size_t i = 0; trust_members[i] != NULL; i++) {
        if (json_object_get(pipeline, trust_members[i]) != NULL) {
            return true;
        }
    }
    return false;
}

static bool an_entry_has(const json_t *document, const char *kind, const char *member)
{
    json_t *entry;
    const char *id;

    json_object_foreach(json_object_get(document, kind), id, entry)
    {
        if (json_object_get(entry, member) != NULL) {
            return true;
        }
    }
    return false;
}

bool trust_has_trusted_root(const json_t *document)
{
    return an_entry_has(document, "roots", "trustedRoot");
}

bool trust_has_scanner(const json_t *document)
{
    return an_entry_has(document, "keys", "scanner");
}

bool trust_has_ci_run(const json_t *document)
{
    json_t *entry;
    const char *id;

    json_object_foreach(json_object_get(document, "identities"), id, entry)
    {
        if (ci_run_is_required(entry)) {
            return true;
        }
    }
    return false;
}

const char *trust_scanner(const json_t *document, const char *id)
{
    return json_member_string(json_object_get(json_object_get(document, "keys"), id), "scanner");
}

bool trust_has_signer(const json_t *document, const char *id)
{
    return json_object_get(json_object_get(document, "keys"), id) != NULL ||
           json_object_get(json_object_get(document, "identities"), id) != NULL;
}

bool trust_has_revoked(const json_t *document, const char *id)
{
    const json_t *signer = json_object_get(json_object_get(document, "keys"), id);

    signer = signer != NULL ? signer : json_object_get(json_object_get(document, "identities"), id);
    return json_is_true(json_object_get(signer, "revoked"));
}

bool signer_is_granted(const struct signer *signer, const char *key, const char *text, bool missing)
{
    const json_t *list = json_object_get(signer->grant, key), *entry;
    size_t i;

    if (list == NULL) {
        return missing;
    }
    json_array_foreach(list, i, entry)
    {
        if (wildcard_matches(json_string_value(entry), text)) {
            return true;
        }
    }
    return false;
}

/* UINT64_MAX: it does not expire. */
static uint64_t expiry_of(const json_t *grant)
{
    const char *not_after = json_member_string(grant, "notAfter");
    uint64_t ms = UINT64_MAX;

    CHECK(not_after == NULL || clock_parse(bytes_of_string(not_after), &ms) == OK);
    return ms;
}

size_t signer_count_names(const struct signer *signer)
{
    return signer->n_names > 0 ? signer->n_names : 1;
}

void signer_take_name(const struct signer *signer, size_t index, struct signer *out)
{
    uint64_t expiry_ms;

    PRE(index < signer_count_names(signer));
    *out = *signer;
    if (signer->n_names == 0) {
        return;
    }
    out->id = signer->names[index].id;
    out->grant = signer->names[index].grant;
    out->n_names = 0;
    expiry_ms = expiry_of(out->grant);
    if (expiry_ms < (out->valid_until_ms != 0 ? out->valid_until_ms : UINT64_MAX)) {
        out->valid_until_ms = expiry_ms;
    }
}

/* Makes a revoked name the signer's id, or else the one that lasts longest. */
static void choose_name(struct signer *signer, uint64_t now_ms)
{
    size_t n = 0;

    for (size_t i = 0; i < signer->n_names; i++) {
        const struct signer_name name = signer->names[i];
        bool is_revoked = json_is_true(json_object_get(name.grant, "revoked"));

        if (is_revoked || expiry_of(name.grant) > expiry_of(signer->grant)) {
            signer->id = name.id;
            signer->grant = name.grant;
        }
        if (is_revoked) {
            return;
        }
        if (now_ms < expiry_of(name.grant)) {
            signer->names[n++] = name;
        }
    }
    signer->n_names = n;
}

enum error signer_check_time(struct signer *signer, uint64_t now_ms, struct refusal *refusal)
{
    bool is_key = signer->kind == SIGNER_KEY;
    uint64_t expiry_ms;

    choose_name(signer, now_ms);
    if (json_is_true(json_object_get(signer->grant, "revoked"))) {
        return evidence_refuse(
            refusal, is_key ? "KEY_REVOKED" : "IDENTITY_REVOKED",
            "it is signed by %s, which was revoked; sign again as somebody who is trusted",
            signer->id);
    }
    expiry_ms = expiry_of(signer->grant);
    if (now_ms >= expiry_ms) {
        return evidence_refuse(refusal, is_key ? "KEY_EXPIRED" : "IDENTITY_EXPIRED",
                               "it is signed by %s, which has not been trusted since %s; sign it "
                               "again as a trusted signer",
                               signer->id, json_member_string(signer->grant, "notAfter"));
    }
    signer->valid_until_ms = expiry_ms != UINT64_MAX ? expiry_ms : 0;
    return OK;
}
