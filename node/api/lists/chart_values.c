#include "node/api/lists/chart_values.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/api/image_digest.h"
#include "node/api/lists/chart_files.h"
#include "node/api/operation.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/pull_rule.h"

/* In bytes. The values of the largest public charts have a few hundred kB. */
constexpr size_t VALUES_MAX = 1024 * 1024;
constexpr size_t ANSWER_MAX = 6 * VALUES_MAX +
                              64; /* A control character takes six bytes in JSON. */

static bool is_needed(struct background_read *read)
{
    return !exchange_is_abandoned(((struct api_call *)read->data)->exchange);
}

static void unpack_values(struct background_read *read, struct buffer *content)
{
    struct api_call *call = read->data;
    struct chart_values *state = call->state;
    struct buffer text;

    buffer_init(&text, VALUES_MAX + 1); /* The last byte shows that there is more. */
    state->error = chart_values_read(buffer_view(content), VALUES_MAX + 1, &text, &state->why);
    if (state->error == ERROR_NOT_FOUND) {
        reason_set(&state->why, "the chart has no values.yaml");
    } else if (state->error == OK) {
        call->content_type = "application/json";
        buffer_init(&call->content, ANSWER_MAX);
        buffer_print(&call->content,
                     "{\"is_cut\":%s,\"text\":", text.size > VALUES_MAX ? "true" : "false");
        json_escape(&call->content, bytes_slice(buffer_view(&text), 0, VALUES_MAX));
        buffer_append_byte(&call->content, '}');
    }
    buffer_release(&text);
}

static void unpacked_cb(struct background_read *read, enum error error)
{
    struct api_call *call = read->data;
    struct chart_values *state = call->state;

    if (error == ERROR_BUSY) {
        exchange_fail_busy(call->exchange);
    }
    if (error != OK) {
        state->error =
            fail(&state->why, ERROR_UNAVAILABLE, "the chart cannot be loaded now: try again");
    }
    state->is_read = true;
    api_resume_view(call);
}

static void read_archive(struct api_call *call)
{
    struct chart_values *state = call->state;

    state->read = (struct background_read){.data = call,
                                           .client = exchange_background_client(call->exchange),
                                           .growth = 2,
                                           .is_needed = is_needed,
                                           .run = unpack_values,
                                           .done = unpacked_cb};
    background_read_start(call->worker, &state->read, &state->archive, CHART_ARCHIVE_MAX);
}

enum error chart_values_get(struct api_call *call)
{
    struct chart_values *state = call->state;
    struct pullable chart, archive;
    struct digest digest;
    enum error error;

    if (state->is_read) {
        return state->error == OK ? OK : fail(call->why, state->error, "%s", state->why.text);
    }
    error = image_digest_find(call->txn, call->name, exchange_parameter(call->exchange, "digest"),
                              &digest);
    if (error == OK) {
        error = pullable_find(call->worker, call->txn, call->name, PULLABLE_MANIFEST, &digest,
                              &chart, call->why);
    }
    if (error != OK) {
        return error;
    }
    error = chart_archive_find(call->worker, call->txn, call->name, &chart.manifest, &archive,
                               call->why);
    if (error == OK) {
        state->archive = archive.digest;
        call->wait = read_archive;
    }
    return error == ERROR_NOT_FOUND ? fail(call->why, error, "this is not a Helm chart") : error;
}
