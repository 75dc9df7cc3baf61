/* transfer.note: [kind, object, [item, ...]] */

#include "store/catalog/audit/transfers.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"

#include <jansson.h>

void command_transfer_note(struct buffer *out, const struct command_id *id, struct bytes actor,
                           const struct transfer_note *note)
{
    command_begin(out, COMMAND_TRANSFER_NOTE, id, actor);
    pack_array(out, 3);
    pack_uint(out, note->kind);
    pack_string(out, note->object);
    pack_array(out, note->n);
    for (size_t i = 0; i < note->n; i++) {
        pack_string(out, note->items[i]);
    }
}

void apply_transfer_note(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    static const struct {
        const char *action, *items;
    } names[TRANSFER_KINDS] = {[TRANSFER_EXPORT] = {"images.exported", "images"},
                               [TRANSFER_IMPORT] = {"images.imported", "repositories"},
                               [TRANSFER_RESTORE] = {"images.restored", "repositories"}};
    json_t *items = json_array(), *after;
    struct bytes object;
    uint64_t kind;
    size_t n;

    unpack_array_of(body, 3);
    kind = unpack_uint(body);
    object = unpack_string(body, TRANSFER_TEXT_MAX);
    n = unpack_array(body);
    for (size_t i = 0; i < n && i < TRANSFER_ITEMS_MAX; i++) {
        struct bytes item = unpack_string(body, TRANSFER_TEXT_MAX);

        /* Fails for a text that is not UTF-8, which the count below shows. */
        (void)json_array_append_new(items, json_stringn((const char *)item.data, item.size));
    }
    if (!body_check(body, outcome) || kind >= TRANSFER_KINDS || json_array_size(items) != n) {
        (void)outcome_fail(outcome, ERROR_INVALID, "transfer.note: malformed command");
        json_decref(items);
        return;
    }
    after = json_pack("{s:o}", names[kind].items, items);
    audit_append_change(context, names[kind].action, object, NULL, after);
    json_decref(after);
}
