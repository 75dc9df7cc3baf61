#include "tests/sim/world/pushes.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/sim/world/bucket.h"
#include "tests/sim/world/carry.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/world.h"

constexpr unsigned ANSWER_US = 3500000;
constexpr unsigned PROPOSE_MS = 3000;
constexpr unsigned COMMAND_MAX = 16 * 1024;
#define ACTOR         bytes_of_string("ci")
#define MANIFEST_TYPE "application/vnd.oci.image.manifest.v1+json"

/* A pusher's step at a host, in its loop. */
struct request {
    struct pusher *pusher;
    uint64_t ticket;
    enum push_step step;
    unsigned manifest;
    struct host *host;
    struct copying copying;
    struct proposal proposal;
    struct read_index read;
    unsigned slot;   /* The layer's placement slot. */
    bool is_renewal; /* PUSH_ASK: it is there, once its grace period is renewed. */
};

static struct pushes *pushes_of(void)
{
    return &world_current()->pushes;
}

static unsigned layer_of(unsigned manifest)
{
    return manifest % LAYERS;
}

static bool is_small(unsigned content)
{
    return files_go_in_log() && (content >= LAYERS || !bucket_is_there());
}

/* Only a command that carries the bytes needs their true size. */
static uint64_t size_of(unsigned content)
{
    char text[CONTENT_TEXT_MAX];

    if (is_small(content)) {
        return content_bytes(content, text).size;
    }
    return content < LAYERS && bucket_is_there() ? 100000u : 1000u;
}

/* Whatever the catalog has of it, as at a host that lags. So both ways meet in the same content. */
static bool goes_in_log(unsigned content)
{
    return is_small(content) && !one_in(4);
}

static void begin(struct pusher *pusher, enum push_step step);

/* The host could not do it now; nothing is said about the content. */
static bool says_nothing(enum error error)
{
    return error == ERROR_UNAVAILABLE || error == ERROR_CANCELED || error == ERROR_FULL ||
           error == ERROR_BUSY;
}

/* --- answers ---------------------------------------------------------------------------------- */

static void rest_over(void *data, uint64_t word)
{
    struct pushes *pushes = pushes_of();
    struct pusher *pusher = data;

    (void)word;
    if (!pusher->is_busy && !pushes->is_over) {
        pusher->manifest = (unsigned)draw(0, MANIFESTS - 1);
        begin(pusher, one_in(3) ? PUSH_DELETE : PUSH_ASK);
    }
}

static void rest(struct pusher *pusher)
{
    pusher->is_busy = false;
    engine_at(engine_now() + draw(1000, one_in(4) ? 3000000 : 200000), rest_over, pusher, 0);
}

static void manifest_answered(struct pusher *pusher, enum error error)
{
    struct pushes *pushes = pushes_of();
    struct pushed *pushed = &pushes->manifests[pusher->manifest];

    if (error == OK) {
        pushed->put_us = pusher->asked_us;
        pushes->n_done++;
        rest(pusher);
    } else if (says_nothing(error)) {
        begin(pusher, PUSH_MANIFEST);
    } else {
        if (engine_now() < pusher->promised_us + pushes->grace_ms * 1000) {
            violation("I-15: a manifest was refused (%s) %llu ms after a client was told that its "
                      "layer is there",
                      error_name(error),
                      (unsigned long long)(engine_now() - pusher->promised_us) / 1000);
        }
        begin(pusher, PUSH_ASK);
    }
}

static void answered(struct pusher *pusher, enum error error)
{
    struct pushed *pushed = &pushes_of()->manifests[pusher->manifest];

    pusher->ticket++; /* No other answer counts. */
    engine_trace_add(((uint64_t)pusher->number << 40) ^ ((uint64_t)error << 32) ^ engine_now());
    trace_line("pusher %u: step %d of manifest %u (layer %u): %s", pusher->number,
               (int)pusher->step, pusher->manifest, layer_of(pusher->manifest), error_name(error));
    switch (pusher->step) {
    case PUSH_ASK:
    case PUSH_LAYER:
        pusher->promised_us = pusher->asked_us;
        begin(pusher, error == OK                   ? PUSH_MANIFEST
                      : error == ERROR_BLOB_UNKNOWN ? PUSH_LAYER
                                                    : pusher->step);
        break;
    case PUSH_MANIFEST:
        manifest_answered(pusher, error);
        break;
    case PUSH_DELETE:
        if (pushed->deleted_us != UINT64_MAX) {
            pushed->deleted_us = says_nothing(error) ? UINT64_MAX : engine_now();
        }
        rest(pusher);
        break;
    }
}

struct word {
    struct pusher *pusher;
    uint64_t ticket;
    enum error error;
};

static void take_word(void *data, uint64_t unused)
{
    const struct word *word = data;

    (void)unused;
    if (word->pusher->ticket == word->ticket) {
        answered(word->pusher, word->error);
    }
}

static void say(const struct request *request, enum error error)
{
    struct word *word = seed_alloc(sizeof *word);

    *word = (struct word){request->pusher, request->ticket, error};
    engine_at(engine_now() + draw(50, 1500), take_word, word, 0);
}

static void no_answer(void *data, uint64_t ticket)
{
    struct pusher *pusher = data;

    if (pusher->ticket == ticket) {
        answered(pusher, ERROR_UNAVAILABLE);
    }
}

/* --- at a host -------------------------------------------------------------------------------- */

static void proposed(struct proposal *proposal, enum error status, uint64_t index,
                     struct bytes bytes)
{
    const struct request *request = container_of(proposal, struct request, proposal);
    struct command_result result;

    (void)index;
    if (status == OK) {
        CHECK(command_result_read(bytes, &result) == OK);
        status = result.error;
    }
    if (status == OK && request->is_renewal && grace_renew_missed(result.body)) {
        status = ERROR_BLOB_UNKNOWN;
    }
    say(request, status);
}

static void propose(struct request *request, struct buffer *command)
{
    CHECK(buffer_status(command) == OK);
    consensus_propose(request->host->consensus, &request->proposal, buffer_view(command),
                      PROPOSE_MS, proposed);
    buffer_release(command);
}

static void layer_copied(struct copying *copying)
{
    struct request *request = copying->data;
    struct buffer command;
    struct command_id id;
    struct digest digest;

    buffer_init(&command, COMMAND_MAX);
    command_id_make(&id);
    content_digest(copying->content, &digest);
    command_blob_commit(&command, &id, ACTOR, bytes_of_string(REPOSITORY), &digest,
                        size_of(copying->content), request->slot, copying->holders,
                        copying->n_holders, copying->as_of_ms);
    propose(request, &command);
}

static void propose_layer_with_bytes(struct request *request)
{
    unsigned content = layer_of(request->manifest);
    char text[CONTENT_TEXT_MAX];
    struct buffer command;
    struct command_id id;
    struct digest digest;

    buffer_init(&command, COMMAND_MAX);
    command_id_make(&id);
    content_digest(content, &digest);
    command_blob_commit_content(&command, &id, ACTOR, bytes_of_string(REPOSITORY), &digest,
                                request->slot, content_bytes(content, text));
    propose(request, &command);
}

/* With its bytes, or without them after its copies. */
static void propose_manifest(struct request *request, struct bytes bytes)
{
    const struct copying *copying = &request->copying;
    unsigned content = LAYERS + request->manifest;
    struct reference layer = {.kind = REFERENCE_LAYER,
                              .size = size_of(layer_of(request->manifest))};
    struct manifest_put put = {.repository = bytes_of_string(REPOSITORY),
                               .size = size_of(content),
                               .media_type = bytes_of_string(MANIFEST_TYPE),
                               .artifact_type = bytes_of_string(""),
                               .annotations = bytes_of_string(""),
                               .references = &layer,
                               .n_references = 1,
                               .holders = copying->holders,
                               .n_holders = copying->n_holders,
                               .as_of_ms = copying->as_of_ms,
                               .content = bytes};
    struct buffer command;
    struct command_id id;

    buffer_init(&command, COMMAND_MAX);
    command_id_make(&id);
    content_digest(content, &put.digest);
    content_digest(layer_of(request->manifest), &layer.digest);
    command_manifest_put(&command, &id, ACTOR, &put);
    propose(request, &command);
}

static void manifest_copied(struct copying *copying)
{
    propose_manifest(copying->data, BYTES_NONE);
}

static void delete_manifest(struct request *request)
{
    struct buffer command;
    struct command_id id;
    struct digest digest;

    buffer_init(&command, COMMAND_MAX);
    command_id_make(&id);
    content_digest(LAYERS + request->manifest, &digest);
    command_manifest_delete(&command, &id, ACTOR, bytes_of_string(REPOSITORY), &digest);
    propose(request, &command);
}

/* The answer to HEAD: yes counts as a promise, so the grace period is renewed before it. */
static void ask_layer(struct request *request, bool is_fresh);

static void fresh_enough(struct read_index *read, enum error status, uint64_t index)
{
    struct request *request = container_of(read, struct request, read);

    (void)index;
    if (status == OK) {
        ask_layer(request, true);
    } else {
        say(request, status);
    }
}

static void ask_layer(struct request *request, bool is_fresh)
{
    struct host *host = request->host;
    struct bytes repository = bytes_of_string(REPOSITORY);
    struct content_name layer = {.repository = repository};
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;
    bool is_there, is_short;
    uint64_t now_ms;

    content_digest(layer_of(request->manifest), &layer.digest);
    catalog_read(host->catalog, &txn);
    now_ms = files_agreed_time(host, &txn);
    is_there = catalog_link(&txn, repository, &layer.digest) == OK;
    is_short = catalog_grace_is_short(&txn, repository, &layer.digest, now_ms);
    catalog_read_end(&txn);
    if (!is_there && !is_fresh) {
        consensus_read_index(host->consensus, &request->read, PROPOSE_MS, fresh_enough);
    } else if (!is_there) {
        say(request, ERROR_BLOB_UNKNOWN);
    } else if (is_short) {
        buffer_init(&command, COMMAND_MAX);
        command_id_make(&id);
        command_grace_renew(&command, &id, ACTOR, &layer, 1);
        request->is_renewal = true;
        propose(request, &command);
    } else {
        say(request, OK);
    }
}

static void serve(void *data, uint64_t life)
{
    struct request *request = data;
    char text[CONTENT_TEXT_MAX];
    struct digest digest;

    (void)life;
    if (request->host->is_stopping || request->pusher->ticket != request->ticket) {
        return;
    }
    switch (request->step) {
    case PUSH_ASK:
        ask_layer(request, false);
        break;
    case PUSH_LAYER:
        request->slot = (unsigned)draw(0, PLACEMENT_SLOTS - 1);
        if (goes_in_log(layer_of(request->manifest))) {
            propose_layer_with_bytes(request);
            break;
        }
        files_copy(&request->copying, request->host, layer_of(request->manifest), request->slot,
                   layer_copied, request);
        break;
    case PUSH_MANIFEST:
        if (goes_in_log(LAYERS + request->manifest)) {
            propose_manifest(request, content_bytes(LAYERS + request->manifest, text));
            break;
        }
        content_digest(LAYERS + request->manifest, &digest);
        files_copy(&request->copying, request->host, LAYERS + request->manifest,
                   placement_slot_of_digest(&digest), manifest_copied, request);
        break;
    case PUSH_DELETE:
        delete_manifest(request);
        break;
    }
}

static void begin(struct pusher *pusher, enum push_step step)
{
    struct world *world = world_current();
    struct request *request = seed_alloc(sizeof *request);

    pusher->step = step;
    pusher->is_busy = true;
    pusher->asked_us = engine_now();
    *request = (struct request){.pusher = pusher,
                                .ticket = ++pusher->ticket,
                                .step = step,
                                .manifest = pusher->manifest,
                                .host = &world->hosts[draw(0, world->n_hosts - 1)]};
    carry(NULL, request->host, serve, request);
    engine_at(engine_now() + ANSWER_US, no_answer, pusher, request->ticket);
}

/* --- the whole -------------------------------------------------------------------------------- */

void pushes_start(uint64_t grace_ms)
{
    struct pushes *pushes = pushes_of();

    *pushes = (struct pushes){.grace_ms = grace_ms};
    for (unsigned i = 0; i < PUSHERS; i++) {
        pushes->pushers[i].number = i;
        rest(&pushes->pushers[i]);
    }
}

bool pushes_are_quiet(void)
{
    for (unsigned i = 0; i < PUSHERS; i++) {
        if (pushes_of()->pushers[i].is_busy) {
            return false;
        }
    }
    return true;
}

void pushes_check(void)
{
    const struct pushes *pushes = pushes_of();
    struct catalog_txn txn;

    catalog_read(world_current()->hosts[0].catalog, &txn);
    for (unsigned i = 0; i < MANIFESTS; i++) {
        const struct pushed *pushed = &pushes->manifests[i];
        struct manifest_record record;
        struct digest digest;

        content_digest(LAYERS + i, &digest);
        if (pushed->put_us > pushed->deleted_us &&
            catalog_manifest(&txn, bytes_of_string(REPOSITORY), &digest, &record) != OK) {
            violation("lost: manifest %u was acknowledged", i);
        }
    }
    catalog_read_end(&txn);
}
