/* acme.put.
 *   TABLE_ACME: "account" or "certificate" -> [text, key, source] */

#include "store/catalog/access/acme.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

static struct bytes key_of(enum acme_part part)
{
    return part == ACME_ACCOUNT ? BYTES_LITERAL("account") : BYTES_LITERAL("certificate");
}

static void read_record(struct unpacker *in, struct acme_record *out)
{
    out->text = unpack_string(in, ACME_TEXT_MAX);
    out->key = unpack_bin(in, ACME_KEY_MAX);
    out->source = unpack_string(in, ACME_SOURCE_MAX);
}

static void write_record(struct buffer *out, const struct acme_record *record)
{
    pack_string(out, record->text);
    pack_bin(out, record->key);
    pack_string(out, record->source);
}

enum error catalog_acme(struct catalog_txn *txn, enum acme_part part, struct acme_record *out)
{
    struct unpacker in;
    struct bytes value;

    if (table_get(txn, TABLE_ACME, key_of(part), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    read_record(&in, out);
    record_check(&in, TABLE_ACME);
    return OK;
}

/* --- acme.put: [part, text, key, source] ------------------------------------------------------ */

void command_acme_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                      enum acme_part part, const struct acme_record *record)
{
    command_begin(out, COMMAND_ACME_PUT, id, actor);
    pack_array(out, 4);
    pack_uint(out, (uint64_t)part);
    write_record(out, record);
}

void apply_acme_put(const struct command_context *context, struct unpacker *body,
                    struct outcome *outcome)
{
    struct acme_record record, old;
    struct buffer value;
    uint64_t part;

    unpack_array_of(body, 4);
    part = unpack_uint(body);
    read_record(body, &record);
    if (!body_check(body, outcome)) {
        return;
    }
    if (part > ACME_CERTIFICATE || record.text.size == 0 || record.key.size == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "an ACME account or certificate requires a text and a key");
        return;
    }
    if (part == ACME_ACCOUNT && catalog_acme(context->txn, ACME_ACCOUNT, &old) == OK) {
        (void)outcome_fail(outcome, ERROR_EXISTS, "the cluster already has an ACME account");
        return;
    }
    buffer_init(&value, ACME_TEXT_MAX + ACME_KEY_MAX + ACME_SOURCE_MAX + 64);
    pack_array(&value, 3);
    write_record(&value, &record);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_ACME, key_of((enum acme_part)part), buffer_view(&value));
    buffer_release(&value);
}
