#include "node/api/lists/deleted_repositories.h"

#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/lists/page.h"
#include "node/api/operation.h"
#include "node/http/exchange.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/stamps.h"

#include <inttypes.h>

constexpr unsigned EXAMINED_MAX = 50000; /* Records of the trail, for one answer. */

static bool is_listed(const json_t *list, struct bytes name)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (bytes_equal(json_member_bytes(json_array_get(list, i), "name"), name)) {
            return true;
        }
    }
    return false;
}

enum error deleted_repositories_get(struct api_call *call)
{
    struct audit_record record;
    struct access_view access;
    uint64_t before = 0, n_examined = 0;
    bool is_more = false;
    struct page page;
    json_t *list;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &page);

    if (error != OK) {
        return error;
    }
    if (page.last.size > 0 && bytes_to_uint(page.last, &before) != OK) {
        return page_invalid(call);
    }
    list = json_array();
    exchange_view_access(call->exchange, call->txn, &access);
    AUDIT_FOR_EACH_BACK (record, call->txn, before) {
        bool is_wanted = bytes_equal_string(record.kind, "repository.removed") &&
                         access_view_may(&access, ACTION_PULL, record.object) &&
                         catalog_repository_exists(call->txn, record.object) != OK &&
                         !is_listed(list, record.object);

        is_more = n_examined++ == EXAMINED_MAX || (is_wanted && json_array_size(list) == page.n);
        if (is_more) {
            break;
        }
        if (is_wanted) {
            json_array_append_new(list,
                                  json_pack("{s:o, s:o, s:o}", "name", json_of_text(record.object),
                                            "time", stamp_json(call->txn, record.time_ms), "by",
                                            json_of_text(record.actor)));
        }
        before = record.number;
    }
    call->answer = json_pack("{s:o, s:o}", "repositories", list, "last",
                             is_more ? json_sprintf("%" PRIu64, before) : json_null());
    return OK;
}
