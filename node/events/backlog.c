#include "node/events/backlog.h"

#include "base/bytes.h"
#include "node/events/event.h"
#include "node/events/formats.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/name.h"

static bool has_patterns(struct bytes patterns)
{
    struct bytes pattern;

    NAME_FOR_EACH (pattern, patterns) {
        return true;
    }
    return false;
}

static struct backlog count_up_to(struct catalog_txn *txn, const struct webhook_record *webhook,
                                  uint64_t position, uint64_t most)
{
    const uint64_t last = event_log_last(txn), dropped = event_log_dropped(txn);
    const struct event_filter filter = event_filter_of(txn, webhook);
    const bool wants_all = webhook->format != WEBHOOK_DOCKER_REGISTRY && filter.owner.size == 0 &&
                           webhook->min_severity.size == 0 && !has_patterns(webhook->events) &&
                           !has_patterns(webhook->repositories);
    struct backlog backlog = {.gone = position < dropped ? dropped - position : 0};
    struct event_walk walk = {
        .after = position + backlog.gone, .filter = filter, .left = BACKLOG_WORK_MAX};
    struct event event;

    while (backlog.waiting < most && event_walk_next(txn, &walk, &event)) {
        if (webhook_format_takes(webhook->format, event.type) && backlog.waiting++ == 0) {
            backlog.oldest_ms = event.time_ms;
        }
        event_release(&event);
        if (wants_all) { /* The rest need not be read. */
            backlog.waiting += last - walk.after;
            return backlog;
        }
    }
    backlog.is_partial = walk.after < last;
    return backlog;
}

struct backlog backlog_count(struct catalog_txn *txn, const struct webhook_record *webhook,
                             uint64_t position)
{
    return count_up_to(txn, webhook, position, UINT64_MAX);
}

uint64_t backlog_oldest_ms(struct catalog_txn *txn, const struct webhook_record *webhook,
                           uint64_t position)
{
    return count_up_to(txn, webhook, position, 1).oldest_ms;
}
