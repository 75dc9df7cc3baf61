/* What the clients ask for, as commands. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/plans/plan.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/old_commands.h"
#include "tests/sim/world/client_private.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/host.h"
#include "tests/sim/world/retention.h"
#include "tests/sim/world/stages.h"

#include <stdio.h>

constexpr unsigned COMMAND_MAX = 64 * 1024;
#define MANIFEST_TYPE "application/vnd.oci.image.manifest.v1+json"

void operation_build_put(struct operation *operation, struct catalog_txn *txn,
                         const char *repository)
{
    static const uint64_t holders[] = {1, 2};
    char build[RETENTION_TAG_MAX];
    struct bytes tag = bytes_of_string(operation->kind == OPERATION_BUILD
                                           ? retention_tag(operation->value, build)
                                           : tag_names[operation->tag]);
    struct manifest_put put = {.repository = bytes_of_string(repository),
                               .digest = operation->digest,
                               .size = 100,
                               .media_type = bytes_of_string(MANIFEST_TYPE),
                               .artifact_type = bytes_of_string(""),
                               .annotations = bytes_of_string(""),
                               .tags = &tag,
                               .n_tags = 1,
                               .holders = holders,
                               .n_holders = 2,
                               .as_of_ms = catalog_last_stamp(txn)};

    if (operation->kind == OPERATION_PUT_ABSENT) {
        put.condition = 1;
    } else if (operation->kind == OPERATION_PUT_MATCH) {
        put.condition = 2;
        manifest_digest(operation->expected, &put.expected);
    }
    command_manifest_put(&operation->command, &operation->id, ACTOR, &put);
}

/* Commands that depend on what the host shows. */
static void build_from_view(struct operation *operation, struct host *host)
{
    struct catalog_txn txn;

    catalog_read(host->catalog, &txn);
    if (operation->kind == OPERATION_NAMES) {
        stages_build(operation, &txn);
    } else {
        operation_build_put(operation, &txn,
                            operation->kind == OPERATION_FORBIDDEN ? PROD_REPOSITORY
                                                                   : DEV_REPOSITORY);
    }
    catalog_read_end(&txn);
}

static void build_promote(struct operation *operation)
{
    const struct promotion_case *promotion = &clients_of()->promotions[operation->promotion];
    struct promotion_request_item item = {.source = bytes_of_string(DEV_REPOSITORY),
                                          .tag = bytes_of_string(tag_names[promotion->tag])};
    struct promotion_request request = {.pipeline = bytes_of_string("shop"),
                                        .to = bytes_of_string("prod"),
                                        .reason = bytes_of_string("CHG-1"),
                                        .items = &item,
                                        .n_items = 1};
    struct digest hash;
    char id[32], key[16];

    promotion_id(operation->promotion, id);
    snprintf(key, sizeof key, "key-%u", promotion->key);
    digest_of(DIGEST_SHA256, item.tag, &hash);
    command_promotion_create(&operation->command, &operation->id, ACTOR, bytes_of_string(id),
                             &request, bytes_of_string(key), &hash);
}

/* What is approved is the plan that the host shows. False: it shows none. */
static bool build_approve(struct operation *operation, struct host *host)
{
    struct promotion promotion;
    struct catalog_txn txn;
    enum error error;
    char id[32];

    promotion_id(operation->promotion, id);
    catalog_read(host->catalog, &txn);
    error = promotion_load(&txn, bytes_of_string(id), &promotion);
    catalog_read_end(&txn);
    if (error != OK) {
        return false;
    }
    command_promotion_decide(&operation->command, &operation->id, APPROVER, bytes_of_string(id),
                             true, BYTES_NONE, &promotion.plan_hash);
    promotion_destroy(&promotion);
    return true;
}

static void build_holders(struct operation *operation)
{
    struct digest digest;

    manifest_digest(draw(0, clients_of()->next_value), &digest);
    command_blob_holders(&operation->command, &operation->id, draw(1, 5), &digest, 1, one_in(2), 0);
}

bool operation_build(struct operation *operation, struct host *host)
{
    char id[32];

    if (operation->command.size > 0) {
        return true;
    }
    buffer_init(&operation->command, COMMAND_MAX);
    switch (operation->kind) {
    case OPERATION_PUT:
    case OPERATION_PUT_ABSENT:
    case OPERATION_PUT_MATCH:
    case OPERATION_BUILD:
    case OPERATION_FORBIDDEN:
    case OPERATION_NAMES:
        build_from_view(operation, host);
        return true;
    case OPERATION_DELETE:
        command_tag_delete(&operation->command, &operation->id, ACTOR,
                           bytes_of_string(DEV_REPOSITORY),
                           bytes_of_string(tag_names[operation->tag]), NULL);
        return true;
    case OPERATION_PROMOTE:
        build_promote(operation);
        return true;
    case OPERATION_APPROVE:
        return build_approve(operation, host);
    case OPERATION_COMMIT:
        promotion_id(operation->promotion, id);
        command_promotion_commit(&operation->command, &operation->id, ACTOR, bytes_of_string(id));
        return true;
    case OPERATION_HOLDERS:
        build_holders(operation);
        return true;
    case OPERATION_ADMIN:
        operation->build(operation);
        return true;
    case OPERATION_GET:
        break;
    }
    return false;
}
