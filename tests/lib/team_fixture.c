#include "tests/lib/team_fixture.h"

#include "promotion/changes/exception_commands.h"
#include "promotion/changes/policy_delete.h"
#include "promotion/changes/vote.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/scans/scanners.h"

constexpr size_t WORDS_MAX = 5;
constexpr size_t LINES_MAX = 8;
constexpr uint64_t DAY_MS = 24 * HOUR_MS;

struct line {
    struct catalog_fixture *fixture;
    struct command_id id;
    struct bytes actor, verb, name;
    struct bytes words[WORDS_MAX]; /* Those after the name. */
    struct buffer *out;
    struct buffer first, second; /* For packed lists. */
};

/* --- words ------------------------------------------------------------------------------------ */

static struct bytes take_until(struct bytes *rest, char separator)
{
    ptrdiff_t found = bytes_find(*rest, (uint8_t)separator);
    size_t end = found < 0 ? rest->size : (size_t)found;
    struct bytes part = bytes_slice(*rest, 0, end);

    *rest = bytes_slice(*rest, end + 1, rest->size);
    return part;
}

static void pack_count(struct buffer *out, struct bytes list)
{
    size_t n = 0;

    for (; list.size > 0; n++) {
        (void)take_until(&list, '+');
    }
    pack_array(out, n);
}

static struct bytes list_of(struct buffer *out, struct bytes list)
{
    pack_count(out, list);
    while (list.size > 0) {
        pack_string(out, take_until(&list, '+'));
    }
    return buffer_view(out);
}

static struct bytes grants_of(struct buffer *out, struct bytes list)
{
    pack_count(out, list);
    while (list.size > 0) {
        struct bytes glob = take_until(&list, '+'), action = take_until(&glob, ':');
        unsigned bits = action.data[0] == '!' ? GRANT_DENIES : 0;

#define ADD_ACTION(name, bit) bits |= bytes_ends_with(action, text_of(name)) ? (bit) : 0;
        ACTION_NAMES(ADD_ACTION)
#undef ADD_ACTION
        pack_array(out, 2);
        pack_string(out, glob);
        pack_uint(out, bits);
    }
    return buffer_view(out);
}

static enum owned_kind kind_of(struct bytes noun)
{
    for (enum owned_kind kind = OWNED_GROUP; kind <= OWNED_PIPELINE; kind++) {
        if (bytes_equal_string(noun, owned_noun(kind))) {
            return kind;
        }
    }
    return OWNED_NONE;
}

static struct digest hash_of(struct bytes text)
{
    struct digest hash;

    digest_of(DIGEST_SHA256, text, &hash);
    return hash;
}

/* --- commands --------------------------------------------------------------------------------- */

#define WRITE(line, encoder, ...) encoder((line)->out, &(line)->id, (line)->actor, __VA_ARGS__)

static void write_group(struct line *line)
{
    const struct group_record group = {line->name, grants_of(&line->first, line->words[0]),
                                       list_of(&line->second, line->words[1])};
    const struct mapping mapping = {.provider = text_of("corp"), .value = text_of("staff")};

    if (bytes_equal_string(line->verb, "map")) {
        WRITE(line, command_group_map, &group, &mapping, 1);
    } else {
        WRITE(line, command_group_put, &group);
    }
}

static void write_account(struct line *line)
{
    const struct digest secret = hash_of(bytes_of(&line->id, sizeof line->id));
    const struct bytes hash = bytes_of(secret.raw, secret.size);
    bool is_user = bytes_equal_string(line->verb, "user");
    struct user_record user = {.name = line->name,
                               .bindings = grants_of(&line->first, line->words[0]),
                               .person = is_user ? line->words[1] : text_of("carol")};

    user_set_no_password(&user);
    if (bytes_equal_string(line->verb, "robot")) {
        WRITE(line, command_robot_put, &user, hash, text_of("cai_"), DAY_MS);
    } else if (bytes_equal_string(line->verb, "rotate")) {
        WRITE(line, command_robot_rotate, user.name, hash, text_of("cai_"), DAY_MS, 0);
    } else {
        WRITE(line, command_user_put, &user);
    }
}

static void write_key(struct line *line)
{
    const struct digest hash = hash_of(line->name);
    const struct login_key key = {.hash = bytes_of(hash.raw, hash.size),
                                  .owner = line->name,
                                  .limits = grants_of(&line->first, line->words[0])};

    WRITE(line, command_key_put, &key, text_of("key"), DAY_MS);
}

static void write_webhook(struct line *line)
{
    bool hides_url = bytes_equal_string(line->words[1], "url");
    const struct webhook_record webhook = {
        .name = line->name,
        .url = text_of(hides_url ? "" : "https://hooks.example/"),
        .url_secret = text_of(hides_url ? "token" : ""),
        .secret = text_of(bytes_equal_string(line->words[1], "secret") ? "token" : ""),
        .repositories = list_of(&line->first, line->words[0])};

    WRITE(line, command_webhook_put, &webhook);
}

static void write_resend(struct line *line)
{
    WRITE(line, command_webhook_resend, line->name, 0);
}

static void write_retention(struct line *line)
{
    bool keeps_all = bytes_equal_string(line->words[1], "all");
    const struct retention_rule rule = {
        .name = line->name,
        .repositories = list_of(&line->first, line->words[0]),
        .tags = BYTES_LITERAL("\x91\xa1*"),
        .stages = list_of(&line->second, keeps_all ? BYTES_NONE : line->words[1]),
        .keeps_all = keeps_all,
        .newest = !keeps_all};

    WRITE(line, command_retention_rule_put, &rule);
}

static void write_exception(struct line *line)
{
    uint64_t days = 9, today = line->fixture->time_ms / DAY_MS;

    assert_true(line->words[1].size == 0 || bytes_to_uint(line->words[1], &days) == OK);
    WRITE(line, command_exception_put,
          &(struct exception_record){line->name, text_of("CVE-2026-1111"), line->words[0],
                                     .reason = text_of("unused"),
                                     .until_ms = (today + days) * DAY_MS});
}

static void write_pipeline(struct line *line)
{
    struct buffer *text = &line->first;

    buffer_print(text,
                 "{'stages':[{'name':'dev','repos':'dev/%.*s/*','write':'open'},{'name':'prod',"
                 "'repos':'prod/%.*s/*','write':'promotion-only','from':'dev'%s%.*s}]%s%.*s",
                 BYTES_ARG(line->name), BYTES_ARG(line->name), line->words[1].size > 0 ? "," : "",
                 BYTES_ARG(line->words[1]), line->words[2].size > 0 ? "," : "",
                 BYTES_ARG(line->words[2]));
    if (line->words[0].size > 0) {
        buffer_print(text, ",'changes':{'min':1,'users':['%.*s']}", BYTES_ARG(line->words[0]));
    }
    buffer_append_byte(text, '}');
    for (size_t i = 0; i < text->size; i++) {
        text->data[i] = text->data[i] == '\'' ? '"' : text->data[i];
    }
    WRITE(line, command_pipeline_put, line->name, buffer_view(text), &(struct digest){});
}

static void write_quota(struct line *line)
{
    WRITE(line, command_quota_put, line->name,
          &(struct quota){.max_bytes = QUOTA_NONE, .max_tags = 9});
}

static void write_scanner(struct line *line)
{
    const struct scanner_record scanner = {
        .name = line->name,
        .tool = SCANNER_TRIVY,
        .key = text_of("-----BEGIN PUBLIC KEY-----\n"
                       "MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n"
                       "-----END PUBLIC KEY-----\n"),
        .repositories = BYTES_LITERAL("\x91\xa2**"),
        .database = line->words[0],
        .database_max_age_ms = DAY_MS};

    WRITE(line, command_scanner_put, &scanner);
}

static void write_command(struct line *line)
{
    static const struct {
        const char *verb;
        void (*write)(struct line *line);
    } verbs[] = {{"group", write_group},
                 {"map", write_group},
                 {"robot", write_account},
                 {"rotate", write_account},
                 {"regrant", write_account},
                 {"user", write_account},
                 {"key", write_key},
                 {"webhook", write_webhook},
                 {"resend", write_resend},
                 {"retention", write_retention},
                 {"exception", write_exception},
                 {"pipeline", write_pipeline},
                 {"quota", write_quota},
                 {"scanner", write_scanner}};

    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (bytes_equal_string(line->verb, verbs[i].verb)) {
            verbs[i].write(line);
        }
    }
    assert_true(line->out->size > 0);
}

static void write_deletion(struct line *line, enum owned_kind kind)
{
    static void (*const encoders[])(struct buffer *, const struct command_id *, struct bytes,
                                    struct bytes) = {
        [OWNED_NONE] = command_user_delete,
        [OWNED_GROUP] = command_group_delete,
        [OWNED_ROBOT] = command_robot_delete,
        [OWNED_WEBHOOK] = command_webhook_delete,
        [OWNED_RETENTION] = command_retention_rule_delete,
        [OWNED_EXCEPTION] = command_exception_delete,
        [OWNED_PIPELINE] = command_pipeline_delete};

    WRITE(line, encoders[kind], line->name);
}

/* Writes the line's command, if it has one, and states its owner. */
static void write_line(struct line *line, struct bytes text, struct buffer *owners)
{
    bool deletes, names_kind;
    enum owned_kind kind;

    line->verb = take_until(&text, ' ');
    deletes = bytes_equal_string(line->verb, "delete");
    names_kind = deletes || bytes_equal_string(line->verb, "own");
    kind = kind_of(names_kind ? take_until(&text, ' ') : line->verb);
    line->name = take_until(&text, ' ');
    for (size_t n = 0; text.size > 0; n++) {
        struct bytes word = take_until(&text, ' ');

        assert_true(n < WORDS_MAX);
        if (word.data[0] == '@') {
            owners_state(owners, kind, line->name, bytes_slice(word, 1, word.size));
        } else if (!bytes_equal_string(word, "-")) {
            line->words[n] = word;
        }
    }
    line->first = fixture_command();
    line->second = fixture_command();
    if (deletes) {
        write_deletion(line, kind);
    } else if (!names_kind) {
        write_command(line);
    }
    buffer_release(&line->first);
    buffer_release(&line->second);
}

static struct buffer bundle_of(struct catalog_fixture *fixture, struct bytes actor,
                               struct buffer *commands, size_t n)
{
    struct buffer bundle = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct bytes views[LINES_MAX];
    struct catalog_txn txn;

    for (size_t i = 0; i < n; i++) {
        views[i] = buffer_view(&commands[i]);
    }
    catalog_read(fixture->catalog, &txn);
    command_bundle(&bundle, &id, actor, catalog_settings_index(&txn), views, n);
    catalog_read_end(&txn);
    for (size_t i = 0; i < n; i++) {
        buffer_release(&commands[i]);
    }
    return bundle;
}

struct buffer team_command(struct catalog_fixture *fixture, const char *actor, const char *lines)
{
    struct buffer commands[LINES_MAX], owners = fixture_command(), packed = fixture_command(), out;
    struct bytes key = text_of(actor);
    struct auth_context auth = {.user = take_until(&key, '@')};
    size_t n = 0;

    for (struct bytes rest = text_of(lines); rest.size > 0;) {
        assert_true(n < LINES_MAX);
        commands[n] = fixture_command();
        write_line(&(struct line){fixture, fixture_id(fixture), auth.user, .out = &commands[n]},
                   take_until(&rest, ';'), &owners);
        n += commands[n].size > 0;
    }
    out = n == 1 ? commands[0] : bundle_of(fixture, auth.user, commands, n);
    auth.owners = buffer_view(&owners);
    auth.is_delegated = !bytes_equal_string(auth.user, "root");
    if (key.size > 0) {
        memcpy(auth.credential.key, hash_of(auth.user).raw, KEY_HASH_SIZE);
    }
    auth_context_pack(&packed, &auth);
    command_add_auth_context(&out, buffer_view(&packed));
    buffer_release(&packed);
    buffer_release(&owners);
    return out;
}

enum error team_apply(struct catalog_fixture *fixture, const char *actor, const char *lines)
{
    struct buffer command = team_command(fixture, actor, lines);

    return fixture_apply(fixture, &command);
}

void team_prepare(struct catalog_fixture *fixture, const char *format, ...)
{
    char lines[1024];
    va_list args;

    va_start(args, format);
    vsnprintf(lines, sizeof lines, format, args);
    va_end(args);
    if (team_apply(fixture, "root", lines) != OK) {
        fail_msg("%s: %s", lines, fixture->result.why.text);
    }
}

enum error team_vote(struct catalog_fixture *fixture, const char *voter, const char *pipeline,
                     bool is_approval)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct waiting_change waiting = {};
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    if (!pending_change_find(&txn, text_of(pipeline), NULL, fixture->time_ms, &waiting)) {
        (void)policy_change_find(&txn, text_of(pipeline), fixture->time_ms, &waiting.change);
    }
    catalog_read_end(&txn);
    command_pipeline_decide(&command, &id, text_of(voter), text_of(pipeline),
                            &waiting.change.revision, is_approval);
    return fixture_apply(fixture, &command);
}
