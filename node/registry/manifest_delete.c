#include "node/registry/registry.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/http/exchange.h"
#include "node/http/handler/applied_wait.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/job_origin.h"
#include "node/http/handler/propose.h"
#include "node/http/handler/write_rule.h"
#include "node/http/response.h"
#include "node/registry/request.h"
#include "raft/consensus.h"
#include "store/catalog/command.h"
#include "store/catalog/repositories/manifest_commands.h"

#include <stdlib.h>

/* DELETE of a tag, or of a manifest with all its tags. */

struct removal {
    struct exchange *exchange;
    struct reference_name reference;
    struct digest expected; /* If-Match; algorithm 0: none. */
    struct control_propose propose;
};

static void applied_cb(void *data)
{
    struct exchange *exchange = data;

    FAILPOINT("delete.before_answer");
    exchange_answer(exchange, 202, NULL, BYTES_NONE);
    FAILPOINT("delete.after_answer");
    exchange_release(exchange);
}

static void removal_propose(struct removal *removal);

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct removal *removal = request->data;
    struct exchange *exchange = removal->exchange;

    if (error == OK && result->error == OK && manifest_delete_has_more(result)) {
        removal_propose(removal);
        return;
    }
    if (error == OK && result->error == OK) {
        exchange_set_index(exchange, result->index);
        applied_wait_start(exchange_worker(exchange), result->index, applied_cb, exchange);
        return;
    }
    if (error != OK) {
        exchange_fail(exchange, error, request->why);
    } else if (result->error == ERROR_BUSY) {
        exchange_fail_referred(exchange, &removal->reference.digest, result);
    } else {
        exchange_fail_write(exchange, result);
    }
    exchange_release(exchange);
}

static void removal_propose(struct removal *removal)
{
    struct exchange *exchange = removal->exchange;
    struct bytes repository = exchange_parameter(exchange, "name");
    struct command_id id;

    command_id_make(&id);
    buffer_init(&removal->propose.bytes, COMMAND_SIZE_MAX);
    if (removal->reference.is_tag) {
        command_tag_delete(&removal->propose.bytes, &id, exchange_actor(exchange), repository,
                           removal->reference.tag,
                           removal->expected.algorithm != 0 ? &removal->expected : NULL);
    } else {
        command_manifest_delete(&removal->propose.bytes, &id, exchange_actor(exchange), repository,
                                &removal->reference.digest);
    }
    job_origin_add(exchange, &removal->propose.bytes);
    exchange_propose(exchange, &removal->propose, proposed_cb);
}

void manifest_delete_handler(struct exchange *exchange)
{
    struct reference_name reference;
    struct digest expected;
    struct removal *removal;

    if (!reference_read(exchange, &reference) ||
        !write_rule_lets_change(exchange, manifest_delete_handler)) {
        return;
    }
    if (!if_match_read(exchange, &expected)) {
        exchange_fail_as(exchange, 400, "UNSUPPORTED", NULL, "If-Match must be \"<digest>\"");
        return;
    }
    if (!reference.is_tag && expected.algorithm != 0 &&
        !digest_equal(&expected, &reference.digest)) {
        exchange_fail(exchange, ERROR_CONFLICT,
                      &(struct reason){"If-Match does not match the digest in the path"});
        return;
    }
    removal = memory_zero(sizeof *removal);
    exchange_set_data(exchange, removal, free);
    *removal = (struct removal){.exchange = exchange, .reference = reference, .expected = expected};
    removal->propose.data = removal;
    exchange_hold(exchange);
    removal_propose(removal);
}
