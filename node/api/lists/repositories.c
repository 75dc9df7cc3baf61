#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "node/access/decision.h"
#include "node/api/lists/page.h"
#include "node/api/lists/repository_rows.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/promotion/situation.h"
#include "node/api/read.h"
#include "node/api/version_tags.h"
#include "node/http/anonymous.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/releases/change.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/statistics/statistics.h"
#include "store/catalog/table.h"

/* GET /repositories: the repositories that the caller may pull from, all or those of a folder. The
 * catalog has them by name and by their newest tag. Folders and other orders take a few numbers of
 * every repository; the details are read only for one page. */

constexpr unsigned DESCRIPTION_MAX = 200; /* Bytes. */
/* The entries of a page share this many bytes of annotations evenly. */
constexpr size_t ANNOTATIONS_READ_MAX = 2 * 1024 * 1024;

/* By enum repository_column. */
static const char *const orders[] = {"name", "newest", "size", "tags", "pulls", "pulled", NULL};

struct listing {
    struct exchange *exchange;
    struct catalog_txn *txn;
    const struct stage *stage; /* Only its repositories; NULL: all. */
    struct pipeline *pipeline; /* The stage belongs to it. */
    struct pipeline *latest;   /* For repository_stage(). */
    struct bytes glob, without;
    struct bytes kind;   /* Empty: all. */
    struct bytes folder; /* Without a '/' at its end; empty: the top. */
    bool has_folders;
    bool is_visitor; /* Is told nothing about people and pipelines. */
    struct access_view access;
    struct page page;
    struct repository_order order;
    struct newest_place after;
    struct repository_rows rows;
};

/* --- an entry --------------------------------------------------------------------------------- */

/* NULL: it has none. */
static json_t *description_of(const struct listing *listing, struct bytes name,
                              const struct digest *digest)
{
    size_t n_entries = listing->rows.n < listing->page.n ? listing->rows.n : listing->page.n;
    json_t *whole = image_description(listing->txn, name, digest, ANNOTATIONS_READ_MAX / n_entries);
    struct bytes text = json_bytes(whole);
    size_t size = letters_start(text, DESCRIPTION_MAX).size;
    json_t *description;

    description = size == 0 ? NULL
                            : json_sprintf(BYTES_FMT "%s", BYTES_ARG(bytes_slice(text, 0, size)),
                                           size < text.size ? "..." : "");
    json_decref(whole);
    return description;
}

/* By the caller's rights, the stage's rule, and the read-only mode. */
static bool may_write(const struct listing *listing, unsigned action, struct bytes name)
{
    struct decision decision = {.view = &listing->access, .action = action, .repository = name};

    return decision_take(&decision, STEP_CALLER, STEP_READ_ONLY) == DECISION_STEPS;
}

static void add_situation(const struct listing *listing, struct bytes name,
                          const struct release_image *leader, json_t *object)
{
    const struct placed_image image = {listing->exchange, listing->txn, listing->pipeline,
                                       listing->stage,    name,         leader->digest};
    json_t *situation =
        leader->digest.algorithm != 0 ? situation_json(&image, SITUATION_ALL_ACTIONS) : NULL;
    struct bytes code = json_member_bytes(situation_action(situation, "rollback", NULL), "code");

    json_object_update_new(object,
                           json_pack("{s:o*, s:b}", "situation", situation, "has_earlier_release",
                                     !bytes_equal_string(code, "FIRST_RELEASE")));
}

static json_t *repository_json(struct listing *listing, const struct repository_row *row)
{
    struct catalog_txn *txn = listing->txn;
    const struct stage *stage = listing->stage;
    struct bytes name = row->name;
    struct release_image leader = {};
    struct write_rule rule;
    struct digest digest;
    bool has_tag = newest_digest(txn, name, &digest);
    json_t *object;

    catalog_write_rule(txn, name, &rule);
    if (stage == NULL && rule.mode == WRITE_PROMOTION_ONLY) { /* Only such stages have channels. */
        stage = repository_stage(txn, name, &listing->latest);
    }
    if (listing->is_visitor) {
        rule.pipeline = rule.stage = BYTES_NONE;
    }
    object = json_pack("{s:o, s:I, s:I, s:n, s:o, s:o, s:b, s:b, s:b, s:o, s:o?, s:I, s:o}", "name",
                       json_of_text(name), "tags", (json_int_t)row->values[COLUMN_TAGS], "bytes",
                       (json_int_t)row->values[COLUMN_BYTES], "newest", "pipeline",
                       json_of_text_or_null(rule.pipeline), "stage",
                       json_of_text_or_null(rule.stage), "may_promote",
                       access_view_may(&listing->access, ACTION_PROMOTE, name), "may_push",
                       may_write(listing, ACTION_PUSH, name), "may_delete",
                       may_write(listing, ACTION_DELETE, name), "kind",
                       has_tag ? json_string(artifact_kind_name(txn, name, &digest)) : json_null(),
                       "description", has_tag ? description_of(listing, name, &digest) : NULL,
                       "pulls", (json_int_t)row->values[COLUMN_PULLS], "pulled",
                       stamp_json(txn, row->values[COLUMN_PULLED]));
    json_object_set_new(object, "may_administer",
                        json_boolean(access_view_may(&listing->access, ACTION_ADMIN, name)));
    repository_summary_add(&(struct tags_view){txn, &listing->access, name}, stage, object,
                           &leader);
    if (listing->stage != NULL) {
        add_situation(listing, name, &leader, object);
    }
    return object;
}

static json_t *folder_json(struct catalog_txn *txn, const struct repository_row *row)
{
    return json_pack(
        "{s:o, s:o, s:I, s:I, s:I, s:o, s:I, s:o}", "name",
        json_of_text(bytes_slice(row->name, 0, row->name.size - 1)), "common",
        json_of_text(bytes_slice(row->common, 0, row->common.size - 1)), "repositories",
        (json_int_t)row->repositories, "tags", (json_int_t)row->values[COLUMN_TAGS], "bytes",
        (json_int_t)row->values[COLUMN_BYTES], "pushed",
        stamp_json(txn, row->values[COLUMN_PUSHED]), "pulls", (json_int_t)row->values[COLUMN_PULLS],
        "pulled", stamp_json(txn, row->values[COLUMN_PULLED]));
}

/* --- the rows --------------------------------------------------------------------------------- */

static bool is_in_folder(struct bytes name, struct bytes folder)
{
    return folder.size == 0 || (name.size > folder.size && name.data[folder.size] == '/' &&
                                bytes_starts_with(name, folder));
}

static bool is_wanted(const struct listing *listing, struct bytes name)
{
    struct bytes capture;
    struct digest digest;

    return is_in_folder(name, listing->folder) && text_contains(name, listing->page.q) &&
           repository_glob_match(listing->glob, name) && !bytes_equal(name, listing->without) &&
           (listing->stage == NULL ||
            repository_pattern_match(&listing->stage->repos, name, &capture)) &&
           access_view_may(&listing->access, ACTION_PULL, name) &&
           (listing->kind.size == 0 ||
            (newest_digest(listing->txn, name, &digest) &&
             bytes_equal_string(listing->kind, artifact_kind_name(listing->txn, name, &digest))));
}

static void examine(struct listing *listing, const struct newest_place *place)
{
    struct repository_row row = {.name = place->name};
    struct repository_pulls pulls;
    struct usage usage;

    if (!is_wanted(listing, place->name)) {
        return;
    }
    catalog_usage(listing->txn, place->name, &usage);
    pulls = catalog_repository_pulls(listing->txn, place->name);
    row.values[COLUMN_PUSHED] = place->since_ms;
    row.values[COLUMN_BYTES] = usage.bytes;
    row.values[COLUMN_TAGS] = usage.tags;
    row.values[COLUMN_PULLS] = pulls.count;
    row.values[COLUMN_PULLED] = pulls.last_ms;
    repository_rows_add(&listing->rows, &row);
}

/* These three find the rows of the page, and at least one more if there are any. */

static void find_by_name(struct listing *listing)
{
    struct bytes name;

    REPOSITORY_FOR_EACH (name, listing->txn, listing->after.name) {
        examine(listing, &(struct newest_place){.name = name});
        if (listing->rows.n > listing->page.n) {
            break;
        }
    }
}

static void find_by_time(struct listing *listing)
{
    struct newest_place place;

    NEWEST_REPOSITORY_FOR_EACH (place, listing->txn, &listing->after) {
        examine(listing, &place);
        if (listing->rows.n > listing->page.n) {
            break;
        }
    }
}

static void find_and_sort(struct listing *listing)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct newest_place place;

    NEWEST_REPOSITORY_FOR_EACH (place, listing->txn, &start) {
        examine(listing, &place);
    }
    if (listing->has_folders) {
        repository_rows_fold(&listing->rows,
                             listing->folder.size > 0 ? listing->folder.size + 1 : 0);
    }
    repository_rows_sort(&listing->rows, listing->order, &listing->after);
}

static json_t *last_json(const struct listing *listing)
{
    enum repository_column column = listing->order.column;
    const struct repository_row *row;

    if (listing->page.n == 0 || listing->rows.n <= listing->page.n) {
        return json_null();
    }
    row = &listing->rows.all[listing->page.n - 1];
    return column == COLUMN_NAME
               ? json_of_text(row->name)
               : place_json(&(struct newest_place){row->values[column], row->name});
}

static json_t *page_json(struct listing *listing)
{
    json_t *repositories = json_array(), *folders = listing->has_folders ? json_array() : NULL;

    if (listing->has_folders || listing->order.is_reversed ||
        listing->order.column > COLUMN_PUSHED) {
        find_and_sort(listing);
    } else {
        (listing->order.column == COLUMN_NAME ? find_by_name : find_by_time)(listing);
    }
    for (size_t i = 0; i < listing->rows.n && i < listing->page.n; i++) {
        const struct repository_row *row = &listing->rows.all[i];

        if (row->repositories > 0) {
            json_array_append_new(folders, folder_json(listing->txn, row));
        } else {
            json_array_append_new(repositories, repository_json(listing, row));
        }
    }
    return json_pack("{s:o, s:o, s:o*}", "repositories", repositories, "last", last_json(listing),
                     "folders", folders);
}

/* --- the request ------------------------------------------------------------------------------ */

/* The stage of ?pipeline=&stage=, if there is one. The caller releases the pipeline in any case. */
static enum error read_stage(struct api_call *call, struct pipeline **pipeline,
                             const struct stage **stage)
{
    struct bytes name;
    enum error error;

    if (!exchange_query(call->exchange, "stage", 0, &name)) {
        return OK;
    }
    if (anonymous_is_visitor(call->exchange)) {
        return fail(call->why, ERROR_UNAUTHORIZED, "log in to see stages");
    }
    error = query_pipeline(call, pipeline);
    if (error != OK) {
        return error;
    }
    *stage = pipeline_stage(*pipeline, name);
    return *stage != NULL ? OK : fail(call->why, ERROR_NOT_FOUND, "the pipeline has no such stage");
}

static enum error read_order(struct api_call *call, struct listing *listing)
{
    struct bytes reverse = api_query(call, "reverse");
    size_t column = COLUMN_NAME;
    enum error error = page_order(call, orders, &column);

    if (error != OK) {
        return error;
    }
    listing->order = (struct repository_order){(enum repository_column)column,
                                               bytes_equal_string(reverse, "true")};
    if (reverse.size > 0 && !listing->order.is_reversed && !bytes_equal_string(reverse, "false")) {
        return fail(call->why, ERROR_INVALID, "reverse must be true or false");
    }
    if (column == COLUMN_NAME) {
        listing->after.name = listing->page.last;
        return OK;
    }
    return place_read(listing->page.last, &listing->after) ? OK : page_invalid(call);
}

static enum error read_filters(struct api_call *call, struct listing *listing)
{
    struct bytes folder = api_query(call, "folder"), kind = api_query(call, "kind");

    listing->has_folders = folder.size > 0;
    listing->folder =
        bytes_slice(folder, 0, folder.size - bytes_ends_with(folder, BYTES_LITERAL("/")));
    listing->kind = kind;
    listing->without = api_query(call, "without");
    if (listing->folder.size > 0 && !repository_name_is_valid(listing->folder)) {
        return fail(call->why, ERROR_INVALID,
                    "folder must be the first parts of a repository's name, or / for the top");
    }
    if (kind.size > 0 && !bytes_equal_string(kind, "image") && !bytes_equal_string(kind, "chart") &&
        !bytes_equal_string(kind, "model") && !bytes_equal_string(kind, "artifact")) {
        return fail(call->why, ERROR_INVALID, "kind must be image, chart, model or artifact");
    }
    return OK;
}

enum error repositories_get(struct api_call *call)
{
    struct listing listing = {.exchange = call->exchange,
                              .txn = call->txn,
                              .is_visitor = anonymous_is_visitor(call->exchange)};
    struct bytes glob = api_query(call, "repositories");
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &listing.page);

    error = error != OK ? error : repositories_check(glob, call->why);
    error = error != OK ? error : read_order(call, &listing);
    error = error != OK ? error : read_filters(call, &listing);
    if (error != OK) {
        return error;
    }
    /* It may be the name of a repository. */
    listing.glob = glob.size > 0 ? exchange_repository(call->exchange, glob) : BYTES_LITERAL("**");
    error = read_stage(call, &listing.pipeline, &listing.stage);
    if (error == OK) {
        exchange_view_access(call->exchange, call->txn, &listing.access);
        call->answer = page_json(&listing);
        if (glob.size > 0) {
            json_object_set_new(call->answer, "pattern", json_of_text(glob));
        }
        if (listing.stage != NULL) {
            json_object_set_new(
                call->answer, "stage",
                stage_situation_json(call->exchange, call->txn, listing.pipeline, listing.stage));
        }
    }
    repository_rows_release(&listing.rows);
    pipeline_release(listing.latest);
    pipeline_release(listing.pipeline);
    return error;
}
