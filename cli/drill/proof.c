#include "cli/drill/proof.h"

#include "base/error.h"
#include "cli/drill/faults.h"

#define SIGN(name) (1u << DRILL_SIGN_##name)

static const struct rule {
    unsigned signs; /* One of them is needed. */
    bool needs_election;
    const char *instead, *effect; /* For messages. */
} rules[DRILL_FAULT_N] = {
    [DRILL_HANDOVER] = {0, true, "", ""},
    [DRILL_KILL_LEADER] = {SIGN(AWAY) | SIGN(RESTARTED), true, "kept answering",
                           "stops the process"},
    [DRILL_PAUSE] = {SIGN(AWAY), true, "kept answering", "freezes the process"},
    [DRILL_PARTITION] = {SIGN(AWAY) | SIGN(UNREADY), true, "stayed ready", "cuts the network"},
    [DRILL_FULL_DISK] = {SIGN(DISK_FULL), false, "reported no full disk",
                         "fills the file system of data_dir"},
    [DRILL_HANG_DISK] = {SIGN(DISK_BAD), true, "reported no hanging disk",
                         "freezes the file system of data_dir"},
    [DRILL_ROLLING_RESTART] = {SIGN(RESTARTED), false, "did not restart", "restarts the process"},
    /* The leader may be in another zone. If it is not, the writes prove an election. */
    [DRILL_ZONE] = {SIGN(AWAY), false, "kept answering", "stops the process"},
    [DRILL_STANDBY] = {SIGN(AWAY), false, "kept answering", "stops the process"},
};

static const char *const sign_names[DRILL_SIGN_N] = {
    [DRILL_SIGN_RESTARTED] = "restarted", [DRILL_SIGN_DISK_FULL] = "disk full",
    [DRILL_SIGN_DISK_BAD] = "disk hangs", [DRILL_SIGN_AWAY] = "away",
    [DRILL_SIGN_UNREADY] = "unready",
};

bool drill_others_must_serve(size_t n_voters)
{
    return n_voters >= 3;
}

static struct drill_proof first_sign(unsigned signs, const struct drill_sightings *sightings)
{
    struct drill_proof first = {NULL, 0};

    for (unsigned sign = 0; sign < DRILL_SIGN_N; sign++) {
        uint64_t at_us = sightings->signs_us[sign];

        if ((signs & 1u << sign) != 0 && at_us > 0 &&
            (first.seen == NULL || at_us < first.seen_us)) {
            first = (struct drill_proof){sign_names[sign], at_us};
        }
    }
    return first;
}

enum error drill_prove(enum drill_fault fault, const struct drill_sightings *sightings,
                       size_t n_voters, const char *node, struct drill_proof *out,
                       struct reason *why)
{
    const struct rule *rule = &rules[fault];
    struct drill_proof proof = first_sign(rule->signs, sightings);

    *out = (struct drill_proof){NULL, 0};
    if (fault == DRILL_HANDOVER) {
        if (sightings->elected_us == 0) {
            return fail(why, ERROR_IO, "leadership did not leave %s", node);
        }
        *out = (struct drill_proof){"new leader", sightings->elected_us};
        return OK;
    }
    /* A node may stop when its log has no room, before it can report that. */
    if (proof.seen == NULL && fault == DRILL_FULL_DISK && sightings->elected_us > 0) {
        proof = first_sign(SIGN(AWAY), sightings);
    }
    if (proof.seen == NULL) {
        return fail(why, ERROR_IO,
                    "the fault was not observed: %s %s. Check that the hook's action '%s' %s on "
                    "that machine",
                    node, rule->instead, drill_fault_begin(fault), rule->effect);
    }
    if (rule->needs_election && drill_others_must_serve(n_voters) && sightings->elected_us == 0) {
        return fail(why, ERROR_IO,
                    "no other node led after %s was seen (%s). Check that the fault lasts until "
                    "'%s', and the logs of the other nodes",
                    node, proof.seen, drill_fault_end(fault));
    }
    *out = proof;
    return OK;
}

bool drill_stayed_away(const struct drill_sightings *sightings, uint64_t from_us, uint64_t to_us)
{
    return sightings->answered_us < from_us && sightings->silent_us >= to_us;
}
