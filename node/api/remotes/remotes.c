#include "node/api/remotes/remotes.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/name.h"
#include "node/access/access.h"
#include "node/access/next_stage.h"
#include "node/access/wanted.h"
#include "node/api/operation.h"
#include "node/api/remotes/health.h"
#include "node/api/remotes/probe.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/ask_members.h"
#include "node/http/response.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* --- attempted pulls -------------------------------------------------------------------------- */

constexpr unsigned WANTED_SIZE_MAX = 512 *
                                     1024; /* The size limit for one member's answer, in bytes. */

static void list_release(void *data)
{
    json_decref(data);
}

static void member_answered(struct exchange *exchange, const struct member_answer *answer)
{
    wanted_merge(exchange_data(exchange), answer->json);
}

static int compare_last(const void *a, const void *b)
{
    int64_t x = json_member_int(*(json_t *const *)a, "last_ms", 0);
    int64_t y = json_member_int(*(json_t *const *)b, "last_ms", 0);

    return x < y ? 1 : x > y ? -1 : 0;
}

/* Add "base/nginx" if the last stage already has the tag, so that people only need to change the
 * name. */
static void add_place(struct catalog_txn *txn, json_t *out)
{
    struct tag_record tag;
    struct buffer name;

    buffer_init(&name, NAME_MAX_SIZE);
    if (last_stage_repository(txn, json_member_bytes(out, "repository"), &name) &&
        catalog_tag(txn, buffer_view(&name), json_member_bytes(out, "reference"), &tag) == OK) {
        json_object_set_new(out, "promoted_to", json_string(buffer_string(&name)));
    }
    buffer_release(&name);
}

/* Format the time, and add the stage to which the image can be promoted. */
static json_t *finish_entry(struct catalog_txn *txn, const json_t *entry)
{
    json_t *out = json_copy((json_t *)(uintptr_t)entry);
    struct buffer stage;

    buffer_init(&stage, PIPELINE_NAME_MAX);
    if (next_stage_name(txn, json_member_bytes(entry, "repository"), &stage)) {
        json_object_set_new(out, "stage", json_string(buffer_string(&stage)));
    }
    buffer_release(&stage);
    add_place(txn, out);
    json_object_set_new(out, "last", json_of_time((uint64_t)json_member_int(entry, "last_ms", 0)));
    json_object_del(out, "last_ms");
    return out;
}

/* Latest requests first. */
static void all_answered(struct exchange *exchange)
{
    const json_t *list = exchange_data(exchange);
    struct catalog_txn txn;
    size_t n = json_array_size(list), i;
    json_t **sorted = memory_zero_array(n + 1, sizeof *sorted);
    json_t *out = json_array();

    for (i = 0; i < n; i++) {
        sorted[i] = json_array_get(list, i);
    }
    qsort(sorted, n, sizeof *sorted, compare_last);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    for (i = 0; i < n; i++) {
        json_array_append_new(out, finish_entry(&txn, sorted[i]));
    }
    catalog_read_end(&txn);
    free(sorted);
    exchange_answer_json(exchange, 200, json_pack("{s:o}", "wanted", out));
}

/* Each node counts its own refusals. */
static void get_wanted(struct exchange *exchange)
{
    struct bytes remote = exchange_parameter(exchange, "remote");
    char target[64 + REMOTE_NAME_MAX];

    if (remote.size > REMOTE_NAME_MAX || !repository_name_is_valid(remote)) {
        exchange_fail(exchange, ERROR_NOT_FOUND, &(struct reason){"there is no such remote"});
        return;
    }
    exchange_set_data(exchange,
                      wanted_list(access_wanted(exchange_worker(exchange)->access), remote),
                      list_release);
    snprintf(target, sizeof target, "/internal/v1/remotes/%.*s/wanted", BYTES_ARG(remote));
    ask_members(exchange, &(struct ask_members){.target = target,
                                                .answer_max = WANTED_SIZE_MAX,
                                                .answered = member_answered,
                                                .done = all_answered});
}

void wanted_get_for_peer(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200,
                         wanted_list(access_wanted(exchange_worker(exchange)->access),
                                     exchange_parameter(exchange, "remote")));
}

/* --- the table -------------------------------------------------------------------------------- */

const struct route routes_remotes[] = {
    ROUTE(HTTP_GET_, "/api/v1/remotes", ACCESS_AUDIT, remotes_get),
    ROUTE(HTTP_GET_, "/api/v1/remotes/{remote}", ACCESS_AUDIT, remote_get),
    API_ROUTE(HTTP_PUT_, "/api/v1/remotes/{remote}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &remote_handler, .change = remote_put, .waits_for_all = true,
              .view = remote_show),
    API_ROUTE(HTTP_DELETE_, "/api/v1/remotes/{remote}", ACCESS_ADMIN, .change = remote_delete,
              .has_more = remote_delete_has_more, .waits_for_all = true),
    API_ROUTE(HTTP_PUT_, "/api/v1/remotes/{remote}/freeze", ACCESS_ADMIN, .body = API_BODY_OPTIONAL,
              .change = remote_freeze, .waits_for_all = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/remotes/{remote}/freeze", ACCESS_ADMIN, .change = remote_thaw,
              .waits_for_all = true),
    API_ROUTE(HTTP_GET_, "/api/v1/remotes/{remote}/gone", ACCESS_ADMIN, .view = remote_list_gone,
              .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/remotes/{remote}/drops", ACCESS_AUDIT,
              .view = remote_list_blocked),
    API_ROUTE(HTTP_POST_, "/api/v1/remotes/{remote}/drops", ACCESS_ADMIN, .body = API_BODY_OPTIONAL,
              .change = remote_block, .has_more = remote_drop_has_more, .waits_for_all = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/remotes/{remote}/drops/{digest}", ACCESS_ADMIN,
              .change = remote_unblock, .has_more = remote_drop_has_more, .waits_for_all = true),
    ROUTE(HTTP_GET_, "/api/v1/remotes/{remote}/wanted", ACCESS_ADMIN, get_wanted),
    ROUTE_WITH(HTTP_POST_, "/api/v1/remotes/{remote}/refresh", ACCESS_ADMIN, api_run,
               &remote_refresh),
    ROUTE_WITH(HTTP_POST_, "/api/v1/remotes/{remote}/check", ACCESS_ADMIN, api_run, &remote_check),
    {},
};

const struct route routes_health_of_peers[] = {
    ROUTE(HTTP_GET_, "/internal/v1/remotes", ACCESS_PEER, health_get_for_peer),
    ROUTE(HTTP_GET_, "/internal/v1/remote/probes", ACCESS_PEER, probes_get_for_peer),
    ROUTE(HTTP_GET_, "/internal/v1/remote/check", ACCESS_PEER, check_get_for_peer),
    {},
};
