#include "cli/drill/measure.h"

#include "base/assert.h"
#include "base/memory.h"
#include "cli/drill/drill.h"
#include "cli/drill/history.h"

#include <stdlib.h>

static bool is_write(const struct drill_operation *operation)
{
    return operation->kind == DRILL_PUSH || operation->kind == DRILL_SWAP;
}

static bool is_read(const struct drill_operation *operation)
{
    return operation->kind == DRILL_READ;
}

static int compare_numbers(const void *left, const void *right)
{
    const uint64_t *a = left, *b = right;

    return *a < *b ? -1 : *a > *b;
}

/* The sorted ends (or lengths) of the wanted operations; free() it. */
static uint64_t *collect(const struct drill_history *history,
                         bool (*wanted)(const struct drill_operation *operation), bool is_length,
                         size_t *n)
{
    uint64_t *out = memory_alloc_array(history->n + 1, sizeof *out);

    *n = 0;
    for (size_t i = 0; i < history->n; i++) {
        const struct drill_operation *operation = &history->operations[i];

        if (wanted(operation) && operation->outcome == DRILL_DONE && !operation->is_final) {
            out[(*n)++] = is_length ? operation->to_us - operation->from_us : operation->to_us;
        }
    }
    if (*n > 0) {
        qsort(out, *n, sizeof *out, compare_numbers);
    }
    return out;
}

static void keep_longer(struct drill_span *longest, uint64_t from_us, uint64_t to_us)
{
    if (to_us - from_us > longest->to_us - longest->from_us) {
        *longest = (struct drill_span){from_us, to_us};
    }
}

static struct drill_span gap(const struct drill_history *history,
                             bool (*wanted)(const struct drill_operation *operation),
                             struct drill_span span, bool is_last)
{
    size_t n, i;
    uint64_t *ends = collect(history, wanted, false, &n), before = span.from_us;
    struct drill_span longest = {span.from_us, span.from_us};

    PRE(span.from_us <= span.to_us);
    for (i = 0; i < n && ends[i] <= span.to_us; i++) {
        if (ends[i] > span.from_us) {
            keep_longer(&longest, before, ends[i]);
        }
        before = ends[i];
    }
    if (is_last && before < span.to_us) {
        keep_longer(&longest, before, i < n ? ends[i] : span.to_us);
    }
    free(ends);
    return longest;
}

struct drill_span drill_write_gap(const struct drill_history *history, struct drill_span span,
                                  bool is_last)
{
    return gap(history, is_write, span, is_last);
}

struct drill_span drill_read_gap(const struct drill_history *history, struct drill_span span,
                                 bool is_last)
{
    return gap(history, is_read, span, is_last);
}

void drill_expect_errors(struct drill_history *history, unsigned node, struct drill_span broken)
{
    for (size_t i = 0; i < history->n; i++) {
        struct drill_operation *operation = &history->operations[i];

        if (operation->outcome == DRILL_FAILED && operation->node == node &&
            operation->to_us >= broken.from_us && operation->from_us < broken.to_us) {
            operation->is_expected = true;
        }
    }
}

static void percentiles(const struct drill_history *history,
                        bool (*wanted)(const struct drill_operation *operation), uint64_t *p50,
                        uint64_t *p99)
{
    size_t n;
    uint64_t *lengths = collect(history, wanted, true, &n);

    *p50 = n > 0 ? lengths[n / 2] : 0;
    *p99 = n > 0 ? lengths[n - 1 - n / 100] : 0;
    free(lengths);
}

void drill_count(const struct drill_history *history, struct drill_counts *out)
{
    *out = (struct drill_counts){.writes = 0};
    for (size_t i = 0; i < history->n; i++) {
        const struct drill_operation *operation = &history->operations[i];
        bool is_done = operation->outcome == DRILL_DONE;

        out->writes += is_done && is_write(operation);
        out->reads += is_done && is_read(operation);
        out->lists += is_done && operation->kind == DRILL_LIST;
        out->layers_pushed += is_done && operation->kind == DRILL_PUSH_LAYER;
        out->layers_pulled += is_done && operation->kind == DRILL_PULL_LAYER;
        out->expected_errors += operation->is_expected;
        out->refused += operation->outcome == DRILL_REFUSED;
        out->errors += operation->outcome == DRILL_FAILED;
        if (operation->node == DRILL_BALANCER &&
            operation->to_us - operation->from_us > out->balancer_slowest_us) {
            out->balancer_slowest_us = operation->to_us - operation->from_us;
        }
    }
    percentiles(history, is_write, &out->write_p50_us, &out->write_p99_us);
    percentiles(history, is_read, &out->read_p50_us, &out->read_p99_us);
}

uint64_t drill_errors_in(const struct drill_history *history, struct drill_span span,
                         bool is_expected)
{
    uint64_t errors = 0;

    for (size_t i = 0; i < history->n; i++) {
        const struct drill_operation *operation = &history->operations[i];

        errors += operation->outcome == DRILL_FAILED && operation->is_expected == is_expected &&
                  operation->to_us >= span.from_us && operation->to_us < span.to_us;
    }
    return errors;
}

void drill_timeline(const struct drill_history *history, uint64_t to_us, struct drill_timeline *out)
{
    *out = (struct drill_timeline){.bucket_us = to_us / DRILL_BUCKETS + 1};
    for (size_t i = 0; i < history->n; i++) {
        const struct drill_operation *operation = &history->operations[i];
        uint64_t at = operation->to_us / out->bucket_us;
        uint64_t took = operation->to_us - operation->from_us;

        if (at >= DRILL_BUCKETS || operation->outcome == DRILL_REFUSED) {
            continue;
        }
        if (operation->outcome == DRILL_FAILED) {
            out->errors[at]++;
            out->expected_errors[at] += operation->is_expected;
        } else if (is_write(operation)) {
            out->writes[at]++;
            out->slowest_us[at] = took > out->slowest_us[at] ? took : out->slowest_us[at];
        } else if (is_read(operation) || operation->kind == DRILL_LIST) {
            out->reads[at]++;
        }
    }
}
