#include "node/events/formats.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/escape.h"
#include "base/json.h"
#include "node/events/chat_batch.h"
#include "node/events/chat_text.h"
#include "node/events/event.h"
#include "node/events/sentence.h"
#include "store/catalog/events/webhooks.h"

#include <stdio.h>

constexpr unsigned LINK_MAX = 2048;
#define LINK_TITLE "Open in Caisson"
/* In bytes. GitHub refuses a client_payload of 64 KB or more. */
constexpr unsigned PAYLOAD_MAX = 60000;

static json_t *string_of(struct bytes text)
{
    json_t *string = json_stringn(text.size > 0 ? (const char *)text.data : "", text.size);

    return string != NULL ? string : json_string("");
}

static json_t *time_of(const struct event *event)
{
    char text[CLOCK_TEXT_MAX];

    clock_format(event->time_ms, text);
    return json_string(text);
}

/* The cluster's id, from the cursor. */
static struct bytes cluster_of(const struct event *event)
{
    return bytes_of(event->id, strcspn(event->id, "-"));
}

/* --- CloudEvents ------------------------------------------------------------------------------ */

static bool is_about_waiting_change(const struct event *event)
{
    return strcmp(event->type, "policy.change-proposed") == 0 ||
           strcmp(event->type, "policy.change-approved") == 0;
}

/* The view of the web page that says more (node/serve/page/views.js). */
static json_t *link_of(const struct event *event, const struct event_origin *origin)
{
    struct bytes promotion = json_member_bytes(event->data, "promotion");
    struct bytes pipeline = json_member_bytes(event->data, "pipeline");
    struct bytes repository = json_member_bytes(event->data, "repository");
    struct bytes revision = json_member_bytes(json_object_get(event->data, "details"), "revision");
    struct buffer link;
    json_t *text;

    buffer_init(&link, LINK_MAX);
    buffer_append(&link, origin->url);
    if (promotion.size > 0) {
        buffer_append_string(&link, "/#/promotion/");
        escape_append(&link, promotion);
    } else if (pipeline.size > 0) {
        buffer_append_string(&link, strncmp(event->type, "policy.", 7) == 0 ? "/#/pipeline/"
                                                                            : "/#/board/");
        escape_append(&link, pipeline);
        if (revision.size > 0 && is_about_waiting_change(event)) {
            buffer_append_string(&link, "?revision=");
            escape_append(&link, revision);
        }
    } else if (repository.size > 0) {
        buffer_append_string(&link, "/#/repository/");
        escape_append(&link, repository);
    } else {
        buffer_append_string(&link,
                             strncmp(event->type, "member.", 7) == 0 ? "/#/cluster" : "/#/audit");
    }
    text = origin->url.size > 0 ? string_of(buffer_view(&link)) : json_null();
    buffer_release(&link);
    return text;
}

json_t *event_cloudevent(const struct event *event, const struct event_origin *origin)
{
    json_t *data = event->data != NULL ? json_copy(event->data) : json_object(), *cloudevent;

    json_object_set_new(data, "registry", string_of(origin->registry));
    json_object_set_new(data, "link", link_of(event, origin));
    /* Receivers know a repeat by source and id, so the source names no node and no host. */
    cloudevent = json_pack(
        "{s:s, s:s, s:o, s:s+, s:o, s:s, s:o}", "specversion", "1.0", "id", event->id, "source",
        json_sprintf("urn:caisson:cluster:" BYTES_FMT, BYTES_ARG(cluster_of(event))), "type",
        EVENT_TYPE_PREFIX, event->type, "time", time_of(event), "datacontenttype",
        "application/json", "data", data);
    CHECK(cloudevent != NULL);
    if (event->subject[0] != '\0') { /* An empty one is not allowed. */
        json_object_set_new(cloudevent, "subject", json_string(event->subject));
    }
    return cloudevent;
}

/* --- plain JSON ------------------------------------------------------------------------------- */

static size_t size_of(const json_t *value)
{
    return json_dumpb(value, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY);
}

/* The name of the object's largest member, borrowed from it. NULL: the object is empty. */
static const char *largest_member(json_t *object)
{
    const char *key, *largest = NULL;
    const json_t *value;
    size_t most = 0;

    json_object_foreach(object, key, value)
    {
        size_t size = size_of(value);

        if (size > most) {
            most = size;
            largest = key;
        }
    }
    return largest;
}

/* GitHub's repository_dispatch takes only these two members, and at most ten in client_payload; a
 * CloudEvent has eight. GitLab's pipeline trigger passes on any object, unless it has a member such
 * as "ref" or "id" that is also a parameter of the trigger. */
static json_t *dispatch_of(const struct event *event, const struct event_origin *origin)
{
    json_t *payload = event_cloudevent(event, origin), *data = json_object_get(payload, "data");
    json_t *omitted = json_array();
    const char *key;

    while (size_of(payload) > PAYLOAD_MAX && (key = largest_member(data)) != NULL) {
        json_array_append_new(omitted, json_string(key));
        json_object_del(data, key);
    }
    if (json_array_size(omitted) > 0) {
        json_object_set(data, "omitted", omitted);
    }
    json_decref(omitted);
    return json_pack("{s:s+, s:o}", "event_type", EVENT_TYPE_PREFIX, event->type, "client_payload",
                     payload);
}

/* --- docker-registry's envelope --------------------------------------------------------------- */

/* A removed tag has no digest: with one, receivers take the image itself for deleted. */
static json_t *target_of(const struct event *event, const struct event_origin *origin, bool is_push)
{
    struct bytes repository = json_member_bytes(event->data, "repository");
    struct bytes digest = json_member_bytes(event->data, "digest");
    json_t *target = json_pack("{s:o, s:o}", "repository", string_of(repository), "tag",
                               string_of(json_member_bytes(event->data, "tag")));

    if (is_push) {
        json_object_set_new(target, "digest", string_of(digest));
        json_object_set_new(target, "url",
                            json_sprintf(BYTES_FMT "/v2/" BYTES_FMT "/manifests/" BYTES_FMT,
                                         BYTES_ARG(origin->url), BYTES_ARG(repository),
                                         BYTES_ARG(digest)));
    }
    if (event->size > 0) {
        json_object_set_new(target, "mediaType", json_string(event->media_type));
        json_object_set_new(target, "size", json_integer((json_int_t)event->size));
        json_object_set_new(target, "length", json_integer((json_int_t)event->size));
    }
    return target;
}

static json_t *envelope_of(const struct event *event, const struct event_origin *origin)
{
    bool is_push = strcmp(event->type, EVENT_TAGGED) == 0;

    if (strcmp(event->type, EVENT_TEST) == 0) {
        return json_pack("{s:[]}", "events");
    }
    return json_pack("{s:[{s:s, s:o, s:s, s:o, s:{s:s, s:o, s:s, s:s}, s:{s:o}, s:{s:o, s:o}}]}",
                     "events", "id", event->id, "timestamp", time_of(event), "action",
                     is_push ? "push" : "delete", "target", target_of(event, origin, is_push),
                     "request", "id", event->id, "host", string_of(origin->registry), "method",
                     is_push ? "PUT" : "DELETE", "useragent", "caisson", "actor", "name",
                     string_of(json_member_bytes(event->data, "actor")), "source", "addr",
                     string_of(origin->registry), "instanceID", string_of(cluster_of(event)));
}

/* --- chats ------------------------------------------------------------------------------------ */

static json_t *chat_text_of(const char *sentence, enum chat_syntax syntax)
{
    struct buffer text;
    json_t *string;

    buffer_init(&text, CHAT_TEXT_MAX);
    chat_text_append(&text, sentence, syntax);
    string = string_of(buffer_view(&text));
    buffer_release(&text);
    return string;
}

/* Slack and Mattermost escape differently, and each reads its own part: Slack shows the blocks and
 * takes the text only for notifications, Mattermost shows the text and knows no blocks. */
static json_t *slack_message(const json_t *lines)
{
    json_t *blocks = json_array(), *message;
    const json_t *line;
    struct buffer text;
    size_t i;

    buffer_init(&text, WEBHOOK_BODY_MAX);
    json_array_foreach(lines, i, line)
    {
        const char *sentence = json_member_string(line, "sentence");
        const char *link = json_member_string(line, "link");

        buffer_append_string(&text, i > 0 ? "\n" : "");
        chat_text_append(&text, sentence, CHAT_MARKDOWN);
        json_array_append_new(blocks,
                              json_pack("{s:s, s:{s:s, s:o, s:b}}", "type", "section", "text",
                                        "type", "plain_text", "text",
                                        chat_text_of(sentence, CHAT_ENTITIES), "emoji", false));
        if (link != NULL) {
            buffer_print(&text, "\n<%s|" LINK_TITLE ">", link);
            json_array_append_new(blocks, json_pack("{s:s, s:[{s:s, s:o}]}", "type", "context",
                                                    "elements", "type", "mrkdwn", "text",
                                                    json_sprintf("<%s|" LINK_TITLE ">", link)));
        }
    }
    message = json_pack("{s:o, s:o, s:b}", "text", string_of(buffer_view(&text)), "blocks", blocks,
                        "unfurl_links", false);
    buffer_release(&text);
    return message;
}

/* NULL if the line has no link. */
static json_t *teams_action(const json_t *line)
{
    return json_pack("{s:s, s:s, s:s}", "type", "Action.OpenUrl", "title", LINK_TITLE, "url",
                     json_member_string(line, "link"));
}

/* A TextRun, since a TextBlock is Markdown. One line has a button; of several, each is a link. */
static json_t *teams_message(const json_t *lines)
{
    json_t *body = json_array(), *actions = json_array(), *card;
    const bool is_alone = json_array_size(lines) == 1;
    const json_t *line;
    size_t i;

    json_array_foreach(lines, i, line)
    {
        json_array_append_new(
            body, json_pack("{s:s, s:[{s:s, s:o, s:o*}]}", "type", "RichTextBlock", "inlines",
                            "type", "TextRun", "text",
                            chat_text_of(json_member_string(line, "sentence"), CHAT_PLAIN),
                            "selectAction", is_alone ? NULL : teams_action(line)));
        if (is_alone) {
            json_array_append_new(actions, teams_action(line));
        }
    }
    card = json_pack("{s:s, s:s, s:s, s:o, s:o}", "$schema",
                     "http://adaptivecards.io/schemas/adaptive-card.json", "type", "AdaptiveCard",
                     "version", "1.4", "body", body, "actions", actions);
    return json_pack("{s:s, s:[{s:s, s:n, s:o}]}", "type", "message", "attachments", "contentType",
                     "application/vnd.microsoft.card.adaptive", "contentUrl", "content", card);
}

/* {"sentence", "link"}. */
static json_t *line_of(const struct event *event, const struct event_origin *origin)
{
    json_t *cloudevent = event_cloudevent(event, origin), *line;
    struct buffer sentence;

    buffer_init(&sentence, EVENT_SENTENCE_MAX);
    event_sentence(&sentence, cloudevent);
    line = json_pack("{s:o, s:O}", "sentence", string_of(buffer_view(&sentence)), "link",
                     json_object_get(json_object_get(cloudevent, "data"), "link"));
    buffer_release(&sentence);
    json_decref(cloudevent);
    return line;
}

static json_t *message_of(const struct event *event, const struct event_origin *origin,
                          json_t *(*wrap)(const json_t *lines))
{
    json_t *lines = json_array(), *message;
    const json_t *part;
    size_t i;

    if (strcmp(event->type, EVENT_BATCH) != 0) {
        json_array_append_new(lines, line_of(event, origin));
    }
    json_array_foreach(json_object_get(event->data, "lines"), i, part)
    {
        struct event one = {.data = json_object_get(part, "data")};

        snprintf(one.type, sizeof one.type, "%s", json_member_string(part, "type"));
        json_array_append_new(lines, line_of(&one, origin));
    }
    message = wrap(lines);
    json_decref(lines);
    return message;
}

bool webhook_format_takes(enum webhook_format format, const char *type)
{
    return format != WEBHOOK_DOCKER_REGISTRY || strcmp(type, EVENT_TAGGED) == 0 ||
           strcmp(type, EVENT_UNTAGGED) == 0 || strcmp(type, EVENT_TEST) == 0;
}

const char *webhook_body(enum webhook_format format, const struct event *event,
                         const struct event_origin *origin, struct buffer *out)
{
    const char *content_type = "application/json";
    json_t *body;

    if (!webhook_format_takes(format, event->type)) {
        return NULL;
    }
    if (format == WEBHOOK_CLOUDEVENTS) {
        content_type = "application/cloudevents+json";
        body = event_cloudevent(event, origin);
    } else if (format == WEBHOOK_DOCKER_REGISTRY) {
        content_type = "application/vnd.docker.distribution.events.v2+json";
        body = envelope_of(event, origin);
    } else if (format == WEBHOOK_JSON) {
        body = dispatch_of(event, origin);
    } else {
        body = message_of(event, origin, format == WEBHOOK_SLACK ? slack_message : teams_message);
    }
    if (body == NULL) {
        return NULL;
    }
    json_write(out, body);
    json_decref(body);
    return content_type;
}
