#include "promotion/views/linked_view.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/json.h"

constexpr int SUMMARY_MAX = 4096;

/* From the best to the worst. */
static const struct {
    const char *name;
    bool is_closed;
} states[] = {{"committed", true},          {"ready", false},    {"evaluating", false},
              {"awaiting_approval", false}, {"blocked", false},  {"cancelled", true},
              {"rejected", true},           {"superseded", true}};

constexpr size_t STATES_N = sizeof states / sizeof states[0];

/* An unknown state is the worst. */
static size_t rank_of(const json_t *promotion)
{
    struct bytes state = json_member_bytes(promotion, "state");
    size_t rank = 0;

    while (rank < STATES_N && !bytes_equal_string(state, states[rank].name)) {
        rank++;
    }
    return rank;
}

static void update_links(json_t *links, const json_t *closed)
{
    for (size_t i = 0; i < json_array_size(links); i++) {
        json_t *link = json_array_get(links, i);

        if (json_equal(json_object_get(link, "id"), json_object_get(closed, "id"))) {
            json_object_set(link, "state", json_object_get(closed, "state"));
        }
    }
}

void linked_view_update(json_t *promotions)
{
    for (size_t i = 0; i < json_array_size(promotions); i++) {
        const json_t *promotion = json_array_get(promotions, i);
        size_t rank = rank_of(promotion);
        bool is_closed = rank < STATES_N && states[rank].is_closed;

        for (size_t k = 0; k < json_array_size(promotions) && is_closed; k++) {
            update_links(json_object_get(json_array_get(promotions, k), "linked"), promotion);
        }
    }
}

/* Set the flag in the view if at least this many promotions have it. */
static void copy_flag(json_t *view, const json_t *promotions, const char *flag, size_t least)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(promotions); i++) {
        n += json_is_true(json_object_get(json_array_get(promotions, i), flag));
    }
    if (n >= least) {
        json_object_set_new(view, flag, json_true());
    } else {
        json_object_del(view, flag);
    }
}

json_t *linked_view(json_t *promotions)
{
    const json_t *worst = json_array_get(promotions, 0);
    size_t n = json_array_size(promotions);
    struct buffer summary;
    json_t *view;

    PRE(n > 0);
    linked_view_update(promotions);
    buffer_init(&summary, SUMMARY_MAX);
    for (size_t i = 0; i < n; i++) {
        const json_t *promotion = json_array_get(promotions, i);
        struct bytes to = json_member_bytes(promotion, "to");
        struct bytes state = json_member_bytes(promotion, "state");

        worst = rank_of(promotion) > rank_of(worst) ? promotion : worst;
        buffer_print(&summary, "%s%.*s is %.*s",
                     i == 0 ? "the promotion to " : ", the promotion to ", BYTES_ARG(to),
                     BYTES_ARG(state));
    }
    view = json_deep_copy(worst);
    json_object_set_new(view, "summary", json_of_text(buffer_view(&summary)));
    json_object_set(view, "promotions", promotions);
    buffer_release(&summary);
    copy_flag(view, promotions, "dry_run", n);
    copy_flag(view, promotions, "is_repeat", n);
    json_object_del(view, "repetition"); /* It may differ from stage to stage. */
    copy_flag(view, promotions, "brings_nothing", n);
    copy_flag(view, promotions, "receipts_pending", 1);
    return view;
}
