/* In TABLE_PIPELINES: "a" subject pipeline -> enum place_state */

#include "store/catalog/access/places.h"

#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/users.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

/* Records store these numbers. */
enum place_state : uint8_t { PLACE_NONE = 0, PLACE_HELD = 1, PLACE_VACANT = 2 };

/* With an empty pipeline, this is the prefix of all places of the name. */
static struct table_key key_of(struct bytes name, struct bytes pipeline)
{
    struct table_key key = key_of_names(BYTES_LITERAL("a"), name);

    table_key_add(&key, pipeline);
    return key;
}

static void store(struct catalog_txn *txn, struct bytes name, struct bytes pipeline,
                  enum place_state state)
{
    struct table_key key = key_of(name, pipeline);

    if (state == PLACE_NONE) {
        (void)table_delete(txn, TABLE_PIPELINES, table_key_view(&key));
    } else {
        number_put(txn, TABLE_PIPELINES, table_key_view(&key), state);
    }
}

bool place_is_vacant(struct catalog_txn *txn, struct bytes pipeline, struct bytes name)
{
    struct table_key key;

    if (!account_name_is_valid(name)) {
        return false;
    }
    key = key_of(name, pipeline);
    return number_get(txn, TABLE_PIPELINES, table_key_view(&key)) == PLACE_VACANT;
}

struct table_cursor place_cursor(struct catalog_txn *txn, struct bytes subject)
{
    struct table_key prefix = subject.size > 0 ? key_of(subject, BYTES_LITERAL(""))
                                               : key_of_names(BYTES_LITERAL("a"), subject);

    return table_cursor_under(txn, TABLE_PIPELINES, table_key_view(&prefix));
}

bool place_next(struct table_cursor *cursor, struct place *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    out->pipeline = cursor->key;
    (void)key_take_name(&out->pipeline);
    out->subject = key_take_name(&out->pipeline);
    return true;
}

bool subject_has_place(struct catalog_txn *txn, struct bytes subject)
{
    struct table_key first;

    return table_first_key(place_cursor(txn, subject), &first);
}

/* Gives this state to the names that the other object lacks. */
static void store_missing(struct catalog_txn *txn, struct bytes pipeline, json_t *names,
                          const json_t *other, enum place_state state)
{
    const char *name;
    json_t *unused;

    json_object_foreach(names, name, unused)
    {
        if (json_object_get(other, name) == NULL) {
            store(txn, bytes_of_string(name), pipeline, state);
        }
    }
}

void places_replace(struct catalog_txn *txn, struct bytes pipeline, json_t *before, json_t *after)
{
    store_missing(txn, pipeline, before, after, PLACE_NONE);
    store_missing(txn, pipeline, after, before, PLACE_HELD);
}

/* Gives this state to all places of the name. Returns a new list of the pipelines that changed. */
static json_t *store_all(struct catalog_txn *txn, struct bytes name, enum place_state state)
{
    json_t *pipelines = json_array();

    ROW_FOR_EACH (row, place_cursor(txn, name)) {
        if (number_read(TABLE_PIPELINES, row.value) != state) {
            json_array_append_new(pipelines, json_of_text(table_cursor_rest(&row)));
        }
    }
    for (size_t i = 0; i < json_array_size(pipelines); i++) {
        store(txn, name, json_bytes(json_array_get(pipelines, i)), state);
    }
    return pipelines;
}

void places_vacate(struct catalog_txn *txn, struct bytes name)
{
    json_decref(store_all(txn, name, PLACE_VACANT));
}

/* --- user.reinstate: [name] ------------------------------------------------------------------- */

void command_user_reinstate(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes name)
{
    command_begin(out, COMMAND_USER_REINSTATE, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

void apply_user_reinstate(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct bytes name;
    json_t *pipelines;

    unpack_array_of(body, 1);
    name = unpack_string(body, ACCOUNT_NAME_MAX);
    if (!body_check(body, outcome)) {
        return;
    }
    if (catalog_user(context->txn, name, &(struct user_record){}) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no user " BYTES_FMT,
                           BYTES_ARG(name));
        return;
    }
    pipelines = store_all(context->txn, name, PLACE_HELD);
    for (size_t i = 0; i < json_array_size(pipelines); i++) {
        audit_append(context, "user.reinstated", json_bytes(json_array_get(pipelines, i)),
                     BYTES_NONE, json_pack("{s:o}", "user", json_of_text(name)));
    }
    json_decref(pipelines);
}
