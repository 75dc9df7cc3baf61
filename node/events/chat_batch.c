#include "node/events/chat_batch.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/events/event.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/reports/severity.h"

#include <string.h>

constexpr unsigned WORK_MAX =
    2000;                         /* As in struct event_walk. A chat asks at most once a second. */
constexpr unsigned ALONE_MAX = 3; /* So few events get a message each. */
constexpr unsigned SHOWN_MAX = 3; /* Names in a list. */
constexpr unsigned TEXT_MAX = 1024;

/* The vulnerabilities of a batch. Objects serve as sets, in the order of their first mention. */
struct tally {
    const struct event_filter *filter;
    json_t *ids[SEVERITIES];
    /* Those that an event only counts may be the same in the next, so this is the most of any. */
    int64_t n_unnamed[SEVERITIES];
    json_t *repositories, *pipelines;
    size_t n_events;
    bool has_sums; /* An event stands for several vulnerabilities. */
};

static void set_add(json_t *set, const json_t *name)
{
    if (json_is_string(name)) {
        json_object_set_new(set, json_string_value(name), json_true());
    }
}

static void add_place(struct tally *tally, const json_t *place)
{
    set_add(tally->repositories, json_object_get(place, "repository"));
    set_add(tally->pipelines, json_object_get(place, "pipeline"));
}

static void add_severity(struct tally *tally, const json_t *details, size_t severity)
{
    const json_t *sum = json_object_get(json_object_get(details, "more"), severity_names[severity]);
    const json_t *ids = json_object_get(sum, "ids");
    int64_t n_unnamed = json_member_int(sum, "count", 0) - (int64_t)json_array_size(ids);

    if (bytes_equal_string(json_member_bytes(details, "severity"), severity_names[severity])) {
        set_add(tally->ids[severity], json_object_get(details, "vulnerability"));
    }
    for (size_t i = 0; i < json_array_size(ids); i++) {
        set_add(tally->ids[severity], json_array_get(ids, i));
    }
    if (n_unnamed > tally->n_unnamed[severity]) {
        tally->n_unnamed[severity] = n_unnamed;
    }
}

static void tally_add(struct tally *tally, const json_t *data)
{
    const json_t *details = json_object_get(data, "details");
    const json_t *others = json_object_get(details, "other_places");

    for (size_t i = 0; i < SEVERITIES; i++) {
        if (event_wants_severity(tally->filter, bytes_of_string(severity_names[i]))) {
            add_severity(tally, details, i);
        }
    }
    add_place(tally, data);
    for (size_t i = 0; i < json_array_size(others); i++) {
        add_place(tally, json_array_get(others, i));
    }
    tally->n_events++;
    tally->has_sums |= json_object_get(details, "more") != NULL;
}

/* "a, b, c and 4 more"; the caller's. */
static json_t *list_text(json_t *set, size_t n)
{
    void *at = json_object_iter(set);
    struct buffer text;
    json_t *string;
    size_t i = 0;

    buffer_init(&text, TEXT_MAX);
    for (; at != NULL && i < SHOWN_MAX; at = json_object_iter_next(set, at)) {
        buffer_print(&text, "%s%s", i++ > 0 ? ", " : "", json_object_iter_key(at));
    }
    if (n > i) {
        buffer_print(&text, " and %zu more", n - i);
    }
    string = json_of_text(buffer_view(&text));
    buffer_release(&text);
    return string;
}

/* The data of the line "vulnerability.summary" (sentence.c); the caller's. A vulnerability that
 * came with several severities counts once, with the worst. */
static json_t *tally_json(const struct tally *tally)
{
    json_t *all = json_object(), *data;
    struct buffer counts;
    size_t total = 0;

    buffer_init(&counts, TEXT_MAX);
    for (size_t i = 0; i < SEVERITIES; i++) {
        size_t before = json_object_size(all), n;

        json_object_update_missing(all, tally->ids[i]);
        n = json_object_size(all) - before + (size_t)tally->n_unnamed[i];
        if (n > 0) {
            buffer_print(&counts, "%s%s%zu %s", total > 0 ? ", " : "",
                         tally->n_unnamed[i] > 0 ? "at least " : "", n, severity_names[i]);
        }
        total += n;
    }
    /* The pipeline is for the link. */
    data = json_pack("{s:o, s:o, s:o, s:s?}", "counts", json_of_text(buffer_view(&counts)),
                     "places",
                     list_text(tally->repositories, json_object_size(tally->repositories)), "worst",
                     list_text(all, total), "pipeline",
                     json_object_iter_key(json_object_iter(tally->pipelines)));
    buffer_release(&counts);
    json_decref(all);
    return data;
}

static void add_event(const struct event *event, struct tally *tally, json_t *lines,
                      struct event *batch)
{
    if (strcmp(event->type, EVENT_VULNERABILITY) == 0) {
        tally_add(tally, event->data);
    } else {
        json_array_append_new(lines,
                              json_pack("{s:s, s:O}", "type", event->type, "data", event->data));
    }
    batch->number = event->number;
    batch->time_ms = event->time_ms;
    memcpy(batch->id, event->id, sizeof batch->id);
}

/* The lane counts gaps, and the sender lets a promotion's events wait for its receipts. */
static bool needs_own_turn(struct catalog_txn *txn, const struct event *event)
{
    return strcmp(event->type, EVENT_DROPPED) == 0 ||
           stage_receipts_are_pending(txn, json_member_bytes(event->data, "promotion"));
}

bool chat_batch_gather(struct catalog_txn *txn, const struct webhook_record *webhook,
                       const struct event *first, struct event *out)
{
    struct event_walk walk = {first->number, event_filter_of(txn, webhook), WORK_MAX};
    struct tally tally = {&walk.filter, .repositories = json_object(), .pipelines = json_object()};
    bool is_open = !needs_own_turn(txn, first), is_batch;
    json_t *lines = json_array();
    struct event event;

    *out = (struct event){.type = EVENT_BATCH};
    for (size_t i = 0; i < SEVERITIES; i++) {
        tally.ids[i] = json_object();
    }
    add_event(first, &tally, lines, out);
    while (is_open && json_array_size(lines) + (tally.n_events > 0) < CHAT_BATCH_LINES_MAX &&
           event_walk_next(txn, &walk, &event)) {
        is_open = !needs_own_turn(txn, &event);
        if (is_open) {
            add_event(&event, &tally, lines, out);
        }
        event_release(&event);
    }
    is_batch = tally.n_events > 1 || tally.has_sums ||
               json_array_size(lines) + tally.n_events > ALONE_MAX;
    if (is_batch && tally.n_events > 0) {
        json_array_append_new(lines, json_pack("{s:s, s:o}", "type", "vulnerability.summary",
                                               "data", tally_json(&tally)));
    }
    if (is_batch) {
        out->data =
            json_pack("{s:O, s:b}", "lines", lines, "has_vulnerabilities", tally.n_events > 0);
    }
    for (size_t i = 0; i < SEVERITIES; i++) {
        json_decref(tally.ids[i]);
    }
    json_decref(tally.repositories);
    json_decref(tally.pipelines);
    json_decref(lines);
    return is_batch;
}
