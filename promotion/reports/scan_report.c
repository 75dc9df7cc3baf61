#include "promotion/reports/scan_report.h"

#include "base/digest.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/json_span.h"
#include "base/memory.h"
#include "promotion/reports/migrations/former_report.h"
#include "promotion/reports/severity.h"

#include <ctype.h>
#include <stdlib.h>

/* A search opens thousands of blobs, so they are read in one pass and without a tree. That takes
 * only the JSON that the builder writes: without spaces, and with no other keys. */

struct opening {
    const char *at, *end; /* The rest of the blob. */
    char *next;           /* The free part of the texts. Each is shorter than it is in the blob. */
    bool has_failed;      /* Then nothing is left to read. */
};

static bool refuse(struct opening *opening)
{
    opening->at = opening->end;
    opening->has_failed = true;
    return false;
}

static inline bool take(struct opening *opening, const char *word)
{
    size_t size = strlen(word);
    bool is_there = (size_t)(opening->end - opening->at) >= size &&
                    memcmp(opening->at, word, size) == 0;

    opening->at += is_there ? size : 0;
    return is_there;
}

static inline bool expect(struct opening *opening, const char *word)
{
    return take(opening, word) || refuse(opening);
}

/* After the opening bracket, or after a part: does another part follow? */
static inline bool has_next(struct opening *opening, bool is_first, const char *closing)
{
    return !opening->has_failed && !take(opening, closing) && (is_first || expect(opening, ","));
}

/* After the opening quote of a string that has escapes. */
static void take_escaped(struct opening *opening)
{
    const char *start = opening->at - 1, *at = opening->at;
    size_t size;
    struct bytes list;

    while (at < opening->end && *at != '"') {
        at += *at == '\\' && at + 1 < opening->end ? 2 : 1;
    }
    size = (size_t)(at - start) + 1;
    /* Only a list can be checked. The texts have room for it, since a key came before it. */
    if (at < opening->end) {
        opening->next[0] = '[';
        memcpy(opening->next + 1, start, size);
        opening->next[size + 1] = ']';
    }
    if (at == opening->end ||
        json_span_check(bytes_of(opening->next, size + 2), &list, NULL) != OK) {
        (void)refuse(opening);
        return;
    }
    opening->next += json_span_text(bytes_of(start, size), opening->next, size).size;
    opening->at = at + 1;
}

static const char *take_text(struct opening *opening)
{
    const char *text = opening->next, *quote;
    size_t size;

    if (!expect(opening, "\"")) {
        return "";
    }
    quote = memchr(opening->at, '"', (size_t)(opening->end - opening->at));
    size = quote != NULL ? (size_t)(quote - opening->at) : 0;
    if (quote == NULL || memchr(opening->at, '\\', size) != NULL) {
        take_escaped(opening);
    } else {
        opening->next = mempcpy(opening->next, opening->at, size);
        opening->at = quote + 1;
    }
    *opening->next++ = '\0';
    return text;
}

static struct scan_texts take_texts(struct opening *opening)
{
    const char *first = opening->next;

    (void)expect(opening, "[");
    for (bool is_first = true; has_next(opening, is_first, "]"); is_first = false) {
        (void)take_text(opening);
    }
    return (struct scan_texts){first, opening->next};
}

/* SIZE_MAX: there is none. */
static size_t take_number(struct opening *opening)
{
    size_t number = 0, n = 0;

    for (; n < 9 && opening->at < opening->end && isdigit((unsigned char)*opening->at); n++) {
        number = 10 * number + (size_t)(*opening->at++ - '0');
    }
    return n > 0 ? number : SIZE_MAX;
}

/* A text such as "7.5". */
static double take_score(struct opening *opening)
{
    size_t whole = expect(opening, "\"") ? take_number(opening) : SIZE_MAX;
    size_t tenths = expect(opening, ".") ? take_number(opening) : SIZE_MAX;

    return expect(opening, "\"") && whole <= 10 && tenths <= 9 ? (double)(10 * whole + tenths) / 10
                                                               : 0;
}

static size_t take_severity(struct opening *opening)
{
    const char *name = take_text(opening);

    for (size_t i = 0; i < SEVERITIES; i++) {
        if (strcmp(name, severity_names[i]) == 0) {
            return i;
        }
    }
    return severity_of(name);
}

static void read_package(struct opening *opening, struct scan_package *out)
{
    *out = (struct scan_package){};
    (void)expect(opening, "{");
    for (bool is_first = true; has_next(opening, is_first, "}"); is_first = false) {
        if (take(opening, "\"name\":")) {
            out->name = take_text(opening);
        } else if (take(opening, "\"version\":")) {
            out->version = take_text(opening);
        } else if (take(opening, "\"purls\":")) {
            out->purls = take_texts(opening);
        } else if (take(opening, "\"paths\":")) {
            out->paths = take_texts(opening);
        } else if (expect(opening, "\"modules\":")) {
            out->modules = take_texts(opening);
        }
    }
    /* Every row has both, which bounds the number of rows in a text. */
    if (out->name == NULL || out->version == NULL) {
        (void)refuse(opening);
    }
}

/* Returns the number of its package. */
static size_t read_finding(struct opening *opening, struct scan_finding *out)
{
    size_t package = SIZE_MAX;

    *out = (struct scan_finding){.severity = SEVERITY_UNKNOWN, .title = "", .url = ""};
    (void)expect(opening, "{");
    for (bool is_first = true; has_next(opening, is_first, "}"); is_first = false) {
        if (take(opening, "\"ids\":")) {
            out->ids = take_texts(opening);
        } else if (take(opening, "\"package\":")) {
            package = take_number(opening);
        } else if (take(opening, "\"severity\":")) {
            out->severity = take_severity(opening);
        } else if (take(opening, "\"fixable\":true")) {
            out->is_fixable = true;
        } else if (take(opening, "\"fixed\":")) {
            out->fixed = take_texts(opening);
        } else if (take(opening, "\"score\":")) {
            out->score = take_score(opening);
        } else if (take(opening, "\"title\":")) {
            out->title = take_text(opening);
        } else if (expect(opening, "\"url\":")) {
            out->url = take_text(opening);
        }
    }
    if (out->ids.first == out->ids.end || out->ids.first[0] == '\0' || package == SIZE_MAX) {
        (void)refuse(opening);
    }
    return package;
}

/* After the opening bracket of the findings. */
static bool read_tables(struct opening *opening, struct scan_report *report)
{
    size_t room = 0, numbers_room = 0;
    size_t *numbers = array_grow(NULL, 0, &numbers_room, sizeof *numbers);

    for (size_t i = 0; has_next(opening, i == 0, "]"); i = ++report->n_findings) {
        report->findings = array_grow(report->findings, i, &room, sizeof *report->findings);
        numbers = array_grow(numbers, i, &numbers_room, sizeof *numbers);
        numbers[i] = read_finding(opening, &report->findings[i]);
    }
    (void)expect(opening, ",\"packages\":[");
    room = 0;
    for (size_t i = 0; has_next(opening, i == 0, "]"); i = ++report->n_packages) {
        report->packages = array_grow(report->packages, i, &room, sizeof *report->packages);
        read_package(opening, &report->packages[i]);
    }
    for (size_t i = 0; i < report->n_findings; i++) {
        if (numbers[i] < report->n_packages || refuse(opening)) {
            report->findings[i].package = &report->packages[numbers[i]];
        }
    }
    free(numbers);
    return expect(opening, "}") && opening->at == opening->end;
}

static size_t size_of(const struct scan_report *report, size_t texts_size)
{
    return sizeof *report + texts_size + report->n_packages * sizeof *report->packages +
           report->n_findings * sizeof *report->findings;
}

struct scan_report *scan_report_open(struct bytes text)
{
    const struct bytes start = BYTES_LITERAL("{\"findings\":[");
    struct scan_report *report;
    struct opening opening;

    if (!bytes_starts_with(text, start)) {
        return former_report_open(text);
    }
    report = memory_zero(sizeof *report);
    report->texts = memory_alloc(text.size);
    opening = (struct opening){.at = (const char *)text.data + start.size,
                               .end = (const char *)text.data + text.size,
                               .next = report->texts};
    if (!read_tables(&opening, report)) {
        scan_report_close(report);
        return NULL;
    }
    report->size = size_of(report, text.size);
    return report;
}

/* Without memory, these only add up the sizes. */
struct copying {
    char *memory;
    size_t size;
};

static struct scan_texts copy_texts(struct copying *copying, struct scan_texts texts)
{
    size_t size = texts.first != texts.end ? (size_t)(texts.end - texts.first) : 0;
    char *first = copying->memory != NULL && size > 0 ? copying->memory + copying->size : NULL;

    copying->size += size;
    return first != NULL ? (struct scan_texts){memcpy(first, texts.first, size), first + size}
                         : (struct scan_texts){};
}

static const char *copy_text(struct copying *copying, const char *text)
{
    return copy_texts(copying, scan_texts_of(text)).first;
}

static void copy_tables(struct copying *copying, const struct scan_report *from,
                        struct scan_report *to)
{
    for (size_t i = 0; i < from->n_packages; i++) {
        const struct scan_package *package = &from->packages[i];

        to->packages[i].name = copy_text(copying, package->name);
        to->packages[i].version = copy_text(copying, package->version);
        to->packages[i].purls = copy_texts(copying, package->purls);
        to->packages[i].paths = copy_texts(copying, package->paths);
        to->packages[i].modules = copy_texts(copying, package->modules);
    }
    for (size_t i = 0; i < from->n_findings; i++) {
        const struct scan_finding *finding = &from->findings[i];

        to->findings[i] = *finding;
        to->findings[i].package = &to->packages[finding->package - from->packages];
        to->findings[i].ids = copy_texts(copying, finding->ids);
        to->findings[i].fixed = copy_texts(copying, finding->fixed);
        to->findings[i].title = copy_text(copying, finding->title);
        to->findings[i].url = copy_text(copying, finding->url);
    }
}

struct scan_report *scan_report_copy(const struct scan_report *tables)
{
    struct scan_report *report = memory_alloc(sizeof *report);
    struct copying measure = {};

    *report = (struct scan_report){.n_packages = tables->n_packages,
                                   .n_findings = tables->n_findings,
                                   .is_partial = tables->is_partial};
    report->packages = memory_alloc_array(tables->n_packages + 1, sizeof *report->packages);
    report->findings = memory_alloc_array(tables->n_findings + 1, sizeof *report->findings);
    copy_tables(&measure, tables, report);
    report->texts = memory_alloc(measure.size + 1);
    copy_tables(&(struct copying){.memory = report->texts}, tables, report);
    report->size = size_of(report, measure.size);
    return report;
}

void scan_report_close(struct scan_report *report)
{
    if (report != NULL) {
        free(report->packages);
        free(report->findings);
        free(report->former);
        free(report->texts);
        free(report);
    }
}

struct scan_texts scan_texts_of(const char *text)
{
    return (struct scan_texts){text, text + strlen(text) + 1};
}

struct scan_texts scan_texts_or_unknown(struct scan_texts texts)
{
    return texts.first != texts.end ? texts : scan_texts_of("");
}

json_t *scan_texts_json(struct scan_texts texts)
{
    json_t *list = json_array();

    SCAN_TEXT_FOR_EACH (text, texts) {
        json_array_append_new(list, json_string(text));
    }
    return list;
}

json_t *scan_texts_joined(struct scan_texts texts)
{
    struct buffer joined;
    json_t *string;

    buffer_init(&joined, 2 * SCAN_REPORT_MAX);
    SCAN_TEXT_FOR_EACH (text, texts) {
        buffer_append_string(&joined, joined.size > 0 ? ", " : "");
        buffer_append_string(&joined, text);
    }
    string = json_of_text_or_null(buffer_view(&joined));
    buffer_release(&joined);
    return string;
}

/* --- summaries -------------------------------------------------------------------------------- */

bool scan_summary_report(const json_t *summary, struct digest *out)
{
    return digest_parse(json_member_bytes(summary, "report"), out) == OK;
}

struct bytes scan_tool_of(struct bytes uri)
{
    ptrdiff_t at = bytes_find(uri, '@');

    return at >= 0 ? bytes_slice(uri, 0, (size_t)at) : uri;
}

size_t scan_summary_count(const json_t *summary, size_t severity, bool is_fixable)
{
    const json_t *counts =
        json_object_get(json_object_get(summary, "vulnerabilities"), severity_names[severity]);
    const json_t *count = json_object_get(counts, is_fixable ? "fixable" : "unfixable");

    return json_is_integer(count) ? (size_t)json_integer_value(count) : json_array_size(count);
}

size_t scan_summary_total(const json_t *summary, size_t severity)
{
    return scan_summary_count(summary, severity, true) +
           scan_summary_count(summary, severity, false);
}
