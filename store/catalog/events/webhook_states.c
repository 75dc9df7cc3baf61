/*   TABLE_WEBHOOK_STATES: name -> [generation, position, dropped, error, failing_since_ms,
 *                                  [[number, time_ms, why], ...]] */

#include "store/catalog/events/webhook_states.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/text/letters.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <string.h>

constexpr unsigned TEXT_ROOM = WEBHOOK_ERROR_MAX + 64u; /* For a packed text with its numbers. */
constexpr unsigned RECORD_MAX = (WEBHOOK_SKIPPED_MAX + 1) * TEXT_ROOM;
constexpr size_t ENVELOPE_MAX = 1024; /* The bytes of a command around its body. */

static_assert(ENVELOPE_MAX + (size_t)WEBHOOKS_MAX * (WEBHOOK_NAME_MAX + 8 + 2 * TEXT_ROOM) <=
                  WEBHOOK_PROGRESS_SIZE,
              "the progress of all webhooks fits in one command, with one skipped event each");

/* --- records ---------------------------------------------------------------------------------- */

/* A text that is too long is cut between two characters. */
static void sentence_pack(struct buffer *out, struct bytes text)
{
    pack_string(out, letters_start(text, WEBHOOK_ERROR_MAX));
}

static void state_pack(struct buffer *out, const struct webhook_state *state)
{
    PRE(state->n_skipped <= WEBHOOK_SKIPPED_MAX);
    pack_array(out, 6);
    pack_uint(out, state->generation);
    pack_uint(out, state->position);
    pack_uint(out, state->dropped);
    sentence_pack(out, state->error);
    pack_uint(out, state->failing_since_ms);
    pack_array(out, state->n_skipped);
    for (size_t i = 0; i < state->n_skipped; i++) {
        pack_array(out, 3);
        pack_uint(out, state->skipped[i].number);
        pack_uint(out, state->skipped[i].time_ms);
        sentence_pack(out, state->skipped[i].why);
    }
}

static void add_skipped(struct webhook_state *state, const struct webhook_skip *skip)
{
    if (state->n_skipped == WEBHOOK_SKIPPED_MAX) {
        memmove(state->skipped, state->skipped + 1, --state->n_skipped * sizeof *skip);
    }
    state->skipped[state->n_skipped++] = *skip;
}

static void state_unpack(struct unpacker *in, struct webhook_state *out)
{
    unpack_array_of(in, 6);
    out->generation = unpack_uint(in);
    out->position = unpack_uint(in);
    out->dropped = unpack_uint(in);
    out->error = unpack_string(in, WEBHOOK_ERROR_MAX);
    out->failing_since_ms = unpack_uint(in);
    out->n_skipped = 0;
    for (size_t n = unpack_array(in); n > 0; n--) {
        struct webhook_skip skip;

        unpack_array_of(in, 3);
        skip.number = unpack_uint(in);
        skip.time_ms = unpack_uint(in);
        skip.why = unpack_string(in, WEBHOOK_ERROR_MAX);
        add_skipped(out, &skip);
    }
}

void webhook_state_unpack(struct bytes value, struct webhook_state *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    state_unpack(&in, out);
    record_check(&in, TABLE_WEBHOOK_STATES);
}

static bool state_find(struct catalog_txn *txn, struct bytes name, struct webhook_state *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > WEBHOOK_NAME_MAX ||
        table_get(txn, TABLE_WEBHOOK_STATES, name, &value) != OK) {
        return false;
    }
    webhook_state_unpack(value, out);
    return true;
}

void catalog_webhook_state(struct catalog_txn *txn, struct bytes name, struct webhook_state *out)
{
    CHECK(state_find(txn, name, out));
}

static void state_store(struct catalog_txn *txn, struct bytes name,
                        const struct webhook_state *state)
{
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    state_pack(&value, state);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_WEBHOOK_STATES, name, buffer_view(&value));
    buffer_release(&value);
}

void webhook_state_begin(const struct command_context *context, struct bytes name)
{
    state_store(context->txn, name,
                &(struct webhook_state){.generation = context->index,
                                        .position = event_log_last(context->txn)});
}

bool webhook_state_exists(struct catalog_txn *txn, struct bytes name, struct outcome *outcome)
{
    struct webhook_state state;

    if (!state_find(txn, name, &state)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no webhook " BYTES_FMT,
                           BYTES_ARG(bytes_slice(name, 0, WEBHOOK_NAME_MAX)));
    }
    return outcome->error == OK;
}

/* --- webhook.progress: [[name, state], ...] --------------------------------------------------- */

/* An upper bound, in bytes. */
static size_t progress_size(const struct webhook_progress *progress)
{
    return WEBHOOK_NAME_MAX + 8 + (progress->state.n_skipped + 1) * TEXT_ROOM;
}

static size_t count_fitting(const struct webhook_progress *progress, size_t n)
{
    size_t size = ENVELOPE_MAX;

    for (size_t i = 0; i < n; i++) {
        size += progress_size(&progress[i]);
        if (size > WEBHOOK_PROGRESS_SIZE) {
            return i;
        }
    }
    return n;
}

void command_webhook_progress(struct buffer *out, const struct command_id *id,
                              const struct webhook_progress *progress, size_t n)
{
    n = count_fitting(progress, n);
    command_begin(out, COMMAND_WEBHOOK_PROGRESS, id, BYTES_LITERAL("cluster"));
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(out, 2);
        pack_string(out, progress[i].name);
        state_pack(out, &progress[i].state);
    }
}

static void advance(struct catalog_txn *txn, struct bytes name, const struct webhook_state *new)
{
    struct webhook_state state;

    if (!state_find(txn, name, &state) || new->generation != state.generation ||
        new->position < state.position || new->position > event_log_last(txn)) {
        return;
    }
    for (size_t i = 0; i < new->n_skipped; i++) {
        if (new->skipped[i].number > state.position) {
            add_skipped(&state, &new->skipped[i]);
        }
    }
    state.position = new->position;
    state.dropped = new->dropped;
    state.error = new->error;
    state.failing_since_ms = new->failing_since_ms;
    state_store(txn, name, &state);
}

void apply_webhook_progress(const struct command_context *context, struct unpacker *body,
                            struct outcome *outcome)
{
    for (size_t n = unpack_array(body); n > 0 && unpack_status(body) == OK; n--) {
        struct webhook_progress progress;

        unpack_array_of(body, 2);
        progress.name = unpack_string(body, WEBHOOK_NAME_MAX);
        state_unpack(body, &progress.state);
        if (unpack_status(body) == OK) {
            advance(context->txn, progress.name, &progress.state);
        }
    }
    (void)body_check(body, outcome);
}

/* --- webhook.resend: [name, after] ------------------------------------------------------------ */

void command_webhook_resend(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes name, uint64_t after)
{
    command_begin(out, COMMAND_WEBHOOK_RESEND, id, actor);
    pack_array(out, 2);
    pack_string(out, name);
    pack_uint(out, after);
}

static void resend(const struct command_context *context, struct bytes name, uint64_t after)
{
    struct webhook_state state;

    catalog_webhook_state(context->txn, name, &state);
    /* Those that were skipped get another chance. */
    while (state.n_skipped > 0 && state.skipped[state.n_skipped - 1].number > after) {
        state.n_skipped--;
    }
    state.generation = state.generation < context->index ? context->index : state.generation + 1;
    state.position = after;
    state.error = BYTES_NONE;
    state.failing_since_ms = 0;
    state_store(context->txn, name, &state);
}

void apply_webhook_resend(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    uint64_t after, last = event_log_last(context->txn), gone = event_log_dropped(context->txn);
    struct bytes name;

    unpack_array_of(body, 2);
    name = unpack_string(body, SIZE_MAX);
    after = unpack_uint(body);
    if (!body_check(body, outcome) || !webhook_state_exists(context->txn, name, outcome)) {
        return;
    }
    if (after > last) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "there is no event %" PRIu64 " yet: the newest is %" PRIu64, after,
                           last);
    } else if (after < gone) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "the events up to %" PRIu64
                           " are no longer in the event log: specify that event or a later one",
                           gone);
    } else {
        resend(context, name, after);
    }
}
