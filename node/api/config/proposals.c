#include "node/api/config/proposals.h"

#include "base/json.h"
#include "node/api/config/config_rights.h"
#include "node/api/config/kinds.h"
#include "node/api/setting.h"
#include "promotion/changes/vote.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"

/* NULL: the command is about something else, such as an import. */
static const struct setting_handler *handler_of(enum command_kind kind)
{
    if (kind == COMMAND_RETENTION_RULE_PUT || kind == COMMAND_RETENTION_RULE_DELETE) {
        return setting_handlers[KIND_RETENTION];
    }
    return kind == COMMAND_EXCEPTION_PUT ? setting_handlers[KIND_EXCEPTION] : NULL;
}

/* Its subject is "NOUN NAME". */
static struct bytes name_of(const struct policy_change *change)
{
    return bytes_slice(change->subject, (size_t)bytes_find(change->subject, ' ') + 1,
                       change->subject.size);
}

void proposals_walk(const struct config_rights *rights, uint64_t now_ms,
                    void (*visit)(void *data, const struct setting_proposal *proposal), void *data)
{
    const struct owner_reader *reader = &rights->reader;
    struct catalog_txn *txn = rights->txn;
    struct waiting_change pending;
    struct policy_record policy;

    POLICY_FOR_EACH (policy, txn) {
        struct bytes owner = catalog_owner(txn, OWNED_PIPELINE, policy.name);
        struct policy_change change;

        if ((reader->reads_all || owner_reader_sees_owner(reader, owner)) &&
            policy_change_find(txn, policy.name, now_ms, &change) == OK) {
            visit(data,
                  &(struct setting_proposal){setting_handlers[KIND_PIPELINE], policy.name, owner,
                                             change.author, policy.name, change.revision});
        }
    }
    PENDING_CHANGE_FOR_EACH (pending, txn, BYTES_NONE, now_ms) {
        const struct setting_handler *handler = handler_of(pending.kind);
        const struct policy_change *change = &pending.change;

        /* An administrator's change may be about the pipelines of other teams. */
        if (handler != NULL &&
            (reader->reads_all ||
             (change->is_delegated && owner_reader_sees_owner(reader, change->owner)))) {
            json_t *pipelines = pending_change_pipelines(&pending);

            visit(data, &(struct setting_proposal){
                            handler, name_of(change), change->owner, change->author,
                            json_bytes(json_array_get(pipelines, 0)), change->revision});
            json_decref(pipelines);
        }
    }
}

json_t *proposal_json(const struct setting_proposal *proposal)
{
    return json_pack("{s:s, s:o, s:o, s:o, s:o}", "kind", proposal->handler->kind->list, "name",
                     json_of_text(proposal->name), "author", json_of_text(proposal->author),
                     "pipeline", json_of_text(proposal->pipeline), "revision",
                     json_of_digest(&proposal->revision));
}
