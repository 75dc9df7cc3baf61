#include "promotion/retention/version_ranks.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "base/text/version.h"

#include <stdlib.h>
#include <string.h>

struct ranked_tag {
    struct version version; /* Has no numbers if the tag is no version. */
    uint64_t pushed_ms;
    size_t size;
    uint8_t name[];
};

struct series_ranks {
    struct ranked_tag **tags; /* A part of all, highest first. */
    size_t n, n_releases;
    const struct version *last_release; /* The lowest that is kept; NULL: none. */
};

static struct bytes name_of(const struct ranked_tag *tag)
{
    return bytes_of(tag->name, tag->size);
}

static struct version version_of(struct bytes tag)
{
    struct version version;

    return version_parse(tag, &version) ? version : (struct version){.maturity = VERSION_SNAPSHOT};
}

/* Positive if the tag is later. Snapshots such as 1.4.2-a1b2c3d differ only in their times. */
static int compare_with(const struct ranked_tag *tag, const struct version *version,
                        uint64_t pushed_ms)
{
    int order = version_compare(&tag->version, version);

    return order != 0 ? order : (tag->pushed_ms > pushed_ms) - (tag->pushed_ms < pushed_ms);
}

static int by_series_highest_first(const void *one, const void *other)
{
    const struct ranked_tag *a = *(struct ranked_tag *const *)one;
    const struct ranked_tag *b = *(struct ranked_tag *const *)other;
    int order = version_compare_series(&a->version, &b->version);

    order = order != 0 ? order : compare_with(b, &a->version, a->pushed_ms);
    return order != 0 ? order : bytes_compare(name_of(a), name_of(b));
}

/* --- ranking ---------------------------------------------------------------------------------- */

/* The series of the next tag in order, which is the last one or a new one. */
static struct series_ranks *series_for(struct version_ranks *ranks, const struct version *version)
{
    size_t n = ranks->n_series;

    if (n == 0 || version_compare_series(&ranks->series[n - 1].tags[0]->version, version) != 0) {
        ranks->series[ranks->n_series++] =
            (struct series_ranks){.tags = &ranks->tags[ranks->n_tags]};
    }
    return &ranks->series[ranks->n_series - 1];
}

/* Keep the next tag in order if it is among the highest. 1.4.2, v1.4.2 and 1.4.2-r4 are one
 * release. */
static void take(struct version_ranks *ranks, struct ranked_tag *tag)
{
    struct series_ranks *series = series_for(ranks, &tag->version);

    if (version_is_release(&tag->version) && series->n_releases < ranks->wanted &&
        (series->last_release == NULL ||
         version_compare_numbers(series->last_release, &tag->version) != 0)) {
        series->last_release = &tag->version;
        series->n_releases++;
        ranks->a_release = tag;
    } else if (series->n >= ranks->wanted) {
        free(tag);
        return;
    }
    series->n++;
    ranks->tags[ranks->n_tags++] = tag;
}

void version_ranks_finish(struct version_ranks *ranks)
{
    size_t n = ranks->n_tags;

    if (n == 0) {
        return;
    }
    qsort(ranks->tags, n, sizeof(struct ranked_tag *), by_series_highest_first);
    ranks->series = memory_resize_array(ranks->series, n, sizeof *ranks->series);
    ranks->n_tags = ranks->n_series = 0;
    ranks->a_release = NULL;
    for (size_t i = 0; i < n; i++) {
        take(ranks, ranks->tags[i]);
    }
}

void version_ranks_add(struct version_ranks *ranks, struct bytes tag, uint64_t pushed_ms)
{
    struct ranked_tag *ranked;

    PRE(ranks->wanted > 0 && tag.size > 0);
    if (ranks->n_tags == ranks->capacity) {
        version_ranks_finish(ranks); /* Drops the tags that are displaced by now. */
        ranks->capacity = 2 * ranks->n_tags + 16;
        ranks->tags =
            memory_resize_array(ranks->tags, ranks->capacity, sizeof(struct ranked_tag *));
    }
    ranked = memory_alloc(sizeof *ranked + tag.size);
    memcpy(ranked->name, tag.data, tag.size);
    ranked->size = tag.size;
    ranked->version = version_of(name_of(ranked));
    ranked->pushed_ms = pushed_ms;
    ranks->tags[ranks->n_tags++] = ranked;
}

void version_ranks_release(struct version_ranks *ranks)
{
    for (size_t i = 0; i < ranks->n_tags; i++) {
        free(ranks->tags[i]);
    }
    free(ranks->tags);
    free(ranks->series);
    *ranks = (struct version_ranks){.wanted = 0};
}

/* --- questions -------------------------------------------------------------------------------- */

static int compare_series(const void *version, const void *item)
{
    const struct series_ranks *series = item;

    return version_compare_series(version, &series->tags[0]->version);
}

/* NULL: no tag of that series was added. */
static const struct series_ranks *series_of(const struct version_ranks *ranks,
                                            const struct version *version)
{
    return ranks->n_series == 0 ? NULL
                                : bsearch(version, ranks->series, ranks->n_series,
                                          sizeof *ranks->series, compare_series);
}

bool version_ranks_have_release(const struct version_ranks *ranks)
{
    return ranks->a_release != NULL;
}

bool version_ranks_displace(const struct version_ranks *ranks, struct bytes tag, uint64_t pushed_ms)
{
    const struct version version = version_of(tag);
    const struct series_ranks *series = series_of(ranks, &version);

    if (version.n == 0 && ranks->a_release != NULL) {
        return true;
    }
    if (series == NULL || series->n < ranks->wanted) {
        return false;
    }
    if (version_is_release(&version)) {
        return series->n_releases == ranks->wanted &&
               version_compare_numbers(series->last_release, &version) > 0;
    }
    return compare_with(series->tags[ranks->wanted - 1], &version, pushed_ms) > 0;
}

size_t version_ranks_proof(const struct version_ranks *ranks, struct bytes tag, struct bytes *out)
{
    const struct version version = version_of(tag);
    const struct series_ranks *series = series_of(ranks, &version);
    size_t n = 0;

    if (version.n == 0 && ranks->a_release != NULL) {
        out[0] = name_of(ranks->a_release);
        return 1;
    }
    for (; series != NULL && n < series->n; n++) {
        out[n] = name_of(series->tags[n]);
    }
    return n;
}
