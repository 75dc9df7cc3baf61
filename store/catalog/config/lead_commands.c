#include "store/catalog/config/lead_commands.h"

#include "base/assert.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/config/lead_accounts.h"
#include "store/catalog/config/lead_nesting.h"
#include "store/catalog/config/lead_shares.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/keys.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

/* --- what each kind of setting reaches -------------------------------------------------------- */

static struct setting_reach reach_of_group(struct catalog_txn *txn, struct bytes name,
                                           struct bytes value)
{
    struct group_record group;
    struct mapping mapping;

    MAPPING_FOR_EACH (mapping, txn, BYTES_NONE) {
        if (bytes_equal(mapping.group, name)) {
            return (struct setting_reach){.reserved = "members from a directory or an issuer"};
        }
    }
    group_unpack(name, value, &group);
    return (struct setting_reach){.grants = group.grants};
}

static struct setting_reach reach_of_robot(struct catalog_txn *, struct bytes name,
                                           struct bytes value)
{
    struct user_record robot;

    user_record_unpack(name, value, &robot);
    return (struct setting_reach){.grants = robot.bindings};
}

static struct setting_reach reach_of_webhook(struct catalog_txn *, struct bytes name,
                                             struct bytes value)
{
    struct webhook_record webhook;
    struct bytes pattern;

    webhook_unpack(name, value, &webhook);
    if (webhook.secret.size > 0 || webhook.url_secret.size > 0) {
        return (struct setting_reach){.reserved = "a secret of the nodes"};
    }
    NAME_FOR_EACH (pattern, webhook.repositories) {
        return (struct setting_reach){.patterns = webhook.repositories};
    }
    return (struct setting_reach){.reserved = "no repositories, and so gets all teams' events"};
}

static struct setting_reach reach_of_retention(struct catalog_txn *, struct bytes name,
                                               struct bytes value)
{
    struct retention_rule rule;

    retention_rule_unpack(name, value, &rule);
    return (struct setting_reach){.patterns = rule.repositories};
}

static struct setting_reach reach_of_exception(struct catalog_txn *, struct bytes name,
                                               struct bytes value)
{
    struct exception_record exception;

    exception_unpack(name, value, &exception);
    return (struct setting_reach){.pattern = exception.repositories};
}

/* Pipelines are missing, because promotion/changes/lead_pipeline.h judges their documents. */
static const struct {
    enum table table; /* It has the value of each setting under its name. */
    struct setting_reach (*reach_of)(struct catalog_txn *txn, struct bytes name,
                                     struct bytes value);
} values[] = {
    [OWNED_GROUP] = {TABLE_GROUPS, reach_of_group},
    [OWNED_ROBOT] = {TABLE_USERS, reach_of_robot},
    [OWNED_WEBHOOK] = {TABLE_WEBHOOKS, reach_of_webhook},
    [OWNED_RETENTION] = {TABLE_RETENTION_RULES, reach_of_retention},
    [OWNED_EXCEPTION] = {TABLE_EXCEPTIONS, reach_of_exception},
};

/* --- the commands and tables of leads --------------------------------------------------------- */

static const struct lead_command {
    enum command_kind kind;
    enum owned_kind owned;
    enum table table; /* The command writes one record here, under the name of its setting. */
    bool deletes;
} commands[] = {
    {COMMAND_GROUP_PUT, OWNED_GROUP, TABLE_GROUPS},
    {COMMAND_GROUP_MAP, OWNED_GROUP, TABLE_GROUPS},
    {COMMAND_GROUP_DELETE, OWNED_GROUP, TABLE_GROUPS, true},
    {COMMAND_ROBOT_PUT, OWNED_ROBOT, TABLE_USERS},
    {COMMAND_USER_PUT, OWNED_ROBOT, TABLE_USERS},
    {COMMAND_ROBOT_ROTATE, OWNED_ROBOT, TABLE_ROBOTS},
    {COMMAND_ROBOT_DELETE, OWNED_ROBOT, TABLE_USERS, true},
    {COMMAND_WEBHOOK_PUT, OWNED_WEBHOOK, TABLE_WEBHOOKS},
    {COMMAND_WEBHOOK_RESEND, OWNED_WEBHOOK, TABLE_WEBHOOK_STATES},
    {COMMAND_WEBHOOK_DELETE, OWNED_WEBHOOK, TABLE_WEBHOOKS, true},
    {COMMAND_RETENTION_RULE_PUT, OWNED_RETENTION, TABLE_RETENTION_RULES},
    {COMMAND_RETENTION_RULE_DELETE, OWNED_RETENTION, TABLE_RETENTION_RULES, true},
    {COMMAND_EXCEPTION_PUT, OWNED_EXCEPTION, TABLE_EXCEPTIONS},
    {COMMAND_EXCEPTION_DELETE, OWNED_EXCEPTION, TABLE_EXCEPTIONS, true},
    {COMMAND_PIPELINE_PUT, OWNED_PIPELINE, TABLE_N},
    {COMMAND_PIPELINE_DECIDE, OWNED_PIPELINE, TABLE_N}, /* Its apply only lets them reject. */
};

enum : unsigned {
    GROUPS = 1u << OWNED_GROUP,
    ROBOTS = 1u << OWNED_ROBOT,
    WEBHOOKS = 1u << OWNED_WEBHOOK,
    RETENTION = 1u << OWNED_RETENTION,
    EXCEPTIONS = 1u << OWNED_EXCEPTION,
    PIPELINES = 1u << OWNED_PIPELINE,
};

/* The kinds of settings whose commands may also change a table, as a consequence. */
static const unsigned followers[TABLE_N] = {
    [TABLE_AUDIT] = RETENTION | EXCEPTIONS | PIPELINES,
    [TABLE_EVENTS] = RETENTION | EXCEPTIONS | PIPELINES,
    [TABLE_META] = ROBOTS | PIPELINES, /* Marks of indexes. */
    /* The places of a deleted robot, and changes that wait for a vote. */
    [TABLE_PIPELINES] = ROBOTS | RETENTION | EXCEPTIONS | PIPELINES,
    [TABLE_GROUPS] = GROUPS | ROBOTS, /* The lists that a deleted member leaves. */
    [TABLE_MEMBERSHIPS] = GROUPS | ROBOTS,
    [TABLE_USERS] = ROBOTS, /* A new key can come with a new person. */
    [TABLE_ROBOTS] = ROBOTS,
    [TABLE_ROBOT_KEYS] = ROBOTS,
    [TABLE_ACCOUNTS] = ROBOTS,
    [TABLE_FORMER_ACCOUNTS] = ROBOTS,
    [TABLE_LAST_USES] = ROBOTS,
    [TABLE_WEBHOOK_STATES] = WEBHOOKS,
    [TABLE_RETIRED] = RETENTION, /* A shorter undo period. */
    /* What follows a stage when it is added or renamed. */
    [TABLE_RULES] = PIPELINES,
    [TABLE_REPOSITORIES] = PIPELINES,
    [TABLE_PROMOTIONS] = PIPELINES,
    [TABLE_HOLDS] = PIPELINES,
    [TABLE_STAGE_RECEIPTS] = PIPELINES,
};

static const struct lead_command *find_command(enum command_kind kind)
{
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        if (commands[i].kind == kind) {
            return &commands[i];
        }
    }
    return NULL;
}

/* --- judging ---------------------------------------------------------------------------------- */

struct judging {
    const struct command_context *context;
    const struct lead_command *command;
    const struct undo *undo;
    size_t start; /* The size of the undo records before the command. */
    struct outcome *outcome;
};

/* The records that the command has changed, newest first. */
#define CHANGE_FOR_EACH(change, judging)                                                           \
    for (size_t end_ = (judging)->undo->changes.size;                                              \
         end_ > (judging)->start && undo_change_at((judging)->undo, end_, &(change));              \
         end_ = (change).start)

/* False if the command has written no setting, as a proposal does not. */
static bool find_setting(const struct judging *judging, struct undo_change *out)
{
    const struct lead_command *command = judging->command;
    struct bytes value;

    CHANGE_FOR_EACH(*out, judging)
    {
        if (out->table == command->table &&
            (!command->deletes ||
             table_get(judging->context->txn, out->table, out->key, &value) != OK)) {
            return true;
        }
    }
    return false;
}

static bool judge_values(const struct judging *judging, const struct undo_change *record,
                         struct owner *owner)
{
    struct catalog_txn *txn = judging->context->txn;
    struct setting_change change = {judging->command->owned, record->key};
    auto kind = &values[change.kind];
    struct setting_reach before, after;
    struct bytes value;

    if (table_get(txn, kind->table, change.name, &value) == OK) {
        if (!owned_exists(txn, change.kind, change.name)) {
            (void)outcome_fail(judging->outcome, ERROR_DENIED,
                               "only an administrator of the cluster can change users");
            return false;
        }
        after = kind->reach_of(txn, change.name, value);
        change.after = &after;
    }
    if (record->table != kind->table) { /* A new key, for example: the value stays. */
        CHECK(change.after != NULL);
        change.before = change.after;
    } else if (record->existed) {
        before = kind->reach_of(txn, change.name, record->old);
        change.before = &before;
    }
    return setting_change_check(judging->context, &change, owner, judging->outcome);
}

static bool judge_account(const struct judging *judging, const struct ownership *setting,
                          bool is_new)
{
    const struct command_context *context = judging->context;
    struct outcome *outcome = judging->outcome;

    return (!is_new || lead_may_take_name(context, setting, outcome)) &&
           (setting->kind != OWNED_ROBOT || lead_may_control_robot(context, setting, outcome)) &&
           lead_may_move_members(context, setting, judging->start, outcome) &&
           (setting->kind != OWNED_GROUP ||
            (lead_may_nest_groups(context, setting, judging->start, outcome) &&
             team_may_add_members(context, setting, judging->start, outcome)));
}

static bool judge_tables(const struct judging *judging)
{
    const struct lead_command *command = judging->command;
    struct undo_change change;

    CHANGE_FOR_EACH(change, judging)
    {
        if (change.table != command->table &&
            (followers[change.table] & 1u << command->owned) == 0) {
            (void)outcome_fail(judging->outcome, ERROR_DENIED,
                               "this change of a %s would also change the cluster's %s: ask an "
                               "administrator of the cluster",
                               owned_noun(command->owned), table_name(change.table));
            return false;
        }
    }
    return true;
}

static void judge(const struct judging *judging)
{
    struct ownership setting = {judging->command->owned};
    struct undo_change record;
    struct table_key name;
    struct owner owner;

    if (!find_setting(judging, &record)) {
        (void)judge_tables(judging);
        return;
    }
    if (!judge_values(judging, &record, &owner) || !judge_tables(judging)) {
        return;
    }
    name = key_of_name(record.key);
    setting.name = table_key_view(&name);
    setting.owner = bytes_of_string(owner.text);
    if ((setting.kind != OWNED_GROUP && setting.kind != OWNED_ROBOT) ||
        judge_account(judging, &setting, !record.existed)) {
        owner_store(judging->context, &setting);
    }
}

void lead_commands_apply(const struct command_context *context, const struct command_row *row,
                         struct unpacker *body, struct outcome *outcome)
{
    const struct undo *undo = &context->txn->catalog->undo;
    struct judging judging = {context, NULL, undo, undo->changes.size, outcome};

    if (!context->is_delegated || row->kind == COMMAND_SETTINGS_BUNDLE) {
        row->apply(context, body, outcome);
        return;
    }
    judging.command = find_command(row->kind);
    if (judging.command == NULL) {
        (void)outcome_fail(outcome, ERROR_DENIED,
                           "only an administrator of the cluster can make this change (%s)",
                           row->name);
        return;
    }
    row->apply(context, body, outcome);
    if (outcome->error == OK) {
        judge(&judging);
    }
}

bool lead_may_change(const struct command_context *context, const struct ownership *setting,
                     struct outcome *outcome)
{
    struct setting_reach reach;
    struct bytes value;

    PRE(setting->kind != OWNED_NONE && setting->kind != OWNED_PIPELINE);
    if (table_get(context->txn, values[setting->kind].table, setting->name, &value) != OK) {
        return true;
    }
    reach = values[setting->kind].reach_of(context->txn, setting->name, value);
    return setting_deletion_check(context->txn, setting, &reach, outcome) &&
           (setting->kind != OWNED_ROBOT || lead_may_control_robot(context, setting, outcome));
}

bool lead_may_delete(const struct command_context *context, const struct ownership *setting,
                     struct outcome *outcome)
{
    return lead_may_change(context, setting, outcome) &&
           (setting->kind != OWNED_GROUP || lead_may_take_group_out(context, setting, outcome));
}
