#include "promotion/views/evidence_advice.h"

#include "base/json.h"
#include "promotion/evaluation/evidence_route.h"
#include "promotion/gates/gates.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/level.h"

#include <string.h>

/* The nearest stop at which content can enter without a promotion; n_stops if there is none. */
static size_t find_entrance(const struct evidence_route *route)
{
    size_t stop = 0;

    while (stop < route->n_stops && route->stops[stop].stage->is_promotion_only &&
           !route->stops[stop].stage->is_remote) {
        stop++;
    }
    return stop;
}

static void write_command(const struct evidence_route *route, size_t into, struct buffer *out)
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(&route->root, digest);
    buffer_print(out, "caisson promote %s@%s --to %s --evidence", route->stops[into + 1].repository,
                 digest, route->stops[into].stage->name);
}

/* Returns false if nothing is known to be in the way between the entrance and the source. */
static bool write_obstacle(struct catalog_txn *txn, const struct evidence_route *route,
                           size_t entrance, bool is_automatic, struct buffer *out)
{
    for (size_t into = entrance; into-- > 0;) {
        const struct evidence_hop hop = evidence_route_hop(txn, route, into);
        const char *stage = route->stops[into].stage->name;

        if (hop.state == HOP_BROKEN) {
            buffer_print(out,
                         "the image is no longer in all earlier stages, so also push it there, "
                         "and promote it up to stage %s again",
                         route->stops[0].stage->name);
        } else if (hop.state == HOP_OPEN) {
            buffer_print(out, "new attachments wait to enter stage %s: see caisson why %s", stage,
                         hop.sync);
        } else if (hop.state == HOP_DECLINED || (hop.state == HOP_DUE && !is_automatic)) {
            buffer_print(out, "to bring the new attachments to stage %s, run: ", stage);
            write_command(route, into, out);
        } else {
            continue;
        }
        return true;
    }
    return false;
}

static void write_way(struct catalog_txn *txn, const struct evidence_route *route, size_t entrance,
                      bool is_automatic, struct buffer *out)
{
    const char *repository = route->stops[entrance].repository;

    if (route->stops[entrance].stage->is_remote) {
        buffer_print(out, "do that in the upstream registry of %s", repository);
    } else {
        buffer_print(out, "do that in %s", repository);
    }
    buffer_print(out, ", because %s accepts no pushes; ", route->stops[0].repository);
    if (write_obstacle(txn, route, entrance, is_automatic, out)) {
        return;
    }
    if (is_automatic) {
        buffer_append_string(out, "the attachment then follows the image automatically");
    } else {
        buffer_append_string(out, "then run: ");
        write_command(route, entrance - 1, out);
    }
}

/* Other remedies, such as a new build, need no attachment. */
static bool needs_attachment(struct bytes next)
{
    static const enum message_code codes[] = {FIX_ATTACH,
                                              FIX_ATTACH_SIGNED,
                                              FIX_ATTACH_KEYED,
                                              FIX_ATTACH_NEWER,
                                              FIX_ATTACH_NEWER_RESULT,
                                              FIX_ATTACH_OTHER_REPORT,
                                              FIX_STATEMENT_TOO_LARGE,
                                              FIX_LEVEL_MISSING,
                                              FIX_SUMMARY_REVOKED,
                                              FIX_CONDITION_UNMET,
                                              FIX_TESTS,
                                              FIX_DATABASE_OLD,
                                              FIX_SCAN_OLD,
                                              FIX_SCAN_UNDATED,
                                              FIX_RESULT_EMPTY,
                                              SAY_CSAF_IGNORED};
    struct message_clause clause;

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (message_find(next, codes[i], &clause)) {
            return true;
        }
    }
    return false;
}

void evidence_advice_add(struct catalog_txn *txn, const struct pipeline *pipeline,
                         const struct promotion *promotion, const struct gate_outcome *outcome,
                         json_t *gate)
{
    size_t item = outcome->item_number > 0 ? outcome->item_number - 1 : 0, entrance;
    struct evidence_route route;
    struct bytes next = bytes_of_string(outcome->next);
    struct message_clause promise;
    char fix[SENTENCE_SIZE];
    struct buffer advice;

    if (!needs_attachment(next) || item >= promotion->n_items) {
        return;
    }
    evidence_route_find(pipeline, promotion, &promotion->items[item], &route);
    entrance = find_entrance(&route);
    if (entrance == 0 || entrance == route.n_stops) {
        return;
    }
    /* The promotion only continues once the attachment has come all the way. */
    if (message_find(next, FIX_THEN_CONTINUES, &promise) && promise.n_values == 1) {
        next = promise.values[0].text;
    }
    buffer_init(&advice, 2 * SENTENCE_SIZE);
    buffer_print(&advice, "%s; ", sentence_write(next, fix, sizeof fix));
    write_way(txn, &route, entrance, promotion_has_rules_of(txn, promotion, LEVEL_12), &advice);
    json_object_set_new(gate, "advice", json_of_text(buffer_view(&advice)));
    buffer_release(&advice);
}
