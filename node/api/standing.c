#include "node/api/standing.h"

#include "base/json.h"
#include "node/access/decision.h"
#include "node/http/exchange.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/stage_rules.h"

constexpr unsigned ACTIONS_OF_READERS = ACTION_PULL | ACTION_AUDIT;
constexpr unsigned ACTIONS_OF_MEMBERS = ACTION_ADD | ACTION_RETAG | ACTION_DELETE | ACTION_PROMOTE |
                                        ACTION_APPROVE | ACTION_ADMIN;

static const char *const standing_names[STANDINGS] = {[STANDING_NONE] = "none",
                                                      [STANDING_GUEST] = "guest",
                                                      [STANDING_READER] = "reader",
                                                      [STANDING_MEMBER] = "member"};

struct search {
    struct catalog_txn *txn;
    struct bytes account, pattern;
    unsigned limit; /* The actions that the caller's key leaves it in the pattern. */
    enum standing best;
};

/* The actions that a packed list of grants allows somewhere in the pattern. */
static unsigned actions_in(struct bytes grants, struct bytes pattern)
{
    struct rights rights = {};
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & GRANT_DENIES) == 0 && repository_globs_overlap(grant.glob, pattern)) {
            rights.allowed |= grant.bits & ACTIONS_ALL;
        }
    }
    return rights_settle(&rights);
}

static enum standing standing_of(const struct search *search, struct bytes group, unsigned actions)
{
    struct bytes owner;

    if (actions == 0) {
        return STANDING_NONE;
    }
    if (bytes_equal_string(group, SUBJECT_ANONYMOUS)) {
        return STANDING_GUEST;
    }
    owner = group.size > 0 ? catalog_owner(search->txn, OWNED_GROUP, group)
                           : catalog_owner(search->txn, OWNED_ROBOT, search->account);
    if ((actions & ACTIONS_OF_MEMBERS) != 0 ||
        (owner.size > 0 && repository_globs_overlap(owner, search->pattern))) {
        return STANDING_MEMBER;
    }
    return (actions & ACTIONS_OF_READERS) != 0 ? STANDING_READER : STANDING_GUEST;
}

static void visit_grants(void *data, struct bytes through, struct bytes grants)
{
    struct search *search = data;
    enum standing standing =
        standing_of(search, through, actions_in(grants, search->pattern) & search->limit);

    search->best = standing > search->best ? standing : search->best;
}

enum standing standing_of_json(const json_t *name)
{
    for (unsigned i = 0; i < STANDINGS; i++) {
        if (bytes_equal_string(json_bytes(name), standing_names[i])) {
            return (enum standing)i;
        }
    }
    return STANDING_NONE;
}

json_t *standing_in_json(const struct exchange *exchange, struct catalog_txn *txn,
                         struct bytes pattern)
{
    struct search search = {txn, exchange_actor(exchange), pattern, ACTIONS_ALL};
    struct access_view access;
    struct bytes limits;

    exchange_view_access(exchange, txn, &access);
    if (access_key_limits(&access, &limits)) {
        search.limit = actions_in(limits, pattern);
    }
    subject_walk(txn, search.account, visit_grants, &search);
    return json_string(standing_names[search.best]);
}

json_t *standing_json(const struct exchange *exchange, struct catalog_txn *txn,
                      struct bytes pipeline)
{
    json_t *stages = json_object();
    struct stage_rule rule;

    STAGE_RULE_FOR_EACH_OF (rule, txn, pipeline) {
        if (rule.stage.size > 0) { /* The repository for receipts is in no stage. */
            json_object_setn_new(stages, (const char *)rule.stage.data, rule.stage.size,
                                 standing_in_json(exchange, txn, rule.pattern));
        }
    }
    return stages;
}
