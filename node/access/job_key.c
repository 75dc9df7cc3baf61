#include "node/access/job_key.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/preset.h"
#include "node/access/issuers/rules.h"
#include "node/access/token.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/access/users.h"
#include "store/catalog/level.h"
#include "store/catalog/origins.h"

#include <stdio.h>

#define AUDIENCE "caisson-job"

static void set_origins(json_t *job, const struct issuer_preset *preset, const json_t *claims)
{
    char text[CLAIM_TEXT_MAX];

    for (size_t i = 0; preset != NULL && i < ORIGIN_PARTS; i++) {
        if (preset->origins[i] != NULL && claim_text(claims, preset->origins[i], text)) {
            CHECK(json_object_set_new(job, origin_part_names[i], json_string(text)) == 0);
        }
    }
}

/* The id at the issuer of the user who started the job. The rule's own claim replaces the preset's.
 */
static bool find_starter(struct catalog_txn *txn, const struct trust_rule *rule,
                         const json_t *claims, char id[CLAIM_TEXT_MAX])
{
    const struct issuer_preset *defaults;
    char name[TRUST_CLAIM_MAX + 1];

    if (rule->person_claim.size > 0) {
        snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(rule->person_claim));
        return claim_text(claims, name, id);
    }
    defaults = rule_defaults(txn, rule->issuer);
    return defaults != NULL && issuer_preset_starter(defaults, claims, id);
}

/* Add who started the job: their id at the issuer, and their user if an administrator has linked
 * them (`caisson user link`). */
static void set_person(json_t *job, struct catalog_txn *txn, const struct trust_rule *rule,
                       const json_t *claims)
{
    char id[CLAIM_TEXT_MAX];
    struct external_identity person;

    if (!find_starter(txn, rule, claims, id)) {
        return;
    }
    if (catalog_level(txn) >= LEVEL_12) { /* Older members refuse a command whose origin has it. */
        json_object_set_new(job, "starter_id", json_string(id));
    }
    if (catalog_external_by_id(txn, rule->issuer, bytes_of_string(id), &person) == OK) {
        CHECK(json_object_set_new(job, "person",
                                  json_stringn((const char *)person.user.data, person.user.size)) ==
              0);
    }
}

json_t *job_of_claims(struct catalog_txn *txn, const struct trust_rule *rule, const json_t *claims)
{
    json_t *job = json_pack("{s:s%}", "issuer", (const char *)rule->issuer.data, rule->issuer.size);
    struct identity_provider provider;
    struct issuer issuer;

    CHECK(job != NULL);
    if (catalog_provider(txn, rule->issuer, &provider) == OK && issuer_open(&provider, &issuer)) {
        set_origins(job, issuer.preset, claims);
        issuer_release(&issuer);
    }
    set_person(job, txn, rule, claims);
    return job;
}

enum error job_key_write(const struct token_key *key, struct bytes user, uint64_t revision,
                         json_t *job, uint64_t now_s, uint64_t life_s, struct buffer *out)
{
    uint64_t ends_s = now_s + life_s;
    json_t *claims = json_pack("{s:s, s:s, s:s%, s:I, s:I, s:I, s:O}", "iss", TOKEN_ISSUER, "aud",
                               AUDIENCE, "sub", (const char *)user.data, user.size, "rev",
                               (json_int_t)revision, "iat", (json_int_t)now_s, "exp",
                               (json_int_t)ends_s, "job", job);
    enum error error;

    CHECK(claims != NULL);
    error = token_sign(key, claims, out);
    json_decref(claims);
    return error;
}

static bool is_in_force(struct catalog_txn *txn, const json_t *claims, uint64_t now_s)
{
    struct user_record user;

    return bytes_equal_string(json_member_bytes(claims, "iss"), TOKEN_ISSUER) &&
           bytes_equal_string(json_member_bytes(claims, "aud"), AUDIENCE) &&
           json_is_object(json_object_get(claims, "job")) &&
           json_member_int(claims, "exp", 0) > (int64_t)now_s &&
           catalog_user(txn, json_member_bytes(claims, "sub"), &user) == OK &&
           json_member_int(claims, "rev", -1) == (int64_t)user.revision;
}

enum error job_key_read(struct catalog_txn *txn, struct signature_cache *known, struct bytes text,
                        uint64_t now_s, struct job_key *out)
{
    *out = (struct job_key){.claims = token_claims(txn, known, text, now_s)};
    if (out->claims == NULL || !is_in_force(txn, out->claims, now_s)) {
        json_decref(out->claims);
        out->claims = NULL;
        return ERROR_UNAUTHORIZED;
    }
    out->user = json_member_bytes(out->claims, "sub");
    out->revision = (uint64_t)json_member_int(out->claims, "rev", 0);
    out->job = json_object_get(out->claims, "job");
    return OK;
}
