#include "node/cluster/uncommitted.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/record/hold_records.h"
#include "raft/consensus.h"
#include "store/catalog/command.h"

constexpr unsigned NAME_SIZE_MAX = 512;
/* In manifest.put, as described in store/catalog/repositories/manifest_commands.c. */
constexpr unsigned TAGS_AT = 8;

static const char *name_of(enum command_kind kind)
{
    static const char *const names[] = {
#define X(id, number, name) [id] = (name),
        COMMAND_LIST(X)
#undef X
    };

    return (size_t)kind < sizeof names / sizeof names[0] && names[kind] != NULL ? names[kind] : "?";
}

/* Commands about content that no image uses yet: not worth reporting, and each push has several. */
static bool is_content(enum command_kind kind)
{
    return kind == COMMAND_BLOB_COMMIT || kind == COMMAND_BLOB_MOUNT ||
           kind == COMMAND_BLOB_HOLDERS;
}

/* The bodies of these commands begin with a secret. */
static bool is_secret(enum command_kind kind)
{
    return kind == COMMAND_TOKEN_KEY_PUT || kind == COMMAND_SIGNING_KEY_PUT ||
           kind == COMMAND_SIGNING_KEY_PREPARE || kind == COMMAND_SIGNING_KEY_ROTATE;
}

/* The first tag of a manifest.put; empty: it has none. */
static struct bytes first_tag(struct bytes body)
{
    struct bytes tag = BYTES_NONE;
    struct unpacker in;

    unpack_start(&in, body);
    (void)unpack_array(&in);
    for (unsigned i = 0; i < TAGS_AT; i++) {
        unpack_skip(&in);
    }
    if (unpack_array(&in) > 0) {
        tag = unpack_string(&in, NAME_SIZE_MAX);
    }
    return unpack_status(&in) == OK ? tag : BYTES_NONE;
}

static struct bytes or_all(struct bytes scope)
{
    return scope.size > 0 ? scope : BYTES_LITERAL("*");
}

/* The id of a freeze or a quarantine would not tell an operator what to repeat. */
static json_t *hold_object(struct bytes body)
{
    char digest[DIGEST_TEXT_MAX] = "";
    struct hold hold = {};
    struct unpacker in;

    unpack_start(&in, body);
    (void)unpack_array(&in);
    unpack_skip(&in); /* The id. */
    hold_unpack_scope(&in, &hold);
    if (unpack_status(&in) != OK || hold.kind < HOLD_FREEZE || hold.kind > HOLD_AUTOMATIC) {
        return json_null();
    }
    if (hold.digest.algorithm != 0) {
        digest_format(&hold.digest, digest);
        return json_sprintf("%s of %s: " BYTES_FMT, hold_kind_name(hold.kind), digest,
                            BYTES_ARG(hold.reason));
    }
    return json_sprintf(
        "%s of pipeline " BYTES_FMT ", stage " BYTES_FMT ", repositories " BYTES_FMT ": " BYTES_FMT,
        hold_kind_name(hold.kind), BYTES_ARG(or_all(hold.pipeline)), BYTES_ARG(or_all(hold.stage)),
        BYTES_ARG(or_all(hold.repositories)), BYTES_ARG(hold.reason));
}

/* Most bodies begin with a name, or with a record that does. If they are about tags, the tag
 * follows. */
static json_t *object_of(enum command_kind kind, struct bytes body)
{
    bool has_tag = kind == COMMAND_TAG_DELETE || kind == COMMAND_REMOTE_TAG;
    struct bytes name, tag = BYTES_NONE, first;
    struct unpacker in;

    unpack_start(&in, body);
    (void)unpack_array(&in);
    first = unpack_raw(&in);
    if (has_tag) {
        tag = unpack_string(&in, NAME_SIZE_MAX);
    }
    if (unpack_status(&in) != OK || is_secret(kind)) {
        return json_null();
    }
    unpack_start(&in, first);
    name = unpack_string(&in, NAME_SIZE_MAX);
    if (unpack_status(&in) != OK) {
        unpack_start(&in, first);
        (void)unpack_array(&in);
        name = unpack_string(&in, NAME_SIZE_MAX);
    }
    if (unpack_status(&in) != OK) {
        return json_null();
    }
    tag = kind == COMMAND_MANIFEST_PUT ? first_tag(body) : tag;
    return tag.size == 0 ? json_of_text(name)
                         : json_sprintf(BYTES_FMT ":" BYTES_FMT, BYTES_ARG(name), BYTES_ARG(tag));
}

static void add_change(json_t *list, const struct entry *entry, struct bytes actor,
                       const char *command, json_t *object)
{
    json_array_append_new(list,
                          json_pack("{s:I, s:o, s:o, s:s, s:o?}", "index", (json_int_t)entry->index,
                                    "time", json_of_time(entry->time_ms), "actor",
                                    json_of_text(actor), "command", command, "object", object));
}

static void add_command(json_t *list, const struct entry *entry, struct bytes command,
                        bool with_content)
{
    struct bytes actor, body;
    enum command_kind kind;
    struct unpacker in;

    unpack_start(&in, command);
    (void)unpack_array(&in);
    unpack_skip(&in); /* The version. */
    unpack_skip(&in); /* The kind. */
    unpack_skip(&in); /* The id. */
    actor = unpack_string(&in, ACTOR_MAX);
    unpack_skip(&in); /* The request. */
    body = unpack_raw(&in);
    if (unpack_status(&in) != OK || command_kind_of(command, &kind) != OK) {
        add_change(list, entry, BYTES_LITERAL(""), "?", NULL);
    } else if (with_content || !is_content(kind)) {
        add_change(list, entry, actor, name_of(kind),
                   kind == COMMAND_HOLD_PUT ? hold_object(body) : object_of(kind, body));
    }
}

void uncommitted_add_unapplied(json_t *list, const struct entry *entry, bool with_content)
{
    if (entry->n == 0) {
        add_change(list, entry, BYTES_LITERAL(""), "?", NULL);
    }
    for (size_t i = 0; i < entry->n; i++) {
        add_command(list, entry, entry->commands[i], with_content);
    }
}

void uncommitted_add(json_t *list, const struct entry *entry, const struct buffer *results)
{
    for (size_t i = 0; i < entry->n; i++) {
        struct command_result result;

        if (command_result_read(buffer_view(&results[i]), &result) == OK && result.error == OK) {
            add_command(list, entry, entry->commands[i], false);
        }
    }
}
