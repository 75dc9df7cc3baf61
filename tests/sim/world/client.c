#include "tests/sim/world/client.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "tests/sim/world/client_private.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/retention.h"
#include "tests/sim/world/stages.h"
#include "tests/sim/world/world.h"

#include <stdio.h>
#include <string.h>

const char *const tag_names[TAGS] = {"latest", "1.0", "edge"};

static void client_go_on(void *data, uint64_t word);

struct clients *clients_of(void)
{
    return &world_current()->clients;
}

void clients_reset(struct clients *clients, unsigned n)
{
    struct operation *operations = clients->operations;

    if (operations == NULL) {
        operations = memory_zero(OPERATIONS_MAX * sizeof *operations);
    }
    for (size_t i = 0; i < clients->n; i++) {
        buffer_release(&operations[i].command);
    }
    memset(clients, 0, sizeof *clients);
    clients->operations = operations;
    clients->n_clients = n;
    clients->grace_ms = draw(GRACE_MIN_MS, 3 * GRACE_MIN_MS);
}

void manifest_digest(uint64_t value, struct digest *out)
{
    char text[32];

    snprintf(text, sizeof text, "manifest %llu", (unsigned long long)value);
    digest_of(DIGEST_SHA256, bytes_of_string(text), out);
}

void promotion_id(unsigned number, char out[32])
{
    snprintf(out, 32, "01J%023u", number);
}

/* --- an operation's end ---------------------------------------------------------------------- */

static void note_promotion(const struct operation *operation)
{
    struct promotion_case *promotion = &clients_of()->promotions[operation->promotion];
    bool is_done = operation->outcome == OUTCOME_DONE && operation->error == OK;

    if (operation->kind == OPERATION_PROMOTE) {
        promotion->is_created |= is_done;
    } else if (operation->kind == OPERATION_APPROVE) {
        promotion->is_approved |= is_done;
    } else if (operation->kind == OPERATION_COMMIT) {
        promotion->is_committed |= is_done;
    }
}

void operation_end(struct operation *operation, enum outcome_kind outcome, enum error error)
{
    struct clients *clients = clients_of();
    uint64_t think_us = one_in(4) ? draw(1000, 800000) : draw(500, 120000);

    if (operation->outcome != OUTCOME_OPEN) {
        return;
    }
    operation->outcome = outcome;
    operation->error = error;
    operation->return_us = outcome == OUTCOME_DONE ? engine_now() : UINT64_MAX;
    operation->ticket++;
    clients->open[operation->client] = 0;
    clients->n_done += outcome == OUTCOME_DONE;
    engine_trace_add(operation->value ^ ((uint64_t)error << 32) ^ engine_now());
    trace_line("client %u: operation %zu (%d on %u, value %llu) ends: %s, seen %llu",
               operation->client, (size_t)(operation - clients->operations), (int)operation->kind,
               operation->tag, (unsigned long long)operation->value,
               outcome == OUTCOME_DONE ? error_name(error) : "unknown",
               (unsigned long long)operation->seen);
    if (operation->kind == OPERATION_FORBIDDEN && outcome == OUTCOME_DONE &&
        error != ERROR_PROMOTION_ONLY) {
        violation("a push into a promotion-only repository gave %s", error_name(error));
    }
    note_promotion(operation);
    engine_at(engine_now() + think_us, client_go_on, clients, operation->client);
}

/* --- what to do next ------------------------------------------------------------------------- */

struct operation *operation_begin(unsigned client, enum operation_kind kind)
{
    struct clients *clients = clients_of();
    struct operation *operation = &clients->operations[clients->n];

    CHECK(clients->n < OPERATIONS_MAX && clients->open[client] == 0);
    *operation = (struct operation){.kind = kind, .client = client, .call_us = engine_now()};
    command_id_make(&operation->id);
    clients->open[client] = ++clients->n;
    return operation;
}

static void give_value(struct operation *operation)
{
    operation->value = ++clients_of()->next_value;
    manifest_digest(operation->value, &operation->digest);
}

static enum operation_kind draw_kind(void)
{
    static const enum operation_kind kinds[] = {
        OPERATION_PUT,        OPERATION_PUT,       OPERATION_PUT,     OPERATION_PUT,
        OPERATION_PUT_ABSENT, OPERATION_PUT_MATCH, OPERATION_DELETE,  OPERATION_GET,
        OPERATION_GET,        OPERATION_GET,       OPERATION_GET,     OPERATION_GET,
        OPERATION_GET,        OPERATION_FORBIDDEN, OPERATION_PROMOTE, OPERATION_APPROVE,
        OPERATION_COMMIT,     OPERATION_COMMIT,    OPERATION_HOLDERS};

    return kinds[draw(0, sizeof kinds / sizeof *kinds - 1)];
}

/* A new promotion, or one more try of a key that was used: two keys for three promotions. */
static void begin_promotion(struct operation *operation)
{
    struct clients *clients = clients_of();

    if (operation->kind == OPERATION_PROMOTE && clients->n_promotions < PROMOTIONS_MAX) {
        struct promotion_case *promotion = &clients->promotions[clients->n_promotions];

        promotion->tag = operation->tag;
        promotion->key = clients->n_promotions;
        if (clients->n_promotions > 0 && one_in(3)) {
            const struct promotion_case *other =
                &clients->promotions[draw(0, clients->n_promotions - 1)];

            promotion->tag = other->tag;
            promotion->key = other->key;
        }
        operation->promotion = clients->n_promotions++;
    } else {
        operation->promotion = (unsigned)draw(0, clients->n_promotions - 1);
    }
}

static void begin_operation(unsigned client)
{
    struct clients *clients = clients_of();
    enum operation_kind kind = draw_kind();
    struct operation *operation;
    unsigned tag = (unsigned)draw(0, TAGS - 1);

    if (clients->n_promotions == 0 && (kind == OPERATION_APPROVE || kind == OPERATION_COMMIT)) {
        kind = OPERATION_PROMOTE;
    }
    if (kind == OPERATION_PUT_MATCH && clients->last_seen[tag] == 0) {
        kind = OPERATION_GET;
    }
    if (retention_is_there() && one_in(4)) {
        kind = OPERATION_BUILD;
    }
    if (stages_are_contested() && one_in(2)) {
        kind = OPERATION_NAMES;
    }
    operation = operation_begin(client, kind);
    operation->tag = tag;
    if (kind <= OPERATION_PUT_MATCH || kind == OPERATION_FORBIDDEN || kind == OPERATION_BUILD ||
        kind == OPERATION_NAMES) {
        give_value(operation);
        operation->expected = clients->last_seen[tag];
    } else if (kind >= OPERATION_PROMOTE && kind <= OPERATION_COMMIT) {
        begin_promotion(operation);
    }
    operation_send(operation);
}

static void client_go_on(void *data, uint64_t client)
{
    struct clients *clients = data;

    if (client == ADMIN) {
        if (!clients->is_set_up) {
            clients_set_up_next();
        }
    } else if (!clients->is_over && clients->open[client] == 0 &&
               clients->n + 16 < OPERATIONS_MAX) {
        begin_operation((unsigned)client);
    }
}

void clients_start(void)
{
    struct clients *clients = clients_of();

    for (unsigned i = 0; i < clients->n_clients; i++) {
        engine_at(engine_now() + draw(0, 200000), client_go_on, clients, i);
    }
}

void probe_start(void)
{
    struct operation *operation = operation_begin(0, OPERATION_PUT);

    operation->tag = 0;
    give_value(operation);
    operation_send(operation);
}

bool probe_is_done(void)
{
    return clients_of()->open[0] == 0;
}
