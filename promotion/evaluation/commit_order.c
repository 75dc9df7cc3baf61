#include "promotion/evaluation/commit_order.h"

#include "base/memory.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/item_tags.h"
#include "promotion/releases/objection.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/replay.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* This also runs in apply. At either limit, the promotion does not wait. */
constexpr unsigned EVALUATIONS_MAX = 64; /* In the search for one promotion's predecessor. */
constexpr unsigned CHAIN_MAX = 8;        /* Promotions that each wait for the next. */

struct order {
    struct catalog_txn *txn;
    const struct stage *stage;
    commit_order_is_ready is_ready;
    void *data;
};

/* --- two promotions --------------------------------------------------------------------------- */

static bool compete(const struct promotion *a, const struct promotion *b)
{
    for (size_t i = 0; i < a->n_items; i++) {
        for (size_t k = 0; k < b->n_items; k++) {
            if (items_compete(&a->items[i], &b->items[k])) {
                return true;
            }
        }
    }
    return false;
}

/* n: how many of its items count. */
static bool has_target(const struct promotion *promotion, size_t n, struct bytes repository)
{
    for (size_t i = 0; i < n; i++) {
        if (bytes_equal(promotion->items[i].target, repository)) {
            return true;
        }
    }
    return false;
}

static bool has_precedence(const struct order *order, const struct promotion *promotion)
{
    return promotion_is(promotion, KIND_ROLLBACK) && !replays_below(order->txn, LEVEL_11);
}

/* Does the order of the two matter, if `other` goes first? */
static bool is_rival(const struct order *order, const struct promotion *other,
                     const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion_size(other) && has_precedence(order, other); i++) {
        if (has_target(promotion, promotion_size(promotion), other->items[i].target)) {
            return true;
        }
    }
    return compete(other, promotion);
}

static bool covers_all_targets(const struct promotion *promotion, const struct promotion *other)
{
    for (size_t i = 0; i < other->n_items; i++) {
        if (!has_target(promotion, promotion->n_items, other->items[i].target)) {
            return false;
        }
    }
    return true;
}

/* Where they compete, does a have a higher version or a later commit than b, and nowhere the
 * opposite? */
static bool has_higher_version(const struct order *order, const struct promotion *a,
                               const struct promotion *b)
{
    bool has_higher = false, has_lower = false;

    for (size_t i = 0; i < a->n_items; i++) {
        for (size_t k = 0; k < b->n_items; k++) {
            if (items_compete(&a->items[i], &b->items[k])) {
                int sign = items_compare(order->txn, order->stage, &a->items[i], &b->items[k]);

                has_higher |= sign > 0;
                has_lower |= sign < 0;
            }
        }
    }
    return has_higher && !has_lower;
}

/* The one that commits first supersedes the other. The later request is usually what people want
 * now, so it goes first unless something would be lost with the older one. */
static bool later_goes_first(const struct order *order, const struct promotion *later,
                             const struct promotion *older)
{
    /* A rollback takes a bad release out, and must not be lost to a request that came after it. */
    if (promotion_is(older, KIND_ROLLBACK)) {
        return false;
    }
    /* A repository that only the older request has would get no image at all. */
    if (!covers_all_targets(later, older)) {
        return false;
    }
    /* A later request for a lower version is probably an old job that ran again. */
    return !has_higher_version(order, older, later);
}

/* The ids decide between requests of the same millisecond, so that one is always the later. */
static bool is_requested_later(const struct promotion *a, const struct promotion *b)
{
    if (a->created_ms != b->created_ms) {
        return a->created_ms > b->created_ms;
    }
    return bytes_compare(a->id, b->id) > 0;
}

/* Exactly one of two different promotions goes before the other. */
static bool goes_before(const struct order *order, const struct promotion *a,
                        const struct promotion *b)
{
    if (has_precedence(order, a) != has_precedence(order, b)) {
        return has_precedence(order, a);
    }
    if (is_requested_later(a, b)) {
        return later_goes_first(order, a, b);
    }
    return !later_goes_first(order, b, a);
}

/* --- the rivals of a promotion ---------------------------------------------------------------- */

/* An open promotion leases its images in their source repositories. So this finds it without
 * reading the open promotions of all other repositories. */
static void add_lease_holders(struct catalog_txn *txn, struct bytes repository, struct buffer *ids)
{
    const struct bytes prefix = BYTES_LITERAL(LEASE_PROMOTION);
    struct lease lease;

    LEASE_FOR_EACH (lease, txn, repository, NULL, 0) {
        if (lease.holder.size == prefix.size + PROMOTION_ID_SIZE &&
            bytes_starts_with(lease.holder, prefix)) {
            buffer_append(ids, bytes_slice(lease.holder, prefix.size, lease.holder.size));
        }
    }
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, PROMOTION_ID_SIZE);
}

/* Append the sorted ids of the open promotions that may lead to the same repositories. An id may
 * occur several times. The source of a rollback is its target. */
static void find_neighbours(const struct order *order, const struct promotion *promotion,
                            struct buffer *ids)
{
    const struct stage *stage = order->stage;
    size_t n = has_precedence(order, promotion) ? promotion_size(promotion) : promotion->n_items;
    struct buffer source;
    struct reason why;

    buffer_init(&source, NAME_MAX_SIZE);
    for (size_t i = 0; i < n; i++) {
        struct bytes target = promotion->items[i].target;

        if (!promotion_begins_target(promotion, i)) {
            continue;
        }
        add_lease_holders(order->txn, target, ids);
        buffer_clear(&source);
        if (repository_pattern_map(&stage->repos, &stage->from->repos, target, &source, &why) ==
            OK) {
            add_lease_holders(order->txn, buffer_view(&source), ids);
        }
    }
    buffer_release(&source);
    if (ids->size > 0) {
        qsort(ids->data, ids->size / PROMOTION_ID_SIZE, PROMOTION_ID_SIZE, compare_ids);
    }
}

/* Load the promotions that would go before this one if they were ready, and return their number.
 * The caller releases each of them, and frees *out. */
static size_t load_rivals(const struct order *order, const struct promotion *promotion,
                          struct promotion **out)
{
    struct bytes last = BYTES_NONE;
    struct buffer ids;
    size_t n = 0;

    *out = NULL;
    buffer_init(&ids, SIZE_MAX / 8);
    find_neighbours(order, promotion, &ids);
    for (size_t at = 0; at < ids.size; at += PROMOTION_ID_SIZE) {
        struct bytes id = bytes_of(ids.data + at, PROMOTION_ID_SIZE);
        bool is_new = !bytes_equal(id, last) && !bytes_equal(id, promotion->id);
        struct promotion other;

        last = id;
        if (!is_new || !promotion_leads_to(order->txn, id, promotion->pipeline, promotion->to) ||
            promotion_load(order->txn, id, &other) != OK) {
            continue;
        }
        if (is_rival(order, &other, promotion) && goes_before(order, &other, promotion)) {
            *out = memory_resize_array(*out, n + 1, sizeof **out);
            (*out)[n++] = other;
        } else {
            promotion_destroy(&other);
        }
    }
    buffer_release(&ids);
    return n;
}

static bool can_commit(const struct order *order, struct promotion *promotion)
{
    struct read_only read_only;

    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (catalog_is_read_only(order->txn, promotion->items[i].target, &read_only)) {
            return false;
        }
    }
    return order->is_ready(order->data, promotion);
}

/* Find a ready promotion that goes before this one. The caller releases *out. The best rival is
 * tried first, so that one evaluation is enough when a freeze releases many. */
static bool find_predecessor(const struct order *order, const struct promotion *promotion,
                             struct promotion *out)
{
    struct promotion *rivals;
    size_t n = load_rivals(order, promotion, &rivals);
    bool is_found = false;

    for (size_t tries = 0; n > 0 && tries < EVALUATIONS_MAX && !is_found; tries++) {
        size_t best = 0;

        for (size_t i = 1; i < n; i++) {
            best = goes_before(order, &rivals[i], &rivals[best]) ? i : best;
        }
        *out = rivals[best];
        rivals[best] = rivals[--n];
        is_found = can_commit(order, out);
        if (!is_found) {
            promotion_destroy(out);
        }
    }
    while (n > 0) {
        promotion_destroy(&rivals[--n]);
    }
    free(rivals);
    return is_found;
}

/* --- the order -------------------------------------------------------------------------------- */

/* Promotions that each wait for the next. It begins with the one that is being evaluated. */
struct chain {
    char ids[CHAIN_MAX][PROMOTION_ID_SIZE + 1];
    size_t n;
    const struct promotion *last;
    struct promotion loaded; /* Holds the last one, unless that is the first. */
};

static void append(struct chain *chain, const struct promotion *promotion)
{
    snprintf(chain->ids[chain->n++], sizeof chain->ids[0], BYTES_FMT, BYTES_ARG(promotion->id));
    chain->last = promotion;
}

/* Returns false if the last promotion of the chain waits for no other. */
static bool append_predecessor(const struct order *order, struct chain *chain)
{
    struct promotion predecessor;

    if (!find_predecessor(order, chain->last, &predecessor)) {
        return false;
    }
    promotion_destroy(&chain->loaded);
    chain->loaded = predecessor;
    append(chain, &chain->loaded);
    return true;
}

/* The rule can go in a cycle: 1.1.2 goes before 1.1.1, which goes before an earlier variant, which
 * goes before the still earlier 1.1.2. Returns true, with its earlier place, if the last promotion
 * was in the chain before. */
static bool find_cycle(const struct chain *chain, size_t *start)
{
    for (size_t i = 0; i < chain->n - 1; i++) {
        if (bytes_equal_string(chain->last->id, chain->ids[i])) {
            *start = i;
            return true;
        }
    }
    return false;
}

/* Each member of a cycle enters it at another place, but all must choose the same one to go first.
 * So they take the highest id. Promotions before the start only wait for the cycle. */
static const char *break_cycle(const struct chain *chain, size_t start)
{
    const char *highest = chain->ids[start];

    for (size_t i = start + 1; i < chain->n; i++) {
        if (strcmp(chain->ids[i], highest) > 0) {
            highest = chain->ids[i];
        }
    }
    return highest;
}

/* Returns the id of the promotion that commits first, which is borrowed from the chain. */
static const char *follow_chain(const struct order *order, struct chain *chain)
{
    size_t start;

    while (chain->n < CHAIN_MAX) {
        if (!append_predecessor(order, chain)) {
            return chain->ids[chain->n - 1];
        }
        if (find_cycle(chain, &start)) {
            return break_cycle(chain, start);
        }
    }
    /* This may be part of a longer cycle, whose members would wait for each other for ever. A
     * rollback waits only for older rollbacks, so it is in none. */
    return chain->ids[has_precedence(order, chain->last) ? chain->n - 1 : 0];
}

bool commit_order_find_first(struct catalog_txn *txn, const struct stage *stage,
                             const struct promotion *promotion, commit_order_is_ready is_ready,
                             void *data, char out[PROMOTION_ID_SIZE + 1])
{
    const struct order order = {txn, stage, is_ready, data};
    struct chain chain = {.n = 0};

    if (replays_below(txn, LEVEL_9) || stage->from == NULL) {
        return false;
    }
    append(&chain, promotion);
    memcpy(out, follow_chain(&order, &chain), sizeof chain.ids[0]);
    promotion_destroy(&chain.loaded);
    return !bytes_equal_string(promotion->id, out);
}
