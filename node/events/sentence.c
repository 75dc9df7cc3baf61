#include "node/events/sentence.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "node/events/event.h"
#include "node/events/sentence_forms.h"
#include "promotion/reports/severity.h"
#include "promotion/wording/migrations/remedy.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr int NAME_SIZE = 200;
constexpr int QUOTE_SIZE = 300;
constexpr int DIGEST_SHOWN = 19; /* "sha256:" and twelve digits. */
constexpr int LIST_SHOWN = 3;

/* The details come first: the reason for an override is not that of its promotion. */
static const json_t *member(const json_t *data, const char *name)
{
    const json_t *value = json_object_get(json_object_get(data, "details"), name);

    value = value != NULL ? value : json_object_get(data, name);
    return value != NULL ? value : json_object_get(event_setting(data), name);
}

static struct bytes text_of(const json_t *data, const char *name)
{
    return json_bytes(member(data, name));
}

/* Cut to fewer than size bytes, so that a long text leaves room for the rest of the sentence. */
static void add_cut(struct buffer *out, struct bytes text, size_t size)
{
    char cut[EVENT_SENTENCE_MAX + 1];

    snprintf(cut, size, BYTES_FMT, BYTES_ARG(text.size > 0 ? text : BYTES_LITERAL("")));
    letters_mark_cut(cut, size);
    for (char *c = cut; *c != '\0'; c++) {
        if (*c == '\n' || *c == '\r' || *c == '\t') {
            *c = ' ';
        }
    }
    controls_hide(cut);
    buffer_append_string(out, cut);
}

static void add_name(struct buffer *out, struct bytes name)
{
    add_cut(out, name.size > 0 ? name : BYTES_LITERAL("?"), NAME_SIZE);
}

/* "a", "a and b", "a, b, c and 4 more". */
static void add_list(struct buffer *out, const json_t *data, const json_t *list,
                     void (*add)(struct buffer *out, const json_t *data, const json_t *item))
{
    size_t n = json_array_size(list);

    for (size_t i = 0; i < n && i < LIST_SHOWN; i++) {
        buffer_append_string(out, i == 0 ? "" : i == n - 1 ? " and " : ", ");
        add(out, data, json_array_get(list, i));
    }
    if (n > LIST_SHOWN) {
        buffer_print(out, " and %zu more", n - LIST_SHOWN);
    }
}

/* --- words ------------------------------------------------------------------------------------ */

/* A change that needed a vote is its proposer's, although the last approver is the actor. */
static void add_actor(struct buffer *out, const json_t *data)
{
    const json_t *vote = json_object_get(data, "vote");
    struct bytes actor = vote != NULL ? json_member_bytes(vote, "proposer")
                                      : json_member_bytes(data, "actor");

    add_name(out, actor.size > 0 ? actor : BYTES_LITERAL("somebody"));
}

static void add_digest(struct buffer *out, const json_t *data)
{
    add_name(out, bytes_slice(text_of(data, "digest"), 0, DIGEST_SHOWN));
}

static bool has_tag(const json_t *image, struct bytes name)
{
    const json_t *tags = json_object_get(image, "tags");

    for (size_t i = 0; i < json_array_size(tags); i++) {
        if (bytes_equal(json_bytes(json_array_get(tags, i)), name)) {
            return true;
        }
    }
    return false;
}

/* The sentence names the stage, so prod/shop/web is "shop/web". */
static void add_service(struct buffer *out, const json_t *data, const json_t *image)
{
    struct bytes name = json_member_bytes(image, "repository"), stage = text_of(data, "stage");

    if (bytes_starts_with(name, stage) && bytes_find(name, '/') == (ptrdiff_t)stage.size) {
        name = bytes_slice(name, stage.size + 1, name.size);
    }
    add_name(out, name);
}

/* "shop/web 1.4.2", or "shop/web 1.4.2 (stable)" if only a channel moves. */
static void add_image(struct buffer *out, const json_t *data, const json_t *image)
{
    struct bytes tag = json_bytes(json_array_get(json_object_get(image, "tags"), 0));
    struct bytes version = json_member_bytes(image, "version");

    add_service(out, data, image);
    buffer_append_byte(out, ' ');
    if (version.size > 0) {
        add_name(out, version);
        if (tag.size > 0 && !has_tag(image, version)) {
            buffer_append_string(out, " (");
            add_name(out, tag);
            buffer_append_byte(out, ')');
        }
    } else if (tag.size > 0) {
        add_name(out, tag);
    } else {
        add_digest(out, image);
    }
}

static void add_images(struct buffer *out, const json_t *data)
{
    const json_t *images = json_object_get(data, "images");

    if (json_array_size(images) == 0) { /* The promotion's record has been cut from the history. */
        buffer_append_string(out, "the images of ");
        add_name(out, text_of(data, "promotion"));
        return;
    }
    if (bytes_equal_string(json_member_bytes(data, "kind"), "sync")) {
        buffer_append_string(out, "the attachments of ");
    }
    add_list(out, data, images, add_image);
}

static void add_deleted_tag(struct buffer *out, const json_t *data, const json_t *tag)
{
    add_service(out, data, tag);
    buffer_append_byte(out, ':');
    add_name(out, json_member_bytes(tag, "tag"));
}

static bool has_entries(const json_t *data, const char *list)
{
    return json_array_size(json_object_get(data, list)) > 0;
}

/* "the withdrawal of shop/web 1.4.2 (deleting 2 tags)". Tags are named only if no release is. */
static void add_leaving(struct buffer *out, const json_t *data)
{
    const json_t *deleted = json_object_get(data, "deleted_tags");
    size_t n = json_array_size(deleted);

    if (!has_entries(data, "withdrawn")) {
        buffer_append_string(out, "the deletion of ");
        add_list(out, data, deleted, add_deleted_tag);
        return;
    }
    buffer_append_string(out, "the withdrawal of ");
    add_list(out, data, json_object_get(data, "withdrawn"), add_image);
    if (n > 0) {
        buffer_print(out, " (deleting %zu tag%s)", n, n == 1 ? "" : "s");
    }
}

static void add_removal(struct buffer *out, const json_t *data)
{
    add_leaving(out, data);
    buffer_append_string(out, " from ");
    add_name(out, text_of(data, "stage"));
}

static void add_approver(struct buffer *out, const json_t *data, const json_t *name)
{
    (void)data;
    add_name(out, json_bytes(name));
}

static void add_approvers(struct buffer *out, const json_t *data)
{
    const json_t *approvers = member(data, "approvers");

    if (json_array_size(approvers) == 0) {
        buffer_append_string(out, "approval");
    }
    add_list(out, data, approvers, add_approver);
}

static void add_vote(struct buffer *out, const json_t *data)
{
    const json_t *approvers = json_object_get(json_object_get(data, "vote"), "approvers");

    if (json_array_size(approvers) > 0) {
        buffer_append_string(out, ", approved by ");
        add_list(out, data, approvers, add_approver);
    }
}

static void add_wait(struct buffer *out, const json_t *data)
{
    bool is_one = json_array_size(json_object_get(data, "images")) == 1 &&
                  !bytes_equal_string(json_member_bytes(data, "kind"), "sync");

    buffer_append_string(out, is_one ? "waits" : "wait");
}

static bool is_rollback(const json_t *data)
{
    return bytes_equal_string(json_member_bytes(data, "kind"), "rollback");
}

static void add_enter(struct buffer *out, const json_t *data)
{
    buffer_append_string(out, is_rollback(data) ? "return to" : "enter");
}

static void add_entered(struct buffer *out, const json_t *data)
{
    buffer_append_string(out, is_rollback(data) ? "returned to" : "entered");
}

/* What a hold applies to: "prod/shop/web in stage prod of pipeline shop", or parts of that. */
static void add_scope(struct buffer *out, const json_t *data)
{
    static const struct {
        const char *name, *joint, *noun;
    } parts[] = {
        {"repositories", "", ""}, {"stage", " in ", "stage "}, {"pipeline", " of ", "pipeline "}};
    size_t start = out->size;

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (text_of(data, parts[i].name).size > 0) {
            buffer_print(out, "%s%s", out->size > start ? parts[i].joint : "", parts[i].noun);
            add_name(out, text_of(data, parts[i].name));
        }
    }
    if (out->size == start) {
        buffer_append_string(out, "all stages");
    }
}

/* What an exception covers: "CVE-2026-1111 (libssl3) in prod/shop/web". */
static void add_accepted(struct buffer *out, const json_t *data)
{
    add_name(out, text_of(data, "vulnerability"));
    if (text_of(data, "package").size > 0) {
        buffer_append_string(out, " (");
        add_name(out, text_of(data, "package"));
        buffer_append_byte(out, ')');
    }
    buffer_append_string(out, " in ");
    add_name(out, text_of(data, "repositories"));
}

static void add_changed(struct buffer *out, const json_t *data)
{
    struct bytes change = text_of(data, "change");

    buffer_append_string(out, bytes_equal_string(change, "more_severe") ? "became more severe"
                              : bytes_equal_string(change, "fixable")   ? "can now be fixed"
                                                                        : "was found");
}

/* What else an event about a vulnerability stands for. */
static void add_others(struct buffer *out, const json_t *data)
{
    size_t n_places = json_array_size(member(data, "other_places"));
    uint64_t n = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        n += (uint64_t)json_member_int(json_object_get(member(data, "more"), severity_names[i]),
                                       "count", 0);
    }
    if (n > 0) {
        buffer_print(out, "; other vulnerabilities: %" PRIu64, n);
    }
    if (n_places > 0) {
        buffer_print(out, "; other repositories: %zu", n_places);
    }
}

/* A switch-over changes the role of each site. */
static void add_site_change(struct buffer *out, const json_t *data)
{
    struct bytes role = text_of(data, "role");

    if (bytes_equal(role, json_member_bytes(json_object_get(data, "before"), "role"))) {
        buffer_append_string(out, "changed the settings of the site ");
        add_name(out, text_of(data, "object"));
        return;
    }
    buffer_append_string(out, "made ");
    add_name(out, text_of(data, "object"));
    buffer_append_string(out, bytes_equal_string(role, "standby") ? " the standby site"
                                                                  : " the active site");
}

/* The first document of a pipeline has an empty "previous". */
static void add_created_or_changed(struct buffer *out, const json_t *data)
{
    const json_t *previous = member(data, "previous");

    buffer_append_string(
        out, json_is_string(previous) && json_string_length(previous) == 0 ? "created" : "changed");
}

/* The object of an owner's record and the subject of a vote are a kind and a name. This makes "the
 * retention rule builds" of "retention builds". */
static void add_setting(struct buffer *out, struct bytes setting)
{
    static const struct {
        const char *start, *words;
    } starts[] = {
        {"retention ", "the retention rule "}, {"pipeline ", "pipeline "},
        {"untagged", "the setting untagged"},  {"history", "the setting history"},
        {"import ", "an import into "},        {"", "the "},
    };
    size_t i = 0;

    while (starts[i].start[0] != '\0' &&
           !bytes_starts_with(setting, bytes_of_string(starts[i].start))) {
        i++;
    }
    buffer_append_string(out, starts[i].words);
    add_cut(out, bytes_slice(setting, strlen(starts[i].start), setting.size), NAME_SIZE);
}

static void add_owned(struct buffer *out, const json_t *data)
{
    add_setting(out, json_member_bytes(data, "object"));
}

/* What a vote is about: "a change to pipeline shop", "a change to the exception e1 in pipeline
 * shop". The author follows, unless the sentence begins with them. */
static void add_change(struct buffer *out, const json_t *data)
{
    struct bytes subject = text_of(data, "subject"), author = text_of(data, "author");
    bool is_deletion = bytes_starts_with(subject, BYTES_LITERAL("deletion of "));

    if (!is_deletion && !bytes_starts_with(subject, BYTES_LITERAL("import "))) {
        buffer_append_string(out, "a change to ");
    }
    if (subject.size > 0) {
        add_setting(out, subject);
    }
    if (!is_deletion) {
        buffer_append_string(out, subject.size > 0 ? " in pipeline " : "pipeline ");
        add_name(out, text_of(data, "pipeline"));
    }
    if (author.size > 0 && json_object_get(data, "vote") == NULL &&
        !bytes_equal(author, json_member_bytes(data, "actor"))) {
        buffer_append_string(out, ", proposed by ");
        add_name(out, author);
    }
}

/* "sha256:0123456789ab (now dev/web:1.0) in dev/web". Only the audit trail adds "known_as". */
static void add_quarantined(struct buffer *out, const json_t *data)
{
    add_digest(out, data);
    if (text_of(data, "known_as").size > 0) {
        buffer_append_string(out, " (now ");
        add_name(out, text_of(data, "known_as"));
        buffer_append_byte(out, ')');
    }
    if (text_of(data, "repositories").size > 0) {
        buffer_append_string(out, " in ");
        add_name(out, text_of(data, "repositories"));
    }
}

static void add_passed(struct buffer *out, const json_t *data)
{
    buffer_append_string(out, json_is_true(member(data, "passed")) ? "passed" : "did not pass");
}

static const struct {
    const char *name;
    void (*add)(struct buffer *out, const json_t *data);
} words[] = {
    {"actor", add_actor},
    {"digest", add_digest},
    {"images", add_images},
    {"approvers", add_approvers},
    {"wait", add_wait},
    {"enter", add_enter},
    {"entered", add_entered},
    {"scope", add_scope},
    {"changed", add_changed},
    {"others", add_others},
    {"accepted", add_accepted},
    {"site_change", add_site_change},
    {"removal", add_removal},
    {"passed", add_passed},
    {"owned", add_owned},
    {"change", add_change},
    {"quarantined", add_quarantined},
    {"created_or_changed", add_created_or_changed},
};

static void add_word(struct buffer *out, const json_t *data, const char *name)
{
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(words[i].name, name) == 0) {
            words[i].add(out, data);
            return;
        }
    }
    if (!event_sentence_time(out, text_of(data, name))) {
        add_name(out, text_of(data, name));
    }
}

/* --- sentences -------------------------------------------------------------------------------- */

static void add_text(struct buffer *out, const json_t *data, const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '{') {
            size_t n = strcspn(at + 1, "}");
            char name[32];

            letters_copy(name, sizeof name, at + 1, n);
            add_word(out, data, name);
            at += n + 1;
        } else {
            buffer_append_byte(out, (uint8_t)*at);
        }
    }
}

static void add_form(struct buffer *out, const json_t *data, const struct sentence_form *form)
{
    const json_t *quote = form->quote != NULL ? member(data, form->quote) : NULL;
    bool removes = form->removal != NULL &&
                   (has_entries(data, "withdrawn") || has_entries(data, "deleted_tags"));

    add_text(out, data, removes && !has_entries(data, "images") ? form->removal : form->text);
    if (removes && has_entries(data, "images")) {
        buffer_append_string(out, ", with ");
        add_leaving(out, data);
    }
    add_vote(out, data);
    if (form->named != NULL && text_of(data, form->named).size > 0) {
        buffer_print(out, " (%s ", form->named);
        add_name(out, text_of(data, form->named));
        buffer_append_byte(out, ')');
    }
    if (json_is_integer(quote)) {
        buffer_print(out, ": %" JSON_INTEGER_FORMAT, json_integer_value(quote));
    } else if (form->quote != NULL && json_string_length(quote) > 0) {
        const char *text = json_string_value(quote);
        char shown[REMEDY_SIZE];

        /* A "text" is one of our own stored messages, unless the service of a gate wrote it. */
        if (strcmp(form->quote, "text") == 0 && strncmp(form->type, "webhook.", 8) != 0) {
            text = remedy_respell_in_error(text, shown, sizeof shown);
        }
        buffer_append_string(out, ": ");
        add_cut(out, bytes_of_string(text), QUOTE_SIZE);
    }
}

/* What the stage's record says against a promotion (promotion/evaluation/history_check.h). */
static void add_warning(struct buffer *out, const json_t *data)
{
    struct bytes text = json_member_bytes(member(data, "warning"), "text");

    if (text.size > 0) {
        buffer_append_string(out, "; warning: ");
        add_cut(out, text, EVENT_SENTENCE_MAX + 1);
    }
}

/* "admin changed the user alice". A type of a later version gets "gadget g1 polished, by admin". */
static void add_general(struct buffer *out, const json_t *data, struct bytes type)
{
    ptrdiff_t dot = bytes_find(type, '.');
    struct bytes start = bytes_slice(type, 0, dot < 0 ? type.size : (size_t)dot);
    struct bytes verb = bytes_slice(type, start.size + 1, type.size);
    const char *noun = sentence_noun_of(type);

    if (noun != NULL) {
        /* A robot is stored as a user who belongs to a person. */
        bool is_robot = bytes_equal_string(start, "user") && text_of(data, "person").size > 0;

        add_actor(out, data);
        buffer_print(out, " " BYTES_FMT " %s ", BYTES_ARG(verb), is_robot ? "the robot" : noun);
        add_name(out, json_member_bytes(data, "object"));
        add_vote(out, data);
        return;
    }
    add_name(out, start);
    add_text(out, data, text_of(data, "object").size > 0 ? " {object} " : " ");
    add_name(out, verb);
    add_text(out, data, text_of(data, "actor").size > 0 ? ", by {actor}" : "");
}

bool event_sentence_time(struct buffer *out, struct bytes text)
{
    char utc[CLOCK_TEXT_MAX];
    uint64_t ms;

    if (!bytes_ends_with(text, BYTES_LITERAL("Z")) || clock_parse(text, &ms) != OK) {
        return false;
    }
    clock_format(ms, utc);
    buffer_print(out, "%.10s %.5s UTC", utc, utc + strlen("2026-11-23T"));
    return true;
}

void event_sentence_fit(struct buffer *out, struct bytes text)
{
    add_cut(out, text, EVENT_SENTENCE_MAX + 1);
}

void event_sentence(struct buffer *out, const json_t *cloudevent)
{
    const json_t *data = json_object_get(cloudevent, "data");
    struct bytes type = json_member_bytes(cloudevent, "type");
    const struct sentence_form *form;
    struct buffer whole;

    if (bytes_starts_with(type, BYTES_LITERAL(EVENT_TYPE_PREFIX))) {
        type = bytes_slice(type, strlen(EVENT_TYPE_PREFIX), type.size);
    }
    form = sentence_form_of(type);
    buffer_init(&whole, (size_t)4 * EVENT_SENTENCE_MAX);
    if (form != NULL) {
        add_form(&whole, data, form);
        add_warning(&whole, data);
    } else {
        add_general(&whole, data, type);
    }
    event_sentence_fit(out, buffer_view(&whole));
    buffer_release(&whole);
}
