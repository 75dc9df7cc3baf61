#include "node/api/access/sealed_note.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/core/cluster_seal.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr int NOTE_MAX = 4096;
#define ENDS "ends_ms"

enum error sealed_note_write(struct worker *worker, const char *purpose, const json_t *note,
                             uint64_t life_ms, struct buffer *out)
{
    json_t *whole = json_copy((json_t *)note);
    struct buffer plain, sealed;
    uint64_t ends_ms = agreed_time_ms(worker) + life_ms;
    enum error error;
    char *text;

    json_object_set_new(whole, ENDS, json_integer((json_int_t)ends_ms));
    buffer_init(&plain, NOTE_MAX);
    buffer_init(&sealed, 2 * NOTE_MAX);
    json_write(&plain, whole);
    json_decref(whole);
    error = buffer_status(&plain) != OK
                ? ERROR_TOO_LARGE
                : cluster_seal(worker->catalog, purpose, buffer_view(&plain), &sealed);
    if (error == OK) {
        text = memory_alloc(2 * sealed.size + 1);
        hex_format(buffer_view(&sealed), text);
        buffer_append_string(out, text);
        free(text);
    }
    memory_wipe(plain.data, plain.size);
    buffer_release(&plain);
    buffer_release(&sealed);
    return error;
}

static enum error unseal(struct catalog *catalog, const char *purpose, struct bytes sealed,
                         struct buffer *out)
{
    struct catalog_txn txn;
    enum error error;

    catalog_read(catalog, &txn);
    error = cluster_unseal_presented(&txn, purpose, sealed, out, NULL);
    catalog_read_end(&txn);
    return error;
}

enum error sealed_note_read(struct worker *worker, const char *purpose, struct bytes text,
                            json_t **out)
{
    uint8_t *sealed = memory_alloc(text.size / 2 + 1);
    enum error error = ERROR_INVALID;
    struct buffer plain;

    *out = NULL;
    buffer_init(&plain, NOTE_MAX);
    if (text.size <= 4 * NOTE_MAX && text.size % 2 == 0 && hex_parse(text, sealed, text.size / 2) &&
        unseal(worker->catalog, purpose, bytes_of(sealed, text.size / 2), &plain) == OK &&
        json_parse(buffer_view(&plain), NOTE_MAX, out, NULL) == OK &&
        json_member_int(*out, ENDS, 0) > (int64_t)agreed_time_ms(worker)) {
        error = OK;
    }
    if (error != OK) {
        json_decref(*out);
        *out = NULL;
    }
    memory_wipe(plain.data, plain.size);
    buffer_release(&plain);
    free(sealed);
    return error;
}
