#include "store/catalog/recovery/adoption.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/apply.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/recovery/note.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#define ADOPTED_KEY BYTES_LITERAL("adopted") /* In TABLE_META: a time. */

uint64_t catalog_adopted(struct catalog_txn *txn)
{
    return number_get(txn, TABLE_META, ADOPTED_KEY);
}

uint64_t catalog_created(struct catalog_txn *txn)
{
    uint64_t adopted_ms = catalog_adopted(txn);

    /* A new cluster reaches all levels at once. */
    return adopted_ms != 0 ? adopted_ms : catalog_level_since(txn, LEVEL_3);
}

uint64_t catalog_last_term(const struct catalog *catalog)
{
    return catalog->state.term;
}

/* The body is that of cluster.create. */
static void apply_adopt(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct catalog_txn *txn = context->txn;
    struct member_record member;
    struct cluster_record former;
    enum error error;

    if (catalog_cluster(txn, &former) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "this is not the state of a cluster");
        return;
    }
    /* At any level: no member replays this command, the new log begins with its result. */
    adoption_note(context, former.id);
    /* Whoever can read the backup knows its secret, so that may only open the stored texts. The new
     * cluster trusts neither this secret nor the CAs of the old one. */
    seal_secret_replace(txn, context->stamp_ms);
    certificates_clear(txn);
    /* Do this first, because fewer members could raise the cluster's level. */
    table_delete_under(txn, TABLE_MEMBER_LEVELS, BYTES_NONE);
    table_delete_under(txn, TABLE_JOIN_TOKENS, BYTES_NONE);
    table_delete_under(txn, TABLE_SITES, BYTES_NONE);
    backups_forget(txn);
    webhooks_pause_recovered(context);
    MEMBER_FOR_EACH (member, txn) {
        member_retire(context, member.id);
    }
    error = table_delete(txn, TABLE_META, CLUSTER_RECORD_KEY);
    CHECK(error == OK);
    number_put(txn, TABLE_META, ADOPTED_KEY, context->stamp_ms);
    apply_cluster_create(context, body, outcome);
}

const struct command_row adoption_row = {COMMAND_CLUSTER_CREATE, "cluster.create", apply_adopt};
