#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/time_zone.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "store/catalog/level.h"

#include <stdio.h>

/* "window": the times at which promotions may enter. Time spans are weekly ({"days": ["mon",
 * "tue"], "from": "09:00", "to": "17:00"}) or once ({"since": .., "until": ..}, RFC 3339); the gate
 * is open during any span of "allow" (without a list: always) and none of "deny". A span whose end
 * is not after its start continues into the next day.
 *
 * Weekly times are local: by a fixed "offset" from UTC, or by the name of a time zone ("tz") and
 * its "tzRule" and "tzExceptions". apply must not look up the rules of a time zone, which change
 * and differ between nodes: the node that takes a new policy looks the rule up and writes it into
 * the document. */

constexpr int SPANS_MAX = 16;
constexpr uint64_t MINUTE_MS = 60000;
constexpr unsigned DAY_MINUTES = 1440;
constexpr unsigned WEEK_MINUTES = 7 * DAY_MINUTES;
/* The search for the next opening goes from edge to edge of the spans, at most this often. */
constexpr int EDGES_MAX = 1000;

struct window_span {
    uint64_t since_ms, until_ms; /* For a single span; 0: weekly. */
    unsigned days;               /* A bit for each day, from Monday. */
    unsigned from, minutes;      /* Start minute of the day, and length. */
};

struct window_settings {
    struct window_span allow[SPANS_MAX], deny[SPANS_MAX];
    size_t n_allow, n_deny;
    struct time_zone zone; /* For an offset: without summer time. */
};

/* --- the document ----------------------------------------------------------------------------- */

/* "09:30"; "24:00" is the end of the day. */
static bool parse_minutes(const char *text, unsigned *out)
{
    unsigned hours, minutes;

    if (text == NULL || strlen(text) != 5 || text[2] != ':' || strspn(text, "0123456789") != 2 ||
        strspn(text + 3, "0123456789") != 2) {
        return false;
    }
    hours = (unsigned)(text[0] - '0') * 10 + (unsigned)(text[1] - '0');
    minutes = (unsigned)(text[3] - '0') * 10 + (unsigned)(text[4] - '0');
    *out = hours * 60 + minutes;
    return minutes < 60 && *out <= DAY_MINUTES;
}

static enum error parse_offset(const struct gate_document *document, const char *text, int *out,
                               struct reason *why)
{
    unsigned minutes = 0;

    if ((text[0] != '+' && text[0] != '-') || !parse_minutes(text + 1, &minutes) ||
        minutes > 14 * 60) {
        return fail(why, ERROR_INVALID,
                    "%s: offset must be hours and minutes east of UTC, such as \"+01:00\"; for "
                    "daylight saving time, use tz",
                    document->place);
    }
    *out = text[0] == '+' ? (int)minutes : -(int)minutes;
    return OK;
}

static enum error parse_zone(const struct gate_document *document, struct time_zone *out,
                             struct reason *why)
{
    const char *offset = NULL, *name = NULL, *rule = NULL;
    enum error error = document_string(document->object, document->place, "offset", &offset, why);

    if (error == OK) {
        error = document_string(document->object, document->place, "tz", &name, why);
    }
    if (error == OK) {
        error = document_string(document->object, document->place, "tzRule", &rule, why);
    }
    if (error == OK && ((offset != NULL && name != NULL) || (name == NULL) != (rule == NULL))) {
        error = fail(why, ERROR_INVALID, "%s: specify offset or tz (the node adds the matching %s)",
                     document->place, field_name("tzRule"));
    }
    if (error != OK || (offset == NULL && rule == NULL)) {
        return error;
    }
    if (offset != NULL) {
        return parse_offset(document, offset, &out->standard, why);
    }
    error = time_zone_parse(rule, out, why);
    if (error != OK) {
        reason_prefix(why, "%s", document->place);
    }
    return error;
}

static enum error parse_days(const json_t *object, const char *place, unsigned *out,
                             struct reason *why)
{
    static const char *const names[] = {"mon", "tue", "wed", "thu", "fri", "sat", "sun"};
    const json_t *days = json_object_get(object, "days");
    enum error error;
    size_t i, k;

    if (days == NULL) {
        *out = 127;
        return OK;
    }
    error = document_names(days, place, "days", why);
    for (i = 0; error == OK && i < json_array_size(days); i++) {
        for (k = 0; k < 7 && strcmp(json_string_value(json_array_get(days, i)), names[k]) != 0;) {
            k++;
        }
        if (k == 7) {
            return fail(why, ERROR_INVALID,
                        "%s: the valid days are mon, tue, wed, thu, fri, sat, sun", place);
        }
        *out |= 1u << k;
    }
    return error;
}

static enum error parse_weekly(const json_t *object, const char *place, struct window_span *out,
                               struct reason *why)
{
    static const char *const allowed[] = {"days", "from", "to", NULL};
    const char *from = "00:00", *to = "24:00";
    unsigned end = 0;
    enum error error = document_check_members(object, place, allowed, NULL, why);

    if (error == OK) {
        error = parse_days(object, place, &out->days, why);
    }
    if (error == OK) {
        error = document_string(object, place, "from", &from, why);
    }
    if (error == OK) {
        error = document_string(object, place, "to", &to, why);
    }
    if (error != OK) {
        return error;
    }
    if (!parse_minutes(from, &out->from) || !parse_minutes(to, &end) || out->from == DAY_MINUTES ||
        out->from == end) {
        return fail(why, ERROR_INVALID,
                    "%s: from and to must be two different times of the day, such as \"09:00\" "
                    "and \"17:30\"",
                    place);
    }
    out->minutes = end > out->from ? end - out->from : end + DAY_MINUTES - out->from;
    return OK;
}

static enum error parse_once(const json_t *object, const char *place, const char *const *allowed,
                             struct window_span *out, struct reason *why)
{
    const char *since = "", *until = "";
    enum error error = document_check_members(object, place, allowed, NULL, why);

    if (error == OK) {
        error = document_string(object, place, "since", &since, why);
    }
    if (error == OK) {
        error = document_string(object, place, "until", &until, why);
    }
    if (error != OK) {
        return error;
    }
    if (clock_parse(bytes_of_string(since), &out->since_ms) != OK ||
        clock_parse(bytes_of_string(until), &out->until_ms) != OK ||
        out->until_ms <= out->since_ms) {
        return fail(why, ERROR_INVALID,
                    "%s: since and until must be two times, the earlier first, such as "
                    "\"2026-12-24T18:00:00+01:00\"",
                    place);
    }
    return OK;
}

static enum error parse_spans(const struct gate_document *document, const char *key,
                              struct window_span *spans, size_t *n, struct reason *why)
{
    static const char *const once[] = {"since", "until", NULL};
    const json_t *list = json_object_get(document->object, key), *object;
    char place[320];
    enum error error = OK;

    if (list == NULL) {
        return OK;
    }
    if (!json_is_array(list) || json_array_size(list) == 0 || json_array_size(list) > SPANS_MAX) {
        return fail(why, ERROR_INVALID, "%s: %s must be a list of 1 to %d time ranges",
                    document->place, key, SPANS_MAX);
    }
    for (; *n < json_array_size(list) && error == OK; (*n)++) {
        object = json_array_get(list, *n);
        snprintf(place, sizeof place, "%s, %s %zu", document->place, key, *n + 1);
        error = json_object_get(object, "since") != NULL || json_object_get(object, "until") != NULL
                    ? parse_once(object, place, once, &spans[*n], why)
                    : parse_weekly(object, place, &spans[*n], why);
    }
    return error;
}

static enum error parse_exceptions(const struct gate_document *document, struct time_zone *zone,
                                   struct reason *why)
{
    static const char *const allowed[] = {"since", "until", "offset", NULL};
    const json_t *list = json_object_get(document->object, "tzExceptions");
    enum error error = OK;

    if (list != NULL && (document->level < LEVEL_12 || !json_is_array(list) ||
                         json_array_size(list) > TIME_ZONE_EXCEPTIONS_MAX ||
                         json_object_get(document->object, "tz") == NULL)) {
        return fail(why, ERROR_INVALID,
                    "%s: remove %s and %s, because the cluster adds them for a tz", document->place,
                    field_name("tzRule"), field_name("tzExceptions"));
    }
    while (zone->n_exceptions < json_array_size(list) && error == OK) {
        const json_t *object = json_array_get(list, zone->n_exceptions);
        const char *offset = json_member_string(object, "offset");
        struct window_span span = {};
        int minutes = 0;

        error = parse_once(object, document->place, allowed, &span, why);
        error = error != OK ? error
                            : parse_offset(document, offset != NULL ? offset : "", &minutes, why);
        zone->exceptions[zone->n_exceptions++] =
            (struct time_zone_exception){span.since_ms, span.until_ms, minutes};
    }
    return error;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct window_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = parse_zone(document, &settings->zone, why);

    if (error == OK) {
        error = parse_exceptions(document, &settings->zone, why);
    }
    if (error == OK) {
        error = parse_spans(document, "allow", settings->allow, &settings->n_allow, why);
    }
    if (error == OK) {
        error = parse_spans(document, "deny", settings->deny, &settings->n_deny, why);
    }
    if (error == OK && settings->n_allow == 0 && settings->n_deny == 0) {
        return fail(why, ERROR_INVALID, "%s is always open: specify allow or deny",
                    document->place);
    }
    return error;
}

/* --- deciding --------------------------------------------------------------------------------- */

/* The minute of the local week, from Monday 00:00. 1 January 1970 was a Thursday. */
static unsigned minute_of_week(const struct window_settings *settings, uint64_t time_ms)
{
    unsigned offset = (unsigned)(time_zone_offset(&settings->zone, time_ms) + (int)WEEK_MINUTES);

    return (unsigned)((time_ms / MINUTE_MS + 3 * DAY_MINUTES + offset) % WEEK_MINUTES);
}

static bool span_has(const struct window_span *span, unsigned minute, uint64_t time_ms)
{
    unsigned day;

    if (span->until_ms != 0) {
        return time_ms >= span->since_ms && time_ms < span->until_ms;
    }
    for (day = 0; day < 7; day++) {
        unsigned start = day * DAY_MINUTES + span->from;

        if ((span->days & (1u << day)) != 0 &&
            (minute + WEEK_MINUTES - start) % WEEK_MINUTES < span->minutes) {
            return true;
        }
    }
    return false;
}

static bool is_in_any(const struct window_span *spans, size_t n, unsigned minute, uint64_t time_ms)
{
    size_t i;

    for (i = 0; i < n; i++) {
        if (span_has(&spans[i], minute, time_ms)) {
            return true;
        }
    }
    return false;
}

static bool is_open(const struct window_settings *settings, uint64_t time_ms)
{
    unsigned minute = minute_of_week(settings, time_ms);

    return (settings->n_allow == 0 ||
            is_in_any(settings->allow, settings->n_allow, minute, time_ms)) &&
           !is_in_any(settings->deny, settings->n_deny, minute, time_ms);
}

static uint64_t earlier(uint64_t edge, uint64_t candidate, uint64_t time_ms)
{
    return candidate > time_ms && candidate < edge ? candidate : edge;
}

/* The first start or end of a span after time_ms; UINT64_MAX if there is none. */
static uint64_t next_edge_of(const struct window_settings *settings,
                             const struct window_span *spans, size_t n, uint64_t time_ms)
{
    uint64_t edge = UINT64_MAX, minute_ms = time_ms - time_ms % MINUTE_MS;
    unsigned minute = minute_of_week(settings, time_ms), day, to;
    size_t i;

    for (i = 0; i < n; i++) {
        if (spans[i].until_ms != 0) {
            edge = earlier(edge, spans[i].since_ms, time_ms);
            edge = earlier(edge, spans[i].until_ms, time_ms);
            continue;
        }
        for (day = 0; day < 7; day++) {
            unsigned start = day * DAY_MINUTES + spans[i].from;

            to = (start + WEEK_MINUTES - minute) % WEEK_MINUTES;
            edge = earlier(edge, minute_ms + to * MINUTE_MS, time_ms);
            to = (start + spans[i].minutes + WEEK_MINUTES - minute) % WEEK_MINUTES;
            edge = earlier(edge, minute_ms + to * MINUTE_MS, time_ms);
        }
    }
    return edge;
}

/* The time when it next opens or closes; 0 if never, or not within EDGES_MAX edges. */
static uint64_t next_change(const struct window_settings *settings, uint64_t time_ms)
{
    bool was_open = is_open(settings, time_ms);
    unsigned steps;

    for (steps = 0; steps < EDGES_MAX; steps++) {
        uint64_t allow = next_edge_of(settings, settings->allow, settings->n_allow, time_ms);
        uint64_t deny = next_edge_of(settings, settings->deny, settings->n_deny, time_ms);
        uint64_t edge = allow < deny ? allow : deny;
        uint64_t zone = time_zone_next(&settings->zone, time_ms);

        if (edge == UINT64_MAX) {
            return 0;
        }
        time_ms = zone < edge ? zone : edge; /* Search again where local time jumps. */
        if (is_open(settings, time_ms) != was_open) {
            return time_ms;
        }
    }
    return 0;
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct window_settings *settings = input->gate->settings;
    uint64_t change = next_change(settings, input->now_ms);

    if (is_open(settings, input->now_ms)) {
        gate_say(out, change != 0 ? MESSAGE(SAY_WINDOW_CLOSES, change) : MESSAGE(SAY_WINDOW_OPEN));
    } else if (change != 0) {
        gate_wait(out, "WINDOW_CLOSED", MESSAGE(SAY_WINDOW_OPENS, change),
                  MESSAGE(FIX_WINDOW_OPENS));
        out->ready_ms = change;
    } else {
        gate_fail(out, "WINDOW_CLOSED", MESSAGE(SAY_WINDOW_OVER), MESSAGE(FIX_WINDOW_OVER));
    }
}

static const char *const members[] = {"allow",  "deny",         "offset", "tz",
                                      "tzRule", "tzExceptions", NULL};

const struct gate_kind gate_kind_window = {.name = "window",
                                           .members = members,
                                           .judges_withdrawals = true,
                                           .parse = parse,
                                           .decide = decide};
