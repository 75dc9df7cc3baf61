#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/lists/moving.h"
#include "node/api/lists/page.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/api/promotion/hold_json.h"
#include "node/api/promotion/hold_rights.h"
#include "node/api/read.h"
#include "node/api/readable.h"
#include "node/api/version_tags.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/gates/gate.h"
#include "promotion/holds/holds.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/releases/change.h"
#include "promotion/views/view.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <string.h>

/* GET /board: a table with a row for each image and a column for each stage.
 *
 * Repositories of different stages belong to one image if their patterns' wildcards match the same
 * text: "web" in dev/shop/web and prod/shop/web. The walk lists an image at the first stage that
 * has its repository and skips it in later ones, so that the name of that repository is enough to
 * continue from. */

constexpr int BOARD_MAX = 500;

struct board {
    struct exchange *exchange;
    struct catalog_txn *txn;
    const struct pipeline *pipeline;
    struct access_view access;
    struct moving *moving;
    struct page page;
    json_t *cells; /* The cells of each image, by the text that the wildcards match. */
    /* The remaining fields are the state of the walk. */
    size_t stage;
    struct bytes last; /* The repository that gave the last image. */
    bool is_more;
    json_t *images;
};

/* --- one image -------------------------------------------------------------------------------- */

/* The name of the image's repository in another stage. False: it would not be valid there. */
static bool name_in(const struct stage *from, const struct stage *to, struct bytes repository,
                    struct buffer *out)
{
    buffer_clear(out);
    return repository_pattern_map(&from->repos, &to->repos, repository, out, NULL) == OK;
}

/* *leader stays empty if the caller may not pull it. */
static json_t *cell_json(struct board *board, const struct stage *stage, struct bytes repository,
                         struct release_image *leader)
{
    json_t *cell =
        json_pack("{s:o, s:n, s:o, s:b, s:b}", "repository", json_of_text(repository), "newest",
                  "promotions", moving_into(board->moving, repository), "may_promote",
                  access_view_may(&board->access, ACTION_PROMOTE, repository), "is_behind", 0);

    if (access_view_may(&board->access, ACTION_PULL, repository)) {
        repository_summary_add(&(struct tags_view){board->txn, &board->access, repository}, stage,
                               cell, leader);
    }
    return cell;
}

/* Add to the cell what a promotion of the source's leader would be told. Returns true if the board
 * must not propose that promotion. */
static bool add_warning(struct board *board, const struct stage *stage, struct bytes source,
                        const struct release_image *leader, json_t *cell)
{
    struct promotion_item item = {.source = source,
                                  .target = json_member_bytes(cell, "repository"),
                                  .root = leader->digest,
                                  .tags = {{.name = bytes_of_string(leader->name)}},
                                  .n_tags = leader->name[0] != '\0'};
    struct gate_outcome outcome;
    bool is_ruled_out;

    if (!access_view_may(&board->access, ACTION_PULL, item.target) ||
        !history_check_foresee(board->txn, stage, &item, &outcome, &is_ruled_out)) {
        return false;
    }
    history_check_add_warning(&outcome, cell);
    sentence_restore_details(cell);
    if (strcmp(outcome.code, "WAS_REJECTED") == 0) {
        moving_add_rejection(board->moving, &item, cell);
    }
    json_object_set_new(cell, "is_source_ruled_out", json_boolean(is_ruled_out));
    return is_ruled_out;
}

/* A stage is behind if the previous one has a newer version, a rebuild of the same version, or a
 * different image whose order is unknown. leaders: the leading image of each stage. */
static void compare_with_source(struct board *board, size_t i, const json_t *cells,
                                const struct release_image leaders[STAGES_MAX])
{
    const struct stage *stage = &board->pipeline->stages[i];
    size_t from = (size_t)(stage->from - board->pipeline->stages);
    struct bytes source = json_member_bytes(json_array_get(cells, from), "repository");
    json_t *cell = json_array_get(cells, i);
    enum release_change change;

    if (leaders[from].digest.algorithm == 0 ||
        (!digest_equal(&leaders[from].digest, &leaders[i].digest) &&
         add_warning(board, stage, source, &leaders[from], cell))) {
        return;
    }
    change = release_change_of(board->txn, stage->from, source, &leaders[i], &leaders[from]);
    json_object_set_new(cell, "is_behind",
                        json_boolean(change == CHANGE_UPGRADE || change == CHANGE_REBUILT ||
                                     change == CHANGE_DIFFERENT));
}

/* False if the image is not in the stage, on its way to it or in its record, as far as the caller
 * may know. */
static bool has_content(const json_t *cell)
{
    return json_is_object(json_object_get(cell, "newest")) ||
           json_array_size(json_object_get(cell, "promotions")) > 0 ||
           json_object_get(cell, "warning") != NULL;
}

/* Returns a cell or null for each stage, or null if the caller may not see any of them. */
static json_t *cells_json(struct board *board, const struct stage *stage, struct bytes repository)
{
    const struct pipeline *pipeline = board->pipeline;
    struct release_image leaders[STAGES_MAX] = {};
    json_t *cells = json_array();
    struct buffer name;
    bool has_some = false;

    buffer_init(&name, NAME_MAX_SIZE);
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        json_array_append_new(
            cells, name_in(stage, &pipeline->stages[i], repository, &name)
                       ? cell_json(board, &pipeline->stages[i], buffer_view(&name), &leaders[i])
                       : json_null());
    }
    buffer_release(&name);
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        if (pipeline->stages[i].from != NULL && !json_is_null(json_array_get(cells, i))) {
            compare_with_source(board, i, cells, leaders);
        }
        if (has_content(json_array_get(cells, i))) {
            has_some = true;
        } else {
            json_array_set_new(cells, i, json_null());
        }
    }
    if (!has_some) {
        json_decref(cells);
        return json_null();
    }
    return cells;
}

/* An empty cell must not pass for an empty stage. */
static json_t *hidden_json(struct board *board, const struct stage *stage, struct bytes repository)
{
    json_t *names = json_array();
    struct buffer name;

    buffer_init(&name, NAME_MAX_SIZE);
    for (size_t i = 0; i < board->pipeline->n_stages; i++) {
        const struct stage *other = &board->pipeline->stages[i];

        if (name_in(stage, other, repository, &name) &&
            !access_view_may(&board->access, ACTION_PULL, buffer_view(&name))) {
            json_array_append_new(names, json_string(other->name));
        }
    }
    buffer_release(&name);
    return names;
}

/* The image of a repository in the stage; NULL: the caller may not see any of it. An image in a
 * promotion is listed twice, and its releases are read only for the first time. */
static json_t *image_json(struct board *board, const struct stage *stage, struct bytes repository)
{
    struct bytes capture, key;
    json_t *cells;

    (void)repository_pattern_match(&stage->repos, repository, &capture);
    key = capture.size > 0 ? capture : BYTES_LITERAL("");
    cells = json_object_getn(board->cells, (const char *)key.data, key.size);
    if (cells == NULL) {
        cells = cells_json(board, stage, repository);
        json_object_setn_new(board->cells, (const char *)key.data, key.size, cells);
    }
    if (json_is_null(cells)) {
        return NULL;
    }
    return json_pack("{s:o, s:O, s:o}", "name",
                     json_of_text(capture.size > 0 ? capture : repository), "cells", cells,
                     "hidden_in", hidden_json(board, stage, repository));
}

/* --- all images ------------------------------------------------------------------------------- */

/* Does one of the image's repositories have the search text in its name? */
static bool is_wanted(const struct board *board, const struct stage *stage, struct bytes repository)
{
    bool is_wanted = board->page.q.size == 0;
    struct buffer name;

    buffer_init(&name, NAME_MAX_SIZE);
    for (size_t i = 0; i < board->pipeline->n_stages && !is_wanted; i++) {
        is_wanted = name_in(stage, &board->pipeline->stages[i], repository, &name) &&
                    text_contains(buffer_view(&name), board->page.q);
    }
    buffer_release(&name);
    return is_wanted;
}

/* May the caller see part of the image, and did no earlier stage list it? Must be fast, since the
 * caller may not see most images of a large pipeline. */
static bool is_for_caller(struct board *board, const struct stage *stage, struct bytes repository)
{
    bool is_visible = false, is_listed = false;
    struct buffer name;

    buffer_init(&name, NAME_MAX_SIZE);
    for (size_t i = 0; i < board->pipeline->n_stages && !is_listed; i++) {
        if (!name_in(stage, &board->pipeline->stages[i], repository, &name)) {
            continue;
        }
        is_listed = i < board->stage &&
                    catalog_repository_exists(board->txn, buffer_view(&name)) == OK;
        is_visible = is_visible || moving_leads_to(board->moving, buffer_view(&name)) ||
                     access_view_may(&board->access, ACTION_PULL, buffer_view(&name));
    }
    buffer_release(&name);
    return is_visible && !is_listed;
}

/* Add the image of a repository, if that is in the current stage. */
static void add_image(struct board *board, struct bytes repository)
{
    const struct stage *stage = &board->pipeline->stages[board->stage];
    struct bytes capture;
    json_t *image = NULL;

    if (repository_pattern_match(&stage->repos, repository, &capture) &&
        is_wanted(board, stage, repository) && is_for_caller(board, stage, repository)) {
        image = image_json(board, stage, repository);
    }
    board->is_more = image != NULL && json_array_size(board->images) == board->page.n;
    if (image != NULL && !board->is_more) {
        json_array_append(board->images, image);
        board->last = repository;
    }
    json_decref(image);
}

/* The first stage that has the name; NULL: none. */
static const struct stage *stage_of(const struct pipeline *pipeline, struct bytes repository,
                                    struct bytes *capture)
{
    *capture = BYTES_NONE;
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        if (repository_pattern_match(&pipeline->stages[i].repos, repository, capture)) {
            return &pipeline->stages[i];
        }
    }
    return NULL;
}

/* Continue at the stage of the last repository. False: no stage has it. */
static bool find_place(struct board *board)
{
    struct bytes capture;
    const struct stage *stage = stage_of(board->pipeline, board->page.last, &capture);

    if (board->page.last.size > 0 && stage != NULL) {
        board->stage = (size_t)(stage - board->pipeline->stages);
    }
    return board->page.last.size == 0 || stage != NULL;
}

static void walk_images(struct board *board)
{
    struct bytes after = board->page.last, name;

    for (; board->stage < board->pipeline->n_stages && !board->is_more; board->stage++) {
        const struct repository_pattern *repos = &board->pipeline->stages[board->stage].repos;

        if (repos->wildcard != WILDCARD_NONE) {
            /* A name equal to the prefix would leave nothing for the wildcard. */
            REPOSITORY_FOR_EACH (name, board->txn, after.size > 0 ? after : repos->prefix) {
                if (board->is_more || !bytes_starts_with(name, repos->prefix)) {
                    break;
                }
                add_image(board, name);
            }
        } else if (after.size == 0 && catalog_repository_exists(board->txn, repos->text) == OK) {
            add_image(board, repos->text);
        }
        after = BYTES_NONE;
    }
}

/* --- images in promotions --------------------------------------------------------------------- */

/* Would one of its promotions change the image? It may be NULL. */
static bool is_changing(const json_t *image)
{
    const json_t *cell, *promotion;
    size_t i, k;

    json_array_foreach(json_object_get(image, "cells"), i, cell)
    {
        json_array_foreach(json_object_get(cell, "promotions"), k, promotion)
        {
            if (!json_is_true(json_object_get(promotion, "is_unchanged"))) {
                return true;
            }
        }
    }
    return false;
}

/* Only on the first page. */
static json_t *moving_json(struct board *board)
{
    json_t *list = json_array(), *seen = json_object(), *value;
    const char *key;

    json_object_foreach(moving_targets(board->moving), key, value)
    {
        struct bytes target = bytes_of_string(key), capture;
        const struct stage *stage = stage_of(board->pipeline, target, &capture);
        struct bytes name = capture.size > 0 ? capture : target;
        json_t *image;

        if (board->page.last.size > 0 || json_array_size(list) == board->page.n) {
            break;
        }
        if (stage == NULL || json_object_getn(seen, (const char *)name.data, name.size) != NULL) {
            continue;
        }
        json_object_setn_new(seen, (const char *)name.data, name.size, json_true());
        image = is_wanted(board, stage, target) ? image_json(board, stage, target) : NULL;
        if (is_changing(image)) {
            json_array_append(list, image);
        }
        json_decref(image);
    }
    json_decref(seen);
    return list;
}

/* --- stages ----------------------------------------------------------------------------------- */

static json_t *freezes_json(struct board *board, const struct stage *stage, uint64_t now_ms)
{
    json_t *list = json_array();
    struct settings_viewer viewer;
    struct hold hold;

    settings_viewer_init(&viewer, board->exchange, board->txn);
    HOLD_FOR_EACH_PLANNED (hold, board->txn, now_ms) {
        if (hold.kind != HOLD_QUARANTINE &&
            (hold.pipeline.size == 0 || bytes_equal_string(hold.pipeline, board->pipeline->name)) &&
            (hold.stage.size == 0 || bytes_equal_string(hold.stage, stage->name)) &&
            (hold.repositories.size == 0 ||
             repository_globs_overlap(hold.repositories, stage->repos.text)) &&
            hold_is_visible(&viewer, board->txn, &hold)) {
            json_array_append_new(list, hold_json(board->txn, &hold, now_ms));
        }
    }
    return list;
}

static json_t *stages_json(struct board *board)
{
    uint64_t now_ms = agreed_time_ms(exchange_worker(board->exchange));
    json_t *list = json_array();

    for (size_t i = 0; i < board->pipeline->n_stages; i++) {
        const struct stage *stage = &board->pipeline->stages[i];

        json_array_append_new(list, json_pack("{s:s, s:s?, s:o}", "name", stage->name, "from",
                                              stage->from != NULL ? stage->from->name : NULL,
                                              "freezes", freezes_json(board, stage, now_ms)));
        stage_add_also_from(stage, json_array_get(list, i));
    }
    return list;
}

static json_t *board_json(struct board *board)
{
    json_t *moving = moving_json(board);

    board->images = json_array();
    walk_images(board);
    return json_pack("{s:s, s:I, s:o, s:o, s:o, s:o}", "pipeline", board->pipeline->name,
                     "raft_index", (json_int_t)catalog_txn_index(board->txn), "stages",
                     stages_json(board), "moving", moving, "images", board->images, "last",
                     board->is_more && board->last.size > 0 ? json_of_text(board->last)
                                                            : json_null());
}

enum error board_get(struct api_call *call)
{
    struct board board = {.exchange = call->exchange, .txn = call->txn};
    struct pipeline *pipeline = NULL;
    enum error error = page_read(call, PAGE_DEFAULT, BOARD_MAX, &board.page);

    error = error != OK ? error : query_pipeline(call, &pipeline);
    if (error != OK) {
        return error;
    }
    board.pipeline = pipeline;
    if (find_place(&board)) {
        exchange_view_access(call->exchange, call->txn, &board.access);
        board.moving = moving_open(call->exchange, call->txn, pipeline);
        board.cells = json_object();
        call->answer = board_json(&board);
        json_decref(board.cells);
        moving_close(board.moving);
    } else {
        error = page_invalid(call);
    }
    pipeline_release(pipeline);
    return error;
}
