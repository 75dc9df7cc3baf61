#include "node/registry/pushed_at.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/table.h"

bool pushed_at_read(struct exchange *exchange, struct pushed_at *out)
{
    struct bytes text = exchange_header(exchange, PUSHED_HEADER), rest = BYTES_NONE;
    struct worker *worker = exchange_worker(exchange);
    uint64_t time_ms = 0, now_ms;
    ptrdiff_t end;

    if (text.size == 0) {
        return true;
    }
    end = bytes_find(text, ';');
    if (end >= 0) {
        rest = bytes_slice(text, (size_t)end, text.size);
        text = bytes_slice(text, 0, (size_t)end);
    }
    if ((rest.size > 0 && !bytes_equal_string(rest, PUSHED_RESTORED)) ||
        (!bytes_equal_string(text, PUSHED_UNKNOWN) && clock_parse(text, &time_ms) != OK)) {
        exchange_fail_as(exchange, 400, "UNSUPPORTED", NULL,
                         PUSHED_HEADER " must be a time such as 2026-11-23T18:00:00Z, or unknown");
        return false;
    }
    now_ms = agreed_time_ms(worker);
    out->date.ms = build_time_is_credible(time_ms, now_ms) ? time_ms : TAG_DATE_UNKNOWN;
    /* If the source's clock is ahead, the tag is new, however old its image is. */
    out->date.is_loose = rest.size > 0 || time_ms > now_ms;
    return true;
}

static void built_cb(struct build_time *built)
{
    struct pushed_at *pushed = container_of(built, struct pushed_at, built);

    if (built->time_ms > 0) {
        pushed->date.ms = built->time_ms;
    }
    pushed->cb(pushed);
}

void pushed_at_settle(struct exchange *exchange, struct pushed_at *pushed,
                      const struct manifest *manifest, void (*cb)(struct pushed_at *pushed))
{
    pushed->cb = cb;
    if (pushed->date.ms == TAG_DATE_UNKNOWN) {
        build_time_find(exchange_worker(exchange), &pushed->built,
                        exchange_parameter(exchange, "name"), manifest, built_cb);
    } else {
        cb(pushed);
    }
}
