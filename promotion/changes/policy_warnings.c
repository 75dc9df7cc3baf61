#include "promotion/changes/policy_warnings.h"

#include "base/error.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/changes/import.h"
#include "promotion/changes/stage_rename.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/receipts/receipt_warnings.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/matching.h"

#include <string.h>

struct warnings {
    json_t *list;
    bool withdraws_receipts;
};

/* Deployments that follow the old channel would get no further release. */
static void warn_of_channel(const struct stage *before, const struct stage *now, json_t *list)
{
    if (before->channel != NULL &&
        (now->channel == NULL || strcmp(now->channel, before->channel) != 0)) {
        json_array_append_new(
            list, json_sprintf("in stage %s, the tag %s will move only if a promotion names it",
                               now->name, before->channel));
    }
}

/* Omitted settings depend on the order of the stages, so a stage can lose protection although its
 * own lines are unchanged. */
static void warn_of_stages(struct catalog_txn *txn, const struct pipeline *pipeline, json_t *list)
{
    const json_t *stages = json_object_get(pipeline->document, "stages");
    struct pipeline *stored;

    if (policy_load(txn, bytes_of_string(pipeline->name), &stored, NULL) != OK) {
        return;
    }
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *now = &pipeline->stages[i];
        const struct stage *before = pipeline_stage(stored, bytes_of_string(now->name));
        const json_t *stated = json_array_get(stages, i);

        if (before != NULL) {
            warn_of_channel(before, now, list);
        }
        if (before == NULL || !before->is_promotion_only ||
            json_object_get(stated, "from") != NULL) {
            continue;
        }
        if (!now->is_promotion_only && json_object_get(stated, "write") == NULL) {
            json_array_append_new(
                list, json_sprintf("stage %s will accept pushes, because it is now the first stage",
                                   now->name));
        } else if (now->is_promotion_only && strcmp(now->from->name, before->from->name) != 0) {
            json_array_append_new(
                list, json_sprintf(
                          "stage %s will take images from %s instead of %s, because it has no from",
                          now->name, now->from->name, before->from->name));
        }
    }
    pipeline_release(stored);
}

/* Once the pipeline is gone, no import goes through these repositories, or removes them. */
static void warn_of_imports(struct catalog_txn *txn, struct bytes pipeline, json_t *list)
{
    struct bytes name, first = BYTES_NONE;
    struct write_rule rule;
    size_t n = 0;

    REPOSITORY_FOR_EACH_MATCH (name, txn, BYTES_LITERAL(IMPORT_STAGING "**")) {
        catalog_write_rule(txn, bytes_slice(name, strlen(IMPORT_STAGING), name.size), &rule);
        if (bytes_equal(rule.pipeline, pipeline) && n++ == 0) {
            first = name;
        }
    }
    if (n > 0) {
        json_array_append_new(
            list, json_sprintf("the temporary copies of an import will stay in " BYTES_FMT
                               "%s: remove them with caisson repository delete",
                               BYTES_ARG(first), n > 1 ? " and other repositories" : ""));
    }
}

static void warn_of_document(struct catalog_txn *txn, struct bytes name, struct bytes document,
                             struct warnings *warnings)
{
    size_t n_before = json_array_size(warnings->list);
    struct pipeline *pipeline = NULL;
    struct reason why;

    /* A bad name or document is refused, and so changes nothing. */
    if (!pipeline_name_is_valid(name) ||
        (document.size > 0 && pipeline_parse(document, name, &pipeline, &why) != OK)) {
        return;
    }
    receipt_warnings_add(txn, name, pipeline, warnings->list);
    warnings->withdraws_receipts |= json_array_size(warnings->list) > n_before;
    if (pipeline != NULL) {
        stage_rename_warn(txn, pipeline, warnings->list);
        warn_of_stages(txn, pipeline, warnings->list);
    } else {
        warn_of_imports(txn, name, warnings->list);
    }
    pipeline_release(pipeline);
}

static void warn_of_deletion(struct catalog_txn *txn, struct bytes name, struct warnings *warnings)
{
    struct pipeline *pipeline;

    if (pipeline_name_is_valid(name) && policy_load(txn, name, &pipeline, NULL) == OK) {
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            if (pipeline->stages[i].is_promotion_only) {
                json_array_append_new(warnings->list,
                                      json_sprintf("no gate will protect " BYTES_FMT
                                                   ", and no images will be kept for rollbacks",
                                                   BYTES_ARG(pipeline->stages[i].repos.text)));
            }
        }
        pipeline_release(pipeline);
    }
    warn_of_document(txn, name, BYTES_NONE, warnings);
}

static void warn_of_command(struct catalog_txn *txn, struct bytes command,
                            struct warnings *warnings)
{
    enum command_kind kind;
    struct bytes body, name;
    struct unpacker in;

    if (command_body_read(command, &kind, &body) != OK) {
        return;
    }
    unpack_start(&in, body);
    if (kind == COMMAND_PIPELINE_DELETE) {
        warn_of_deletion(txn, unpack_string(&in, PIPELINE_NAME_MAX), warnings);
    } else if (kind == COMMAND_PIPELINE_PUT) {
        unpack_array_of(&in, 3);
        name = unpack_string(&in, PIPELINE_NAME_MAX);
        warn_of_document(txn, name, unpack_string(&in, PIPELINE_SIZE_MAX), warnings);
    } else if (kind == COMMAND_SETTINGS_BUNDLE) {
        (void)unpack_array(&in);
        unpack_skip(&in);
        for (size_t n = unpack_array(&in); n > 0; n--) {
            warn_of_command(txn, unpack_bin(&in, body.size), warnings);
        }
    }
}

static json_t *unless_empty(json_t *list)
{
    if (json_array_size(list) > 0) {
        return list;
    }
    json_decref(list);
    return NULL;
}

json_t *policy_warnings_of_document(struct catalog_txn *txn, struct bytes name,
                                    struct bytes document)
{
    struct warnings warnings = {.list = json_array()};

    warn_of_document(txn, name, document, &warnings);
    return unless_empty(warnings.list);
}

json_t *policy_warnings_of_command(struct catalog_txn *txn, struct bytes command,
                                   bool *withdraws_receipts)
{
    struct warnings warnings = {.list = json_array()};

    warn_of_command(txn, command, &warnings);
    *withdraws_receipts = warnings.withdraws_receipts;
    return unless_empty(warnings.list);
}
