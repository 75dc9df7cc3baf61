#include "store/catalog/difference/difference.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/text/byte_size.h"
#include "base/text/duration.h"
#include "store/catalog/audit/changes/records.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/difference/events.h"
#include "store/catalog/difference/losses.h"
#include "store/catalog/difference/part.h"
#include "store/catalog/difference/records.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <inttypes.h>
#include <string.h>

/* --- gathering the parts of objects ----------------------------------------------------------- */

/* An object on its way to a change is {"kind", "name", "before", "after"}, with "existed" and
 * "exists" if a record that it comes and goes with has changed. */

/* Lists grow; other members are replaced. */
static void add_members(json_t *side, json_t *members)
{
    const char *key;
    json_t *value;

    json_object_foreach(members, key, value)
    {
        if (json_array_extend(json_object_get(side, key), value) != 0) {
            json_object_set(side, key, value);
        }
    }
}

static json_t *object_of(json_t *objects, struct part *part)
{
    const char *name = buffer_string(&part->name);
    json_t *key = json_sprintf("%s %s", part->kind, name);
    json_t *object = json_object_get(objects, json_string_value(key));

    if (object == NULL && key != NULL) {
        object = json_pack("{s:s, s:s, s:{}, s:{}}", "kind", part->kind, "name", name, "before",
                           "after");
        json_object_set_new(objects, json_string_value(key), object);
    }
    json_decref(key);
    return object;
}

static void set_if(json_t *object, const char *key, bool is_true)
{
    if (is_true) {
        json_object_set_new(object, key, json_true());
    }
}

static void add_part(json_t *objects, struct part *part)
{
    json_t *object = object_of(objects, part);
    const char *name = buffer_string(&part->name);

    add_members(json_object_get(object, "before"), part->before);
    add_members(json_object_get(object, "after"), part->after);
    set_if(object, "existed", !part->is_detail && part->before != NULL);
    set_if(object, "exists", !part->is_detail && part->after != NULL);
    set_if(object, "is_own", part->is_own);
    if (part->is_in_repository) {
        json_object_set_new(object, "repository", record_text(bytes_of(name, strcspn(name, ":@"))));
    }
}

/* Only the first undo record of a key has its value from before the command. */
static bool is_first(json_t *seen, const struct undo_change *change)
{
    char key[TABLE_KEY_MAX + 1] = {(char)change->table};
    size_t n = json_object_size(seen);

    static_assert(TABLE_N <= 256, "a table is one byte here");
    memcpy(key + 1, change->key.data, change->key.size);
    json_object_setn_new_nocheck(seen, key, change->key.size + 1, json_true());
    return json_object_size(seen) > n;
}

static bool is_shown(const struct undo_change *change, enum command_kind kind)
{
    /* A renaming has one event for everything that moves. */
    return change->table == TABLE_AUDIT
               ? !change->existed
               : record_is_shown(change->table) && kind != COMMAND_REPOSITORY_RENAME;
}

static void add_change(const struct command_context *context, enum command_kind kind,
                       const json_t *originals, const struct undo_change *change, json_t *objects)
{
    struct part part;
    bool has_part;

    part_init(&part);
    has_part = change->table == TABLE_AUDIT ? event_part(context->txn, change->key, &part)
                                            : record_part(context, kind, originals, change, &part);
    if (has_part && !json_equal(part.before, part.after)) {
        add_part(objects, &part);
    }
    part_release(&part);
}

/* Fills objects in the order of the command's changes. False: there are too many. */
static bool gather(const struct command_context *context, enum command_kind kind, json_t *objects)
{
    const struct undo *undo = &context->txn->catalog->undo;
    json_t *seen = json_object(), *originals = record_originals(undo);
    struct undo_change change;
    struct buffer ends;
    size_t end, n;

    buffer_init(&ends, undo->changes.size + 1);
    for (end = undo->changes.size; undo_change_at(undo, end, &change); end = change.start) {
        if (is_shown(&change, kind)) {
            buffer_append(&ends, bytes_of(&end, sizeof end));
        }
    }
    for (n = ends.size / sizeof end; n > 0 && json_object_size(objects) < DIFFERENCE_MAX; n--) {
        memcpy(&end, ends.data + (n - 1) * sizeof end, sizeof end);
        (void)undo_change_at(undo, end, &change);
        if (is_first(seen, &change)) {
            add_change(context, kind, originals, &change, objects);
        }
    }
    buffer_release(&ends);
    json_decref(seen);
    json_decref(originals);
    return n == 0;
}

/* A lead sees the team's settings, but not the other groups that a deleted robot leaves. */
static bool is_led(const struct command_context *context, const json_t *object)
{
    for (enum owned_kind kind = OWNED_GROUP; kind <= OWNED_PIPELINE; kind++) {
        if (bytes_equal_string(json_member_bytes(object, "kind"), owned_noun(kind))) {
            return actor_leads(context, catalog_owner(context->txn, kind,
                                                      json_member_bytes(object, "name"))) ||
                   actor_leads(context,
                               json_member_bytes(json_object_get(object, "before"), "owner"));
        }
    }
    return false;
}

/* --- members for people ----------------------------------------------------------------------- */

static bool is_nothing(const json_t *value)
{
    return value == NULL || json_is_null(value) || json_is_false(value) ||
           (json_is_string(value) && json_string_length(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0) ||
           (json_is_object(value) && json_object_size(value) == 0);
}

/* The length of the key without this end; 0: it ends otherwise. */
static size_t stem_of(const char *key, const char *end)
{
    size_t n = strlen(key), n_end = strlen(end);

    return n > n_end && strcmp(key + n - n_end, end) == 0 ? n - n_end : 0;
}

/* Numbers with a unit in their name become texts as people write them. */
static void add_readable(json_t *out, const char *key, json_t *value)
{
    uint64_t number = (uint64_t)json_integer_value(value);
    size_t stem = stem_of(key, "_milliseconds") + stem_of(key, "_ms");
    char text[DURATION_TEXT_MAX + CLOCK_TEXT_MAX + BYTE_SIZE_TEXT_MAX];

    if (!json_is_integer(value) || (stem == 0 && stem_of(key, "_bytes") == 0)) {
        json_object_set(out, key, value);
        return;
    }
    if (stem == 0) {
        byte_size_format(number, text);
        if (number > 1024 && number % (1024 * 1024) != 0) { /* Two sizes must not look alike. */
            json_object_set_new(out, key, json_sprintf("%s (%" PRIu64 ")", text, number));
            return;
        }
    } else if (strcmp(key, "until_ms") == 0) {
        clock_format(number, text);
    } else {
        duration_format_exact(number, text);
    }
    json_object_setn_new(out, key, stem > 0 ? stem : strlen(key), json_string(text));
}

/* The members of one side that differ from the other side's. */
static json_t *differing(json_t *side, const json_t *other)
{
    json_t *out = json_object(), *value;
    const char *key;

    json_object_foreach(side, key, value)
    {
        const json_t *theirs = json_object_get(other, key);
        bool is_unset = is_nothing(value) || (json_is_integer(value) && theirs == NULL &&
                                              json_integer_value(value) == 0);

        if (!json_equal(value, theirs) && !(is_unset && is_nothing(theirs))) {
            add_readable(out, key, value);
        }
    }
    return out;
}

/* Turns an object into its change. False: nothing differs. */
static bool finish(json_t *object)
{
    bool existed = json_object_del(object, "existed") == 0;
    bool exists = json_object_del(object, "exists") == 0;
    json_t *old = json_object_get(object, "before"), *new = json_object_get(object, "after");
    json_t *before = differing(old, new), *after = differing(new, old);
    bool differs = existed != exists || json_object_size(before) + json_object_size(after) > 0;

    json_object_set_new(object, "action",
                        json_string(existed == exists ? "change"
                                    : exists          ? "add"
                                                      : "remove"));
    json_object_set(object, "before", exists && !existed ? json_null() : before);
    json_object_set(object, "after", existed && !exists ? json_null() : after);
    json_decref(before);
    json_decref(after);
    return differs;
}

json_t *difference_of_command(const struct command_context *context, enum command_kind kind)
{
    json_t *objects = json_object(), *changes = json_array(), *object;
    json_t *difference = json_pack("{s:o}", "changes", changes);
    const char *key;

    set_if(difference, "more", !gather(context, kind, objects));
    json_object_foreach(objects, key, object)
    {
        set_if(object, "is_own", context->is_delegated && is_led(context, object));
        losses_note(context->txn, object);
        if (finish(object)) {
            json_array_append(changes, object);
        }
    }
    json_decref(objects);
    return difference;
}
