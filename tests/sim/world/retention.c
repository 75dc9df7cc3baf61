#include "tests/sim/world/retention.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/pack.h"
#include "promotion/retention/batch.h"
#include "promotion/retention/retention_plan.h"
#include "raft/core.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/retention/retention_rules.h"
#include "tests/sim/world/client_private.h"
#include "tests/sim/world/files_private.h"
#include "tests/sim/world/world.h"

#include <raft.h>
#include <stdio.h>
#include <string.h>

#define BUILDS "build-"

bool retention_is_there(void)
{
    return world_current()->seed % 7 == 5;
}

const char *retention_tag(uint64_t value, char out[RETENTION_TAG_MAX])
{
    snprintf(out, RETENTION_TAG_MAX, BUILDS "%llu", (unsigned long long)value);
    return out;
}

/* --- setting up ------------------------------------------------------------------------------- */

static struct buffer one_text(const char *text)
{
    struct buffer list;

    buffer_init(&list, 256);
    pack_array(&list, 1);
    pack_text(&list, text);
    return list;
}

void retention_build_rule(struct operation *operation)
{
    struct buffer repositories = one_text(DEV_REPOSITORY), tags = one_text(BUILDS "*");
    const struct retention_rule rule = {.name = bytes_of_string("builds"),
                                        .repositories = buffer_view(&repositories),
                                        .tags = buffer_view(&tags),
                                        .newest = RETENTION_NEWEST};

    command_retention_rule_put(&operation->command, &operation->id, ACTOR, &rule);
    buffer_release(&repositories);
    buffer_release(&tags);
}

/* --- the leader ------------------------------------------------------------------------------- */

struct found {
    char names[RETENTION_BATCH_MAX][RETENTION_TAG_MAX];
    struct retention_tag tags[RETENTION_BATCH_MAX];
    size_t n;
};

static bool found_visit(void *data, struct bytes tag, const struct digest *digest)
{
    struct found *found = data;

    if (found->n == RETENTION_BATCH_MAX) {
        return false;
    }
    CHECK(tag.size < RETENTION_TAG_MAX);
    memcpy(found->names[found->n], tag.data, tag.size);
    found->tags[found->n].name = bytes_of(found->names[found->n], tag.size);
    found->tags[found->n++].digest = *digest;
    return true;
}

void retention_turn(struct host *host, struct catalog_txn *txn)
{
    struct retention_plan plan = {.repository_size = 0};
    struct found found = {.n = 0};
    struct retention_batch batch = {.by_ms = catalog_last_stamp(txn), .tags = found.tags};
    struct buffer command;
    struct command_id id;

    if (!retention_is_there() || host->consensus->raft.state != RAFT_LEADER) {
        return;
    }
    if (retention_plan_next(txn, batch.by_ms, BYTES_NONE, &plan, found_visit, &found)) {
        CHECK(plan.n_newest <= RETENTION_NEWEST);
        batch.n_tags = found.n;
        retention_plan_prove(&plan, &batch);
        buffer_init(&command, COMMAND_MAX);
        command_id_make(&id);
        command_retention_batch(&command, &id, bytes_of_string("retention/builds"), &batch);
        files_propose(host, &command, true);
    }
    retention_plan_release(&plan);
}

/* --- at the end ------------------------------------------------------------------------------- */

struct builds {
    struct {
        uint64_t from_ms, to_ms; /* to_ms: UINT64_MAX for one that is there. */
    } items[OPERATIONS_MAX];
    size_t n;
};

void retention_check(struct catalog_txn *txn)
{
    static struct builds builds;
    struct tag_interval interval;

    builds.n = 0;
    INTERVAL_FOR_EACH (interval, txn, bytes_of_string(DEV_REPOSITORY), BYTES_NONE) {
        if (bytes_starts_with(interval.tag, bytes_of_string(BUILDS))) {
            CHECK(builds.n < OPERATIONS_MAX);
            builds.items[builds.n].from_ms = interval.from_ms;
            builds.items[builds.n++].to_ms = interval.to_index == 0 ? UINT64_MAX : interval.to_ms;
        }
    }
    for (size_t i = 0; i < builds.n; i++) {
        size_t n_newer = 0;

        for (size_t j = 0; j < builds.n; j++) {
            n_newer += builds.items[j].from_ms > builds.items[i].from_ms &&
                       builds.items[j].from_ms < builds.items[i].to_ms &&
                       builds.items[j].to_ms > builds.items[i].to_ms;
        }
        if (builds.items[i].to_ms != UINT64_MAX && n_newer < RETENTION_NEWEST) {
            violation("retention took one of the newest %u builds: %zu were newer",
                      RETENTION_NEWEST, n_newer);
        }
    }
}
