#include "node/download/owner_order.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/memory.h"
#include "node/content/wanted_copies.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/download/fetch_owner.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/remotes/remotes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A quicker failure delays nobody, so it is not worth disagreeing with the other nodes about the
 * order. */
constexpr unsigned SLOW_MS = 2000;
constexpr unsigned RETRY_MS = 60000;
constexpr uint64_t FORGET_MS = 3600 * 1000; /* The remote or the member may no longer exist. */

struct slow_member {
    struct list link;
    char remote[REMOTE_NAME_MAX + 1];
    uint64_t member;
    uint64_t tried_ms;
};

struct owner_order {
    struct worker *home;
    struct list slow_members;
};

static struct bytes remote_of(const char *repository)
{
    return bytes_of(repository, strcspn(repository, "/"));
}

static void slow_member_free(struct slow_member *slow)
{
    list_remove(&slow->link);
    free(slow);
}

static struct slow_member *find_slow(struct owner_order *order, const char *repository,
                                     uint64_t member)
{
    LIST_FOR_EACH (item, &order->slow_members) {
        struct slow_member *slow = container_of(item, struct slow_member, link);

        if (clock_monotonic_ms() - slow->tried_ms >= FORGET_MS) {
            slow_member_free(slow);
        } else if (slow->member == member &&
                   bytes_equal_string(remote_of(repository), slow->remote)) {
            return slow;
        }
    }
    return NULL;
}

static bool comes_last(struct owner_order *order, const struct owner_request *request,
                       uint64_t member, bool is_first)
{
    struct slow_member *slow = find_slow(order, request->repository, member);
    uint64_t now = clock_monotonic_ms();

    if (slow == NULL) {
        return false;
    }
    if (!is_first || request->is_no_trial || now - slow->tried_ms < RETRY_MS) {
        return true;
    }
    slow->tried_ms = now;
    return false;
}

/* The fetch owners, and then the rest of this site. */
static size_t rank(struct worker *home, const struct owner_request *request,
                   uint64_t out[MEMBERS_MAX])
{
    uint64_t all[MEMBERS_MAX];
    size_t n_all = members_for(home, request->slot, all), n = 1;

    if (request->is_unshared) {
        out[0] = peers_self(home->peers);
    } else {
        n = fetch_owners(home, request->slot, out);
    }
    for (size_t i = 0; i < n_all && n < MEMBERS_MAX; i++) {
        if (!members_contain(out, n, all[i]) && !peers_is_far(home->peers, all[i]) &&
            !member_is_away(home, all[i])) {
            out[n++] = all[i];
        }
    }
    return n;
}

size_t owner_order_of(struct owner_order *order, const struct owner_request *request,
                      uint64_t out[MEMBERS_MAX])
{
    uint64_t ranked[MEMBERS_MAX], last[MEMBERS_MAX];
    size_t n = rank(order->home, request, ranked), n_first = 0, n_last = 0;

    for (size_t i = 0; i < n; i++) {
        if (comes_last(order, request, ranked[i], n_first == 0)) {
            last[n_last++] = ranked[i];
        } else {
            out[n_first++] = ranked[i];
        }
    }
    memcpy(out + n_first, last, n_last * sizeof last[0]);
    return n;
}

void owner_order_note_trouble(struct owner_order *order, const char *repository, uint64_t member,
                              uint64_t waited_ms)
{
    struct slow_member *slow;

    if (waited_ms < SLOW_MS) {
        return;
    }
    slow = find_slow(order, repository, member);
    if (slow == NULL) {
        slow = memory_zero(sizeof *slow);
        snprintf(slow->remote, sizeof slow->remote, BYTES_FMT, BYTES_ARG(remote_of(repository)));
        slow->member = member;
        list_append(&order->slow_members, &slow->link);
    }
    slow->tried_ms = clock_monotonic_ms();
}

void owner_order_note_answer(struct owner_order *order, const char *repository, uint64_t member)
{
    struct slow_member *slow = find_slow(order, repository, member);

    if (slow != NULL) {
        slow_member_free(slow);
    }
}

struct owner_order *owner_order_open(struct worker *home)
{
    struct owner_order *order = memory_zero(sizeof *order);

    order->home = home;
    list_init(&order->slow_members);
    return order;
}

void owner_order_close(struct owner_order *order)
{
    LIST_FOR_EACH (item, &order->slow_members) {
        slow_member_free(container_of(item, struct slow_member, link));
    }
    free(order);
}
