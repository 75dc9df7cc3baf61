#include "tests/sim/world/stages.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/policy_delete.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/repositories/removal.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/virtuals.h"
#include "tests/sim/world/client_private.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/world.h"

#include <stdio.h>

#define PIPELINE bytes_of_string("moving")
constexpr unsigned CARRIED_SIZE = 1024;

static const struct contested {
    const char *first, *repository;
} names[] = {{"na", "na/web"}, {"nb", "nb/web"}, {"nc", "nc/web"}, {"prod", PROD_REPOSITORY}};
#define NAMES_N (sizeof names / sizeof *names)

bool stages_are_contested(void)
{
    return world_current()->seed % 13 == 3;
}

/* --- changes ---------------------------------------------------------------------------------- */

static void build_pipeline(struct buffer *out, const struct command_id *id)
{
    static const char *const patterns[] = {"na/*", "nb/w*", "nc/*", "n*/web", "elsewhere/*"};
    const char *pattern = patterns[draw(0, sizeof patterns / sizeof *patterns - 1)];
    char document[400];

    snprintf(document, sizeof document,
             "{%s\"stages\":[{\"name\":\"in\",\"repos\":\"in/*\",\"write\":\"open\"},"
             "{\"name\":\"out\",\"repos\":\"%s\",\"write\":\"promotion-only\",\"from\":\"in\"}]}",
             one_in(3) ? "\"changes\":{\"users\":[\"alice\"],\"min\":1}," : "", pattern);
    command_pipeline_put(out, id, ACTOR, PIPELINE, bytes_of_string(document), &(struct digest){});
}

/* A change that bundles can carry, too. */
static void build_setting(struct buffer *out, const struct command_id *id)
{
    struct bytes name = bytes_of_string(names[draw(0, NAMES_N - 1)].first);
    const struct virtual_record virtual = {
        .name = name, .n_members = 1, .members = {{.name = bytes_of_string("apps")}}};

    switch (draw(0, 5)) {
    case 0:
        command_virtual_put(out, id, ACTOR, &virtual);
        break;
    case 1:
        command_virtual_delete(out, id, ACTOR, name);
        break;
    case 2:
        command_remote_put(out, id, ACTOR, name,
                           bytes_of_string("{\"upstream\":\"https://registry.test\"}"));
        break;
    case 3:
        command_remote_delete(out, id, ACTOR, name);
        break;
    default:
        build_pipeline(out, id);
        break;
    }
}

static void build_bundle(struct operation *operation, struct catalog_txn *txn)
{
    struct buffer commands[2];
    struct bytes views[2];

    for (size_t i = 0; i < 2; i++) {
        buffer_init(&commands[i], CARRIED_SIZE);
        build_setting(&commands[i], &operation->id);
        CHECK(buffer_status(&commands[i]) == OK);
        views[i] = buffer_view(&commands[i]);
    }
    command_bundle(&operation->command, &operation->id, ACTOR, catalog_settings_index(txn), views,
                   2);
    buffer_release(&commands[0]);
    buffer_release(&commands[1]);
}

/* The next step in the life of an alias: a push to the name, its renaming (or its deletion), its
 * end. */
static void build_alias(struct operation *operation, struct catalog_txn *txn)
{
    const char *repository = names[draw(0, NAMES_N - 1)].repository;
    struct bytes name = bytes_of_string(repository);
    struct alias alias;
    char to[32];

    if (catalog_alias(txn, name, &alias) == OK) {
        command_alias_delete(&operation->command, &operation->id, ACTOR, name);
    } else if (catalog_repository_exists(txn, name) == OK && one_in(4)) {
        command_repository_delete(&operation->command, &operation->id, ACTOR, name,
                                  &(struct digest){});
    } else if (catalog_repository_exists(txn, name) == OK) {
        snprintf(to, sizeof to, "away/%llu", (unsigned long long)operation->value);
        command_repository_rename(&operation->command, &operation->id, ACTOR, name,
                                  bytes_of_string(to), draw(1000, 20000), NULL);
    } else {
        operation_build_put(operation, txn, repository);
    }
}

void stages_build(struct operation *operation, struct catalog_txn *txn)
{
    struct policy_change change;

    if (policy_change_find(txn, PIPELINE, catalog_last_stamp(txn), &change) == OK && one_in(3)) {
        command_pipeline_decide(&operation->command, &operation->id, APPROVER, PIPELINE,
                                &change.revision, true);
    } else if (one_in(3)) {
        build_alias(operation, txn);
    } else if (one_in(12)) {
        command_pipeline_delete(&operation->command, &operation->id, ACTOR, PIPELINE);
    } else if (one_in(4)) {
        build_bundle(operation, txn);
    } else {
        build_setting(&operation->command, &operation->id);
    }
}

/* --- the invariant ---------------------------------------------------------------------------- */

/* Reads the records themselves, because the product's lookups hide an overlap. NULL: nothing. */
static const char *what_answers(struct catalog_txn *txn, const struct contested *name)
{
    struct bytes first = bytes_of_string(name->first), whole = bytes_of_string(name->repository);
    struct virtual_record virtual;
    struct remote_record remote;
    struct alias alias = {.until_ms = 0};
    struct bytes value;

    if (table_get(txn, TABLE_ALIASES, whole, &value) == OK) {
        alias_unpack(whole, value, &alias);
    }
    if (alias.until_ms > catalog_last_stamp(txn)) {
        return "an alias";
    }
    if (catalog_remote(txn, first, &remote) == OK && !remote.is_ending) {
        return "a remote";
    }
    return catalog_virtual(txn, first, &virtual) == OK ? "a virtual repository" : NULL;
}

static void check_stage(struct catalog_txn *txn, const struct stage *stage)
{
    for (size_t i = 0; i < NAMES_N; i++) {
        const char *other = what_answers(txn, &names[i]);
        struct bytes capture;

        if (other != NULL && repository_pattern_match(
                                 &stage->repos, bytes_of_string(names[i].repository), &capture)) {
            violation("%s answers for %s, which is of the promotion-only stage %s", other,
                      names[i].repository, stage->name);
        }
    }
}

void stages_check(struct catalog_txn *txn)
{
    struct policy_record policy;
    struct pipeline *pipeline;
    struct reason why;

    if (!stages_are_contested()) {
        return;
    }
    POLICY_FOR_EACH (policy, txn) {
        CHECK(policy_load(txn, policy.name, &pipeline, &why) == OK);
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            if (pipeline->stages[i].is_promotion_only) {
                check_stage(txn, &pipeline->stages[i]);
            }
        }
        pipeline_release(pipeline);
    }
}
