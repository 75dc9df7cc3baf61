#include "node/registry/commit_note.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/content/first_image.h"
#include "node/content/manifest_load.h"
#include "node/content/manifest_parse.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/propose.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/table.h"

#include <stdlib.h>

#define LABEL "org.opencontainers.image.revision"
constexpr size_t CONFIG_MAX = 1024 * 1024;
constexpr int CONFIG_VALUES_MAX = 20000;

struct note {
    struct exchange *exchange;
    struct digest digest;
    struct manifest_load load;
    struct control_propose propose;
};

static void note_end(struct note *note)
{
    exchange_release(note->exchange);
    free(note);
}

static void proposed_cb(struct control_propose *request, enum error, const struct command_result *)
{
    note_end(request->data);
}

/* Propose the commit, or free the note if text is not a commit. Takes the note. */
static void propose(struct note *note, const char *text)
{
    struct bytes commit = text != NULL ? bytes_of_string(text) : BYTES_NONE;
    struct command_id id;

    if (!commit_is_valid(commit)) {
        note_end(note);
        return;
    }
    command_id_make(&id);
    buffer_init(&note->propose.bytes, COMMAND_SIZE_MAX);
    command_image_commit(&note->propose.bytes, &id, exchange_actor(note->exchange), &note->digest,
                         commit);
    note->propose.data = note;
    exchange_propose(note->exchange, &note->propose, proposed_cb);
}

static void config_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    json_t *config = NULL;

    if (error == OK && first_image_may_have(content, LABEL) &&
        json_parse_foreign(content, CONFIG_MAX, CONFIG_VALUES_MAX, &config, NULL) != OK) {
        config = NULL; /* Continue without a config. */
    }
    propose(load->data, json_member_string(
                            json_object_get(json_object_get(config, "config"), "Labels"), LABEL));
    json_decref(config);
}

/* Does the manifest still lack its commit? */
static bool is_wanted(struct exchange *exchange, const struct digest *digest)
{
    struct catalog_txn txn;
    struct bytes commit;
    bool is_wanted;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_wanted = catalog_commit_of(&txn, digest, &commit) != OK;
    catalog_read_end(&txn);
    return is_wanted;
}

/* The config of a container image; NULL: none, or it is too long. */
static const struct reference *config_of(const struct manifest *manifest)
{
    for (size_t i = 0; i < manifest->n_references; i++) {
        const struct reference *ref = &manifest->references[i];

        if (ref->kind == REFERENCE_CONFIG && ref->is_runnable && ref->size <= CONFIG_MAX) {
            return ref;
        }
    }
    return NULL;
}

void commit_note(struct exchange *exchange, const struct digest *digest,
                 const struct manifest *manifest)
{
    const struct reference *config = config_of(manifest);
    const char *known = json_member_string(exchange_job(exchange), "commit");
    struct bytes text = buffer_view(&manifest->annotations);
    json_t *annotations = NULL;
    struct note *note;

    if (manifest->subject.algorithm != 0 || !is_wanted(exchange, digest)) {
        return;
    }
    if (known == NULL && first_image_may_have(text, LABEL)) {
        annotations = json_loadb((const char *)text.data, text.size, 0, NULL);
        known = json_member_string(annotations, LABEL);
    }
    if (known != NULL || config != NULL) {
        note = memory_zero(sizeof *note);
        note->exchange = exchange;
        note->digest = *digest;
        exchange_hold(exchange);
        if (known != NULL) {
            propose(note, known);
        } else {
            note->load.data = note;
            blob_load_start(exchange_worker(exchange), &note->load,
                            exchange_parameter(exchange, "name"), &config->digest, CONFIG_MAX,
                            config_cb);
        }
    }
    json_decref(annotations);
}
