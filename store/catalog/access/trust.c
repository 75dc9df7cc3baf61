/* Trust rules: trust.put and trust.delete.
 *
 *   TABLE_TRUST: name -> [issuer, claims, person claim, life_ms] */

#include "store/catalog/access/trust.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/users.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

static void rule_fields_pack(struct buffer *out, const struct trust_rule *rule)
{
    pack_string(out, rule->issuer);
    pack_string(out, rule->claims);
    pack_string(out, rule->person_claim);
    pack_uint(out, rule->life_ms);
}

static void rule_fields_unpack(struct unpacker *in, struct trust_rule *out)
{
    out->issuer = unpack_string(in, PROVIDER_NAME_MAX);
    out->claims = unpack_string(in, TRUST_CLAIMS_SIZE);
    out->person_claim = unpack_string(in, TRUST_CLAIM_MAX);
    out->life_ms = unpack_uint(in);
}

void trust_rule_unpack(struct bytes name, struct bytes value, struct trust_rule *out)
{
    struct unpacker in;

    out->name = name;
    unpack_start(&in, value);
    unpack_array_of(&in, 4);
    rule_fields_unpack(&in, out);
    record_check(&in, TABLE_TRUST);
}

enum error catalog_trust_rule(struct catalog_txn *txn, struct bytes name, struct trust_rule *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > ACTOR_MAX ||
        table_get(txn, TABLE_TRUST, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    trust_rule_unpack(name, value, out);
    return OK;
}

bool trust_rule_next(struct table_cursor *cursor, struct trust_rule *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    trust_rule_unpack(cursor->key, cursor->value, out);
    return true;
}

bool trust_lets_go(struct catalog_txn *txn, struct bytes issuer, struct outcome *outcome)
{
    struct trust_rule rule;

    TRUST_RULE_FOR_EACH (rule, txn) {
        if (bytes_equal(rule.issuer, issuer)) {
            (void)outcome_fail(outcome, ERROR_CONFLICT,
                               "the trust rule " BYTES_FMT " accepts tokens from " BYTES_FMT
                               ": remove the rule first",
                               BYTES_ARG(rule.name), BYTES_ARG(rule.issuer));
            return false;
        }
    }
    return true;
}

void trust_forget(const struct command_context *context, struct bytes name)
{
    if (name.size > 0 && name.size <= ACTOR_MAX) {
        (void)table_delete(context->txn, TABLE_TRUST, name);
    }
}

/* --- trust.put: [[name, salt, hash, bindings, person], issuer, claims, person claim, life_ms] - */

void command_trust_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       const struct trust_rule *rule, const struct user_record *user)
{
    struct user_fields fields = user_without_password(user);

    fields.name = rule->name;
    command_begin(out, COMMAND_TRUST_PUT, id, actor);
    pack_array(out, 5);
    user_fields_pack(out, &fields);
    rule_fields_pack(out, rule);
}

/* Fails the outcome unless the rule's issuer exists, and its name is free or that of a rule. */
static bool rule_check(struct catalog_txn *txn, const struct trust_rule *rule,
                       struct outcome *outcome)
{
    struct identity_provider provider;
    struct trust_rule old;
    struct user_record user;

    if (catalog_provider(txn, rule->issuer, &provider) != OK || provider.kind != PROVIDER_ISSUER) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no issuer " BYTES_FMT,
                           BYTES_ARG(rule->issuer));
        return false;
    }
    if (rule->claims.size == 0 || rule->life_ms == 0 || rule->life_ms > TRUST_LIFE_MAX) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a trust rule requires claims, and its keys must expire within 6 hours");
        return false;
    }
    if (catalog_trust_rule(txn, rule->name, &old) == OK) {
        return true;
    }
    if (catalog_user(txn, rule->name, &user) == OK) {
        (void)outcome_fail(outcome, ERROR_CONFLICT,
                           "the user " BYTES_FMT
                           " already exists: choose another name for the trust rule",
                           BYTES_ARG(rule->name));
        return false;
    }
    if (table_count(txn, TABLE_TRUST) >= TRUST_RULES_MAX) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE, "a cluster can have at most %u trust rules",
                           TRUST_RULES_MAX);
        return false;
    }
    return true;
}

void apply_trust_put(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct trust_rule rule;
    struct user_fields user;
    struct buffer value;

    unpack_array_of(body, 5);
    user_fields_unpack(body, &user);
    rule_fields_unpack(body, &rule);
    rule.name = user.name;
    if (!body_check(body, outcome) || !user_fields_check(&user, LEVEL_4, outcome) ||
        !rights_fit_level(user.bindings, catalog_level(context->txn), outcome) ||
        !rule_check(context->txn, &rule, outcome) || !user_person_check(context, &user, outcome) ||
        !user_store_new(context, &user, outcome)) {
        return;
    }
    buffer_init(&value, TRUST_CLAIMS_SIZE + 1024);
    pack_array(&value, 4);
    rule_fields_pack(&value, &rule);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_TRUST, rule.name, buffer_view(&value));
    buffer_release(&value);
}

/* --- trust.delete: [name] --------------------------------------------------------------------- */

void command_trust_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes name)
{
    command_begin(out, COMMAND_TRUST_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

void apply_trust_delete(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct unpacker again = *body;
    struct trust_rule rule;
    struct bytes name;

    unpack_array_of(&again, 1);
    name = unpack_string(&again, ACTOR_MAX);
    if (unpack_status(&again) == OK && catalog_trust_rule(context->txn, name, &rule) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no trust rule " BYTES_FMT,
                           BYTES_ARG(name));
        return;
    }
    apply_user_delete(context, body, outcome);
}
