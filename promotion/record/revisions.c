#include "promotion/record/revisions.h"

#include "base/assert.h"
#include "promotion/record/promotion.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>

/* TABLE_PROMOTIONS:
 *
 *   "r" pipeline series revision  -> the id of the promotion
 *   "s" pipeline series           -> the newest revision
 *   "series" pipeline stage time  -> the series of this name from that time on
 *
 * Before the first row of the last kind, the id of a stage's series is the stage's name. */

static struct table_key key_of(const char *kind, struct bytes pipeline, struct bytes name)
{
    struct table_key key = key_of_names(bytes_of_string(kind), pipeline);

    table_key_add(&key, name);
    return key;
}

static struct table_key numbered_key(const char *kind, struct bytes pipeline, struct bytes name,
                                     uint64_t number)
{
    struct table_key key = key_of(kind, pipeline, name);

    table_key_add_uint(&key, number);
    return key;
}

/* The rows that differ from the key only by a lower number, the highest first. */
static struct table_cursor rows_before(struct catalog_txn *txn, const struct table_key *key)
{
    return table_cursor_back(txn, TABLE_PROMOTIONS, table_key_view(key),
                             key->size - KEY_NUMBER_SIZE);
}

struct revision_series revisions_series(struct catalog_txn *txn, struct bytes pipeline,
                                        struct bytes stage, uint64_t time_ms)
{
    struct table_key key = numbered_key("series", pipeline, stage, time_ms + 1);
    SCOPED_CURSOR(cursor) = rows_before(txn, &key);
    struct bytes id = table_cursor_next(&cursor) ? cursor.value : stage;
    struct revision_series series;

    snprintf(series.id, sizeof series.id, BYTES_FMT, BYTES_ARG(id));
    return series;
}

void revisions_assign(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage,
                      uint64_t time_ms, const struct revision_series *series)
{
    struct table_key key = numbered_key("series", pipeline, stage, time_ms);
    struct revision_series unused;

    /* The name of a stage has no "@". */
    snprintf(unused.id, sizeof unused.id, BYTES_FMT "@%" PRIu64, BYTES_ARG(stage), time_ms);
    table_put(txn, TABLE_PROMOTIONS, table_key_view(&key),
              bytes_of_string(series != NULL ? series->id : unused.id));
}

static struct table_key counter_key(struct catalog_txn *txn, struct bytes pipeline,
                                    struct bytes stage, uint64_t time_ms)
{
    struct revision_series series = revisions_series(txn, pipeline, stage, time_ms);

    return key_of("s", pipeline, bytes_of_string(series.id));
}

static struct table_key revision_key(struct catalog_txn *txn, struct bytes pipeline,
                                     struct bytes stage, uint64_t time_ms, uint64_t revision)
{
    struct revision_series series = revisions_series(txn, pipeline, stage, time_ms);

    return numbered_key("r", pipeline, bytes_of_string(series.id), revision);
}

/* --- by the stage's current name -------------------------------------------------------------- */

uint64_t promotion_stage_revision(struct catalog_txn *txn, struct bytes pipeline,
                                  struct bytes stage)
{
    struct table_key key = counter_key(txn, pipeline, stage, REVISIONS_NOW);

    return number_get(txn, TABLE_PROMOTIONS, table_key_view(&key));
}

uint64_t promotion_stage_advance(struct catalog_txn *txn, const struct promotion *promotion)
{
    struct table_key counter = counter_key(txn, promotion->pipeline, promotion->to, REVISIONS_NOW);
    uint64_t revision = number_get(txn, TABLE_PROMOTIONS, table_key_view(&counter)) + 1;
    struct table_key key =
        revision_key(txn, promotion->pipeline, promotion->to, REVISIONS_NOW, revision);

    number_put(txn, TABLE_PROMOTIONS, table_key_view(&counter), revision);
    table_put(txn, TABLE_PROMOTIONS, table_key_view(&key), promotion->id);
    return revision;
}

enum error promotion_of_revision(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage,
                                 uint64_t revision, struct bytes *id)
{
    struct table_key key = revision_key(txn, pipeline, stage, REVISIONS_NOW, revision);

    return table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), id);
}

uint64_t promotion_revision_before(struct catalog_txn *txn, struct bytes pipeline,
                                   struct bytes stage, uint64_t before)
{
    struct table_key key = revision_key(txn, pipeline, stage, REVISIONS_NOW, before);

    ROW_FOR_EACH (row, rows_before(txn, &key)) {
        return key_number(row.key, key.size - KEY_NUMBER_SIZE);
    }
    return 0;
}

/* --- by a committed promotion ----------------------------------------------------------------- */

enum error revisions_find_next(struct catalog_txn *txn, const struct promotion *promotion,
                               struct bytes *id)
{
    struct table_key key = revision_key(txn, promotion->pipeline, promotion->to,
                                        promotion->committed_ms, promotion->stage_revision + 1);

    return table_get(txn, TABLE_PROMOTIONS, table_key_view(&key), id);
}

bool revisions_end_with(struct catalog_txn *txn, const struct promotion *promotion)
{
    struct table_key key =
        counter_key(txn, promotion->pipeline, promotion->to, promotion->committed_ms);

    return number_get(txn, TABLE_PROMOTIONS, table_key_view(&key)) == promotion->stage_revision;
}

void revisions_delete(struct catalog_txn *txn, const struct promotion *promotion)
{
    struct table_key key = revision_key(txn, promotion->pipeline, promotion->to,
                                        promotion->committed_ms, promotion->stage_revision);

    CHECK(table_delete(txn, TABLE_PROMOTIONS, table_key_view(&key)) == OK);
}
