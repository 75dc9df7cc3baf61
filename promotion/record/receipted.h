#ifndef PROMOTION_RECORD_RECEIPTED_H
#define PROMOTION_RECORD_RECEIPTED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"

/* The records behind stage receipts (promotion/receipts/stage_receipts.h): the stages that have
 * them, and the images that were promoted to these. The table is empty while there are none. */

/* --- stages ----------------------------------------------------------------------------------- */

struct receipted_stage {
    struct bytes pipeline, name;
    struct bytes pattern;  /* The pattern of the stage's repositories. */
    struct bytes receipts; /* The repository for them. */
    uint64_t since_ms;     /* Since when it has been that repository. */
    /* Revisions below this one have yet to be searched for images; 0: none. */
    uint64_t unsearched;
};

/* Borrowed from the transaction. */
bool receipted_stage_find(struct catalog_txn *txn, struct bytes pipeline, struct bytes name,
                          struct receipted_stage *out);
/* The stages of one pipeline, or of all pipelines if pipeline is empty. */
#define RECEIPTED_STAGE_FOR_EACH(stage, txn, pipeline)                                             \
    RECORD_FOR_EACH (stage, receipted_stage_cursor(txn, pipeline), receipted_stage_next)
struct table_cursor receipted_stage_cursor(struct catalog_txn *txn, struct bytes pipeline);
bool receipted_stage_next(struct table_cursor *cursor, struct receipted_stage *out);
void receipted_stage_save(struct catalog_txn *txn, const struct receipted_stage *stage);
void receipted_stages_delete(struct catalog_txn *txn, struct bytes pipeline);

/* --- images ----------------------------------------------------------------------------------- */

/* The manifests of one image that get a receipt: its root, and its platforms. */
constexpr unsigned RECEIPTED_PARTS_MAX = 256;

struct receipted_image {
    struct digest id; /* receipted_image_name() */
    struct bytes pipeline, stage, receipts;
    uint64_t since_ms; /* The stage's since_ms when the image entered it. */
    struct bytes repository, promotion;
    struct digest root;
    struct bytes parts; /* Packed; see RECEIPTED_PART_FOR_EACH. */
    bool is_active;     /* It has its receipts, or waits for them. */
    /* Private. */
    struct buffer memory;
};

/* Set the id from the fields between it and parts, except the promotion. */
void receipted_image_name(struct receipted_image *image);
/* A copy, which stays valid while tables change; release it. False: there is none. */
bool receipted_image_load(struct catalog_txn *txn, const struct digest *id,
                          struct receipted_image *out);
void receipted_image_release(struct receipted_image *image);
/* Store it, and list it under its parts if it is active. */
void receipted_image_save(struct catalog_txn *txn, const struct receipted_image *image);
/* Delete an image that is not active. */
void receipted_image_delete(struct catalog_txn *txn, const struct receipted_image *image);

#define RECEIPTED_PART_FOR_EACH(part, image) PACKED_FOR_EACH (part, (image)->parts, receipted_part)
struct unpacker;
bool receipted_part(struct unpacker *in, struct digest *out);

/* The ids of all images after this one (algorithm 0: from the first). */
#define RECEIPTED_IMAGE_FOR_EACH(id, txn, after)                                                   \
    RECORD_FOR_EACH (id, receipted_image_cursor(txn, after), receipted_id_next)
/* The ids of the active images that have this part. */
#define RECEIPTED_USER_FOR_EACH(id, txn, part)                                                     \
    RECORD_FOR_EACH (id, receipted_user_cursor(txn, part), receipted_id_next)
struct table_cursor receipted_image_cursor(struct catalog_txn *txn, const struct digest *after);
struct table_cursor receipted_user_cursor(struct catalog_txn *txn, const struct digest *part);
/* The id in a row of any of the cursors here. */
void receipted_id_read(const struct table_cursor *row, struct digest *out);
bool receipted_id_next(struct table_cursor *cursor, struct digest *out);

/* --- images that wait for receipts ------------------------------------------------------------ */

void receipted_set_waiting(struct catalog_txn *txn, const struct receipted_image *image,
                           bool is_waiting);
uint64_t receipted_count_waiting(struct catalog_txn *txn);
bool receipted_is_waiting(struct catalog_txn *txn, const struct receipted_image *image);
/* The waiting images, those of the newest promotion first. The cursor starts after the row with
 * this key (empty: from the start). */
struct table_cursor receipted_waiting_cursor(struct catalog_txn *txn, struct bytes after);

#endif
