#include "promotion/scans/finding_list.h"

#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/record/scan_search.h"
#include "promotion/reports/scan_match.h"

#include <stdint.h>
#include <stdlib.h>

constexpr size_t NONE = SIZE_MAX;

struct list_part {
    const struct scan_report *report;
    json_t *platforms;
};

/* A finding of one report. Those of a row are chained by their numbers. */
struct list_member {
    const struct scan_finding *finding;
    size_t part, next;
    size_t row; /* Until the rows are sorted. */
};

struct list_row {
    size_t first, last; /* Its members. */
    size_t severity;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): member is the name of a variable. */
#define MEMBER_FOR_EACH(member, list, row)                                                         \
    for (const struct list_member *member = first_member(list, row); member != NULL;               \
         member = member->next != NONE ? &(list)->members[member->next] : NULL)
/* NOLINTEND(bugprone-macro-parentheses) */

static const struct list_member *first_member(const struct finding_list *list, size_t row)
{
    return &list->members[list->rows[row].first];
}

/* --- adding ----------------------------------------------------------------------------------- */

/* Only a further report needs the set, and most lists have one report. */
static void know_rows(struct finding_list *list)
{
    list->known = list->known != NULL ? list->known : json_object();
    for (; list->n_known < list->n; list->n_known++) {
        scan_set_put(list->known, first_member(list, list->n_known)->finding, SAME_VERSION,
                     json_integer((json_int_t)list->n_known));
    }
}

/* Namesakes that one report tells apart stay apart, even if another cannot tell which it means. */
static struct list_row *find_row(const struct finding_list *list,
                                 const struct scan_finding *finding, size_t part)
{
    const json_t *number = list->n_known > 0 ? scan_set_find(list->known, finding, SAME_VERSION)
                                             : NULL;
    struct list_row *row = number != NULL ? &list->rows[json_integer_value(number)] : NULL;

    return row != NULL && list->members[row->last].part != part ? row : NULL;
}

static void add_finding(struct finding_list *list, const struct scan_finding *finding, size_t part)
{
    struct list_row *row = find_row(list, finding, part);
    size_t member = list->n_members++;

    list->members[member] = (struct list_member){.finding = finding, .part = part, .next = NONE};
    if (row == NULL) {
        row = &list->rows[list->n++];
        *row = (struct list_row){member, member, finding->severity};
    } else {
        list->counts[row->severity]--;
        list->members[row->last].next = member;
        row->last = member;
        row->severity = finding->severity < row->severity ? finding->severity : row->severity;
    }
    list->members[member].row = (size_t)(row - list->rows);
    list->counts[row->severity]++;
}

static void add_part(struct finding_list *list, const struct scan_report *report)
{
    size_t part = list->n_parts++, n = report->n_findings;

    list->parts = array_grow(list->parts, part, &list->parts_room, sizeof *list->parts);
    list->parts[part] = (struct list_part){report, json_array()};
    if (n == 0) {
        return;
    }
    list->members = memory_resize_array(list->members, list->n_members + n, sizeof *list->members);
    list->rows = memory_resize_array(list->rows, list->n + n, sizeof *list->rows);
    know_rows(list);
    for (size_t i = 0; i < n; i++) {
        add_finding(list, &report->findings[i], part);
    }
}

size_t finding_list_add(struct finding_list *list, const struct scan_report *report,
                        const char *platform)
{
    size_t part = 0;

    while (part < list->n_parts && list->parts[part].report != report) {
        part++;
    }
    if (part == list->n_parts) {
        add_part(list, report);
    }
    if (platform[0] != '\0') {
        json_array_append_new(list->parts[part].platforms, json_string(platform));
    }
    return part;
}

/* The rows of one severity that have one vulnerability in the versions of one package. */
struct group {
    size_t part, n_in_part; /* The last report that has any, and how many so far. */
    size_t n_counted;
};

/* Returns the number of each row's group, in an array that the caller frees. */
static size_t *group_rows(const struct finding_list *list)
{
    size_t *numbers = memory_alloc_array(list->n, sizeof *numbers);

    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        json_t *set = json_object();

        for (size_t i = 0; i < list->n; i++) {
            const struct scan_finding *finding = first_member(list, i)->finding;
            const json_t *known;

            if (list->rows[i].severity != severity) {
                continue;
            }
            known = scan_set_find(set, finding, SAME_PACKAGE);
            numbers[i] = known != NULL ? (size_t)json_integer_value(known) : i;
            if (known == NULL) {
                scan_set_put(set, finding, SAME_PACKAGE, json_integer((json_int_t)i));
            }
        }
        json_decref(set);
    }
    return numbers;
}

void finding_list_count(const struct finding_list *list, size_t out[SEVERITIES])
{
    struct group *groups;
    size_t *numbers;

    memcpy(out, list->counts, sizeof list->counts);
    if (list->n == 0 || first_member(list, list->n - 1)->part == list->members[0].part) {
        return; /* One report has all rows. */
    }
    memset(out, 0, sizeof list->counts);
    numbers = group_rows(list);
    groups = memory_zero(list->n * sizeof *groups);
    for (size_t i = 0; i < list->n_members; i++) {
        const struct list_member *member = &list->members[i];
        struct group *group = &groups[numbers[member->row]];

        group->n_in_part = group->part == member->part ? group->n_in_part + 1 : 1;
        group->part = member->part;
        if (group->n_in_part > group->n_counted) {
            group->n_counted++;
            out[list->rows[member->row].severity]++;
        }
    }
    free(groups);
    free(numbers);
}

static int compare_rows(const void *left, const void *right)
{
    const struct list_row *a = left, *b = right;

    return a->severity != b->severity ? (int)a->severity - (int)b->severity
                                      : (a->first > b->first) - (a->first < b->first);
}

void finding_list_sort(struct finding_list *list)
{
    if (list->n_known > 0) { /* One report is in order already. */
        qsort(list->rows, list->n, sizeof *list->rows, compare_rows);
    }
}

void finding_list_release(struct finding_list *list)
{
    for (size_t i = 0; i < list->n_parts; i++) {
        json_decref(list->parts[i].platforms);
    }
    json_decref(list->known);
    free(list->parts);
    free(list->members);
    free(list->rows);
    *list = (struct finding_list){};
}

/* --- rows ------------------------------------------------------------------------------------- */

/* Texts in the order in which they were first added. */
struct text_set {
    json_t *seen;
    struct buffer texts;
};

static void text_set_open(struct text_set *set)
{
    set->seen = json_object();
    buffer_init(&set->texts, SIZE_MAX / 8);
}

static struct scan_texts text_set_add(struct text_set *set, struct scan_texts texts)
{
    const char *first;

    SCAN_TEXT_FOR_EACH (text, texts) {
        if (json_object_get(set->seen, text) == NULL) {
            json_object_set_new_nocheck(set->seen, text, json_null());
            buffer_append(&set->texts, bytes_of(text, strlen(text) + 1));
        }
    }
    first = buffer_string(&set->texts);
    return (struct scan_texts){first, first + set->texts.size};
}

static void text_set_close(struct text_set *set)
{
    json_decref(set->seen);
    buffer_release(&set->texts);
}

static json_t *merged_json(const struct finding_list *list, size_t row)
{
    struct scan_finding merged = *first_member(list, row)->finding;
    struct scan_package package = *merged.package;
    struct text_set ids, fixed, purls, paths;
    json_t *out;

    text_set_open(&ids);
    text_set_open(&fixed);
    text_set_open(&purls);
    text_set_open(&paths);
    MEMBER_FOR_EACH (member, list, row) {
        const struct scan_finding *finding = member->finding;

        merged.ids = text_set_add(&ids, finding->ids);
        merged.fixed = text_set_add(&fixed, finding->fixed);
        merged.is_fixable = merged.is_fixable || finding->is_fixable;
        package.purls = text_set_add(&purls, finding->package->purls);
        package.paths = text_set_add(&paths, finding->package->paths);
    }
    merged.package = &package;
    merged.severity = list->rows[row].severity;
    out = scan_finding_json(&merged);
    text_set_close(&ids);
    text_set_close(&fixed);
    text_set_close(&purls);
    text_set_close(&paths);
    return out;
}

json_t *finding_list_json(const struct finding_list *list, size_t row)
{
    const struct list_member *first = first_member(list, row);

    return first->next == NONE ? scan_finding_json(first->finding) : merged_json(list, row);
}

size_t finding_list_origin(const struct finding_list *list, size_t row)
{
    return first_member(list, row)->part;
}

json_t *finding_list_platforms(const struct finding_list *list, size_t row)
{
    json_t *platforms = json_array(), *platform;
    size_t i;

    MEMBER_FOR_EACH (member, list, row) {
        json_array_foreach(list->parts[member->part].platforms, i, platform)
        {
            if (!json_list_has(platforms, json_bytes(platform))) {
                json_array_append(platforms, platform);
            }
        }
    }
    return platforms;
}

size_t finding_list_add_advisory(const struct finding_list *list, size_t row, json_t *set,
                                 json_t *out)
{
    const char *id = first_member(list, row)->finding->ids.first, *key;
    json_t *own = json_object(), *value;
    size_t size = 0;

    MEMBER_FOR_EACH (member, list, row) {
        size += scan_advisory_add(set, id, member->finding);
        (void)scan_advisory_add(own, id, member->finding);
    }
    json_object_foreach(json_object_get(own, id), key, value)
    {
        if (!json_equal(value, json_object_get(json_object_get(set, id), key))) {
            json_object_set(out, key, value);
        }
    }
    json_decref(own);
    return size;
}

void finding_list_mark(const struct finding_list *list, size_t row, struct catalog_txn *txn,
                       const json_t *exceptions, json_t *out)
{
    const struct list_member *first = first_member(list, row);

    MEMBER_FOR_EACH (member, list, row) {
        json_t *names = member != first ? scan_exceptions_match(exceptions, member->finding) : NULL;

        if (member != first && names == NULL) {
            return;
        }
        json_decref(names);
    }
    scan_exceptions_mark(txn, exceptions, first->finding, out);
}
