/* Pins: holders that need a manifest for some time, even without a tag.
 *   TABLE_PINS       repository, digest, holder -> [until_ms, time_ms, actor]
 *   TABLE_REVISIONS  repository, tag, time_ms, digest -> "1": the pins with the holder PIN_REVISION
 *                    and the tag, oldest first, however much else is pinned in the repository */

#include "store/catalog/content/pins.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>

static struct table_key pin_key(const struct pin *pin)
{
    struct table_key key = key_of_name_digest(pin->repository, &pin->digest);

    PRE(pin->holder.size <= PIN_HOLDER_MAX);
    table_key_add(&key, pin->holder);
    return key;
}

static bool is_revision(const struct pin *pin)
{
    return bytes_starts_with(pin->holder, BYTES_LITERAL(PIN_REVISION));
}

/* The common prefix of the keys of all revisions of the pin's tag. */
static struct table_key revisions_prefix(const struct pin *revision)
{
    return key_of_names(revision->repository, bytes_slice(revision->holder, sizeof PIN_REVISION - 1,
                                                          revision->holder.size));
}

static struct table_key revision_key(const struct pin *revision, uint64_t time_ms)
{
    struct table_key key = revisions_prefix(revision);

    table_key_add_uint(&key, time_ms);
    table_key_add_digest(&key, &revision->digest);
    return key;
}

static void pin_value_read(struct bytes value, struct pin *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    out->until_ms = unpack_uint(&in);
    out->time_ms = unpack_uint(&in);
    out->actor = unpack_string(&in, ACTOR_MAX);
    record_check(&in, TABLE_PINS);
}

void catalog_pin(struct catalog_txn *txn, const struct pin *pin)
{
    struct table_key key = pin_key(pin);
    struct buffer value;

    if (is_revision(pin)) {
        struct table_key revision = revision_key(pin, pin->time_ms);

        (void)catalog_unpin(txn, pin); /* Replaces an older revision. */
        table_put(txn, TABLE_REVISIONS, table_key_view(&revision), BYTES_LITERAL("1"));
    }
    buffer_init(&value, 256);
    pack_array(&value, 3);
    pack_uint(&value, pin->until_ms);
    pack_uint(&value, pin->time_ms);
    pack_string(&value, pin->actor);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_PINS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

enum error catalog_unpin(struct catalog_txn *txn, const struct pin *pin)
{
    struct table_key key = pin_key(pin);
    struct bytes value;
    struct pin old;

    if (table_get(txn, TABLE_PINS, table_key_view(&key), &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    if (is_revision(pin)) {
        struct table_key revision;

        pin_value_read(value, &old);
        revision = revision_key(pin, old.time_ms);
        (void)table_delete(txn, TABLE_REVISIONS, table_key_view(&revision));
    }
    return table_delete(txn, TABLE_PINS, table_key_view(&key));
}

/* --- reading ---------------------------------------------------------------------------------- */

/* The start of the keys of a manifest's pins, a repository's (digest NULL), or all (repository
 * empty). */
static struct table_key pins_prefix(struct bytes repository, const struct digest *digest)
{
    struct table_key prefix = key_of_name(repository);

    PRE(digest == NULL || repository.size > 0);
    if (digest != NULL) {
        table_key_add_digest(&prefix, digest);
    }
    table_key_add(&prefix, BYTES_NONE); /* The NUL after a part. */
    return prefix;
}

static void pin_key_read(struct bytes key, struct pin *out)
{
    out->repository = key_take_name(&key);
    key_take_digest(&key, &out->digest);
    out->holder = key;
}

void pin_record_unpack(struct bytes key, struct bytes value, struct pin *out)
{
    pin_key_read(key, out);
    pin_value_read(value, out);
}

struct pin_walk pin_walk(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, uint64_t now_ms)
{
    struct table_key prefix = pins_prefix(repository, digest);

    return (struct pin_walk){table_cursor_under(txn, TABLE_PINS, table_key_view(&prefix)), now_ms};
}

struct pin_walk pin_walk_after(struct catalog_txn *txn, struct bytes repository,
                               const struct pin *after, uint64_t now_ms)
{
    struct table_key prefix = pins_prefix(repository, NULL), last = {.size = 0};

    if (after->repository.size > 0) {
        last = pin_key(after);
    }
    return (struct pin_walk){
        table_cursor_page(txn, TABLE_PINS, table_key_view(&prefix), table_key_view(&last)), now_ms};
}

bool pin_walk_next(struct pin_walk *walk, struct pin *out)
{
    while (table_cursor_next(&walk->cursor)) {
        pin_record_unpack(walk->cursor.key, walk->cursor.value, out);
        if (out->until_ms == 0 || out->until_ms > walk->now_ms) {
            return true;
        }
    }
    return false;
}

void pin_walk_close(struct pin_walk *walk)
{
    table_cursor_close(&walk->cursor);
}

/* --- revisions of a tag ----------------------------------------------------------------------- */

/* The number of revisions of the pin's tag, at most max; *oldest is the first. */
static size_t revisions_count(struct catalog_txn *txn, const struct pin *revision, size_t max,
                              struct digest *oldest)
{
    struct table_key prefix = revisions_prefix(revision);
    size_t n = 0;

    table_key_add(&prefix, BYTES_NONE); /* Its NUL. */
    ROW_FOR_EACH (row, table_cursor_under(txn, TABLE_REVISIONS, table_key_view(&prefix))) {
        if (n == 0) {
            key_last_digest(row.key, prefix.size + KEY_NUMBER_SIZE, oldest);
        }
        if (++n == max) {
            break;
        }
    }
    return n;
}

void catalog_keep_revision(const struct command_context *context, struct bytes repository,
                           struct bytes tag, const struct digest *digest, size_t keep)
{
    char holder[sizeof PIN_REVISION + TAG_MAX_SIZE];
    struct pin pin = {.repository = repository,
                      .digest = *digest,
                      .time_ms = context->time_ms,
                      .actor = context->actor};
    size_t n;

    snprintf(holder, sizeof holder, PIN_REVISION BYTES_FMT, BYTES_ARG(tag));
    pin.holder = bytes_of_string(holder);
    catalog_pin(context->txn, &pin);
    /* Usually one is added and one removed; more are removed after `keep` was lowered. */
    n = revisions_count(context->txn, &pin, SIZE_MAX, &pin.digest);
    for (; n > keep; n--) {
        (void)revisions_count(context->txn, &pin, 1, &pin.digest);
        (void)catalog_unpin(context->txn, &pin);
    }
}

void catalog_forget_revisions(struct catalog_txn *txn, struct bytes repository)
{
    struct table_key prefix = key_of_names(repository, BYTES_NONE), key;

    while (
        table_first_key(table_cursor_under(txn, TABLE_REVISIONS, table_key_view(&prefix)), &key)) {
        struct bytes rest = bytes_slice(table_key_view(&key), prefix.size, key.size);
        struct bytes tag = key_take_name(&rest);
        char holder[sizeof PIN_REVISION + TAG_MAX_SIZE];
        struct pin pin = {.repository = repository};

        snprintf(holder, sizeof holder, PIN_REVISION BYTES_FMT, BYTES_ARG(tag));
        pin.holder = bytes_of_string(holder);
        key_last_digest(rest, KEY_NUMBER_SIZE, &pin.digest);
        (void)table_delete(txn, TABLE_REVISIONS, table_key_view(&key));
        (void)catalog_unpin(txn, &pin);
    }
}

/* --- for the commands on manifests ------------------------------------------------------------ */

bool pin_is_reserved(struct bytes holder)
{
    return bytes_starts_with(holder, BYTES_LITERAL(PIN_PROMOTION)) ||
           bytes_starts_with(holder, BYTES_LITERAL(PIN_REVISION));
}

bool pins_check(const struct command_context *context, struct bytes repository,
                const struct digest *digest, struct outcome *outcome)
{
    struct pin pin;

    PIN_FOR_EACH (pin, context->txn, repository, digest, context->time_ms) {
        if (!pin_is_reserved(pin.holder)) {
            char text[DIGEST_TEXT_MAX];

            digest_format(&pin.digest, text);
            (void)outcome_fail(
                outcome, ERROR_DENIED,
                BYTES_FMT
                " has a lease on the manifest %.19s: delete the lease first (caisson lease delete)",
                BYTES_ARG(pin.holder), text);
            return false;
        }
    }
    return true;
}

/* Expired pins are removed too. */
void pins_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct table_key prefix = pins_prefix(repository, digest), first;

    while (table_first_key(table_cursor_under(txn, TABLE_PINS, table_key_view(&prefix)), &first)) {
        struct pin pin;
        enum error error;

        pin_key_read(table_key_view(&first), &pin);
        error = catalog_unpin(txn, &pin);
        CHECK(error == OK);
    }
}

/* --- leases in the audit trail ---------------------------------------------------------------- */

static uint64_t ends_of(const struct pin *pin)
{
    return pin->until_ms == 0 ? UINT64_MAX : pin->until_ms;
}

uint64_t catalog_pin_end(struct catalog_txn *txn, const struct pin *pin)
{
    struct table_key key = pin_key(pin);
    struct bytes value;
    struct pin stored;

    if (table_get(txn, TABLE_PINS, table_key_view(&key), &value) != OK) {
        return 0;
    }
    pin_value_read(value, &stored);
    return ends_of(&stored);
}

static json_t *lease_json(const struct pin *pin)
{
    char until[CLOCK_TEXT_MAX];
    json_t *json = json_object();

    clock_format(pin->until_ms, until);
    json_object_set_new(json, "holder",
                        json_stringn((const char *)pin->holder.data, pin->holder.size));
    json_object_set_new(json, "until", pin->until_ms == 0 ? json_null() : json_string(until));
    return json;
}

/* Leases of running images are renewed all the time, so the trail only shows when one ends or is
 * shortened. after: NULL if the lease ends. Call it before the change. */
static void audit_lease(const struct command_context *context, const struct pin *lease,
                        const struct pin *after)
{
    struct table_key key = pin_key(lease);
    json_t *before_json, *after_json;
    char digest[DIGEST_TEXT_MAX];
    struct buffer object;
    struct bytes value;
    struct pin before = *lease;

    if (catalog_level(context->txn) < LEVEL_PEOPLE ||
        table_get(context->txn, TABLE_PINS, table_key_view(&key), &value) != OK) {
        return;
    }
    pin_value_read(value, &before);
    if (after != NULL && ends_of(after) >= ends_of(&before)) {
        return;
    }
    digest_format(&lease->digest, digest);
    buffer_init(&object, NAME_MAX_SIZE + DIGEST_TEXT_MAX + 1);
    buffer_print(&object, BYTES_FMT "@%s", BYTES_ARG(lease->repository), digest);
    before_json = lease_json(&before);
    after_json = after != NULL ? lease_json(after) : NULL;
    audit_append_change(context, after != NULL ? "lease.changed" : "lease.removed",
                        buffer_view(&object), before_json, after_json);
    json_decref(before_json);
    json_decref(after_json);
    buffer_release(&object);
}

/* --- pin.put: [repository, digest, holder, until_ms]; pin.delete: the same -------------------- */

/* From LEVEL_GUARANTEES on, a fifth member of pin.put says that it only extends. */
static void pin_pack(struct buffer *out, const struct pin *pin, bool only_extends)
{
    pack_array(out, only_extends ? 5 : 4);
    pack_string(out, pin->repository);
    pack_digest(out, &pin->digest);
    pack_string(out, pin->holder);
    pack_uint(out, pin->until_ms);
    if (only_extends) {
        pack_bool(out, true);
    }
}

/* only_extends NULL: the command cannot have that member. */
static bool pin_unpack(struct unpacker *body, struct pin *out, bool *only_extends,
                       struct outcome *outcome)
{
    struct unpacker ahead = *body;
    bool has_fifth = only_extends != NULL && unpack_array(&ahead) == 5, is_valid;

    unpack_array_of(body, has_fifth ? 5 : 4);
    out->repository = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &out->digest);
    out->holder = unpack_string(body, PIN_HOLDER_MAX);
    out->until_ms = unpack_uint(body);
    if (has_fifth) {
        *only_extends = unpack_bool(body);
    }
    if (!body_check(body, outcome)) {
        return false;
    }
    is_valid = out->digest.algorithm != 0 && out->holder.size > 0 && !pin_is_reserved(out->holder);
    for (size_t i = 0; i < out->holder.size; i++) {
        is_valid = is_valid && out->holder.data[i] > ' ' && out->holder.data[i] < 127;
    }
    if (!is_valid) {
        (void)outcome_fail(
            outcome, ERROR_INVALID,
            "a lease needs a digest and a holder: printable ASCII without spaces, that "
            "does not begin with " PIN_PROMOTION " or " PIN_REVISION);
    }
    return is_valid && repository_check(out->repository, outcome);
}

void command_pin_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                     const struct pin *pin)
{
    command_begin(out, COMMAND_PIN_PUT, id, actor);
    pin_pack(out, pin, false);
}

void command_pin_extend(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct pin *pin)
{
    command_begin(out, COMMAND_PIN_PUT, id, actor);
    pin_pack(out, pin, true);
}

void apply_pin_put(const struct command_context *context, struct unpacker *body,
                   struct outcome *outcome)
{
    struct manifest_record manifest;
    struct pin pin = {.until_ms = 0};
    bool can_extend = catalog_level(context->txn) >= LEVEL_GUARANTEES, only_extends = false;
    enum error error;

    if (!pin_unpack(body, &pin, can_extend ? &only_extends : NULL, outcome)) {
        return;
    }
    error = catalog_manifest(context->txn, pin.repository, &pin.digest, &manifest);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "repository " BYTES_FMT " has no such manifest",
                           BYTES_ARG(pin.repository));
    } else if (pin.until_ms != 0 && pin.until_ms <= context->time_ms) {
        (void)outcome_fail(outcome, ERROR_INVALID, "the lease would already be expired");
    } else if (!only_extends || ends_of(&pin) > catalog_pin_end(context->txn, &pin)) {
        pin.time_ms = context->time_ms;
        pin.actor = context->actor;
        audit_lease(context, &pin, &pin);
        catalog_pin(context->txn, &pin);
        tag_expiries_lift(context->txn, pin.repository, &pin.digest);
    }
}

void command_pin_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct pin *pin)
{
    command_begin(out, COMMAND_PIN_DELETE, id, actor);
    pin_pack(out, pin, false);
}

void apply_pin_delete(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    struct pin pin = {.until_ms = 0};

    if (!pin_unpack(body, &pin, NULL, outcome)) {
        return;
    }
    audit_lease(context, &pin, NULL);
    if (catalog_unpin(context->txn, &pin) != OK) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, BYTES_FMT " has no lease on it",
                           BYTES_ARG(pin.holder));
    }
}
