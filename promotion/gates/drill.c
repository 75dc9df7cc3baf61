#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/field_name.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/drill_result.h"
#include "promotion/record/promotion.h"
#include "store/catalog/members.h"
#include "store/catalog/replay.h"
#include "store/catalog/sites.h"
#include "store/catalog/stamps.h"

/* "drill": the cluster recently passed its failover drills. For each of "kinds", the newest stored
 * drill of that kind is not older than maxAge (log time), lost nothing, read no stale data, met its
 * own limits, and had a write gap of at most maxWriteGap. Only the newest counts: a failed drill
 * cancels an earlier success. From LEVEL_8 on, it must also have observed its faults, and
 * only drills of this cluster count, not those that came with a backup or a recovery. */

#define STANDBY_DRILL "standby"

struct drill_settings {
    const json_t *kinds;                   /* From the gate's document. */
    uint64_t max_age_ms, max_write_gap_ms; /* max_write_gap_ms 0: any. */
};

/* The kinds that a gate can name, each from its feature level on. */
static const struct known_kind {
    const char *name;
    unsigned level;
} known_kinds[] = {
    {"handover", 0},          {"kill-leader", 0},       {"pause", 0},      {"partition", 0},
    {"full-disk", 0},         {"hang-disk", LEVEL_8},   {"zone", LEVEL_8}, {"rolling-restart", 0},
    {STANDBY_DRILL, LEVEL_8}, {"switch-over", LEVEL_8},
};

constexpr size_t KNOWN_KINDS = sizeof known_kinds / sizeof known_kinds[0];

static const struct known_kind *find_kind(const char *name, uint64_t level)
{
    for (size_t i = 0; name != NULL && i < KNOWN_KINDS; i++) {
        if (known_kinds[i].level <= level && strcmp(known_kinds[i].name, name) == 0) {
            return &known_kinds[i];
        }
    }
    return NULL;
}

static enum error check_kinds(const json_t *kinds, const struct gate_document *document,
                              struct gate *gate, struct reason *why)
{
    const char *place = document->place;
    const json_t *kind;
    size_t i;

    if (!json_is_array(kinds) || json_array_size(kinds) == 0 ||
        json_array_size(kinds) > DRILL_KINDS_MAX) {
        return fail(why, ERROR_INVALID,
                    "%s: kinds must be a list of 1 to %d kinds of drill, such as [\"kill-leader\"]",
                    place, DRILL_KINDS_MAX);
    }
    json_array_foreach(kinds, i, kind)
    {
        const char *name = json_string_value(kind);
        const struct known_kind *known = find_kind(name, document->level);

        if (known == NULL) {
            return fail(why, ERROR_INVALID,
                        "%s: unknown kind of drill \"%.40s\"; the kinds are handover, kill-leader, "
                        "pause, partition, full-disk%s and rolling-restart",
                        place, name == NULL ? "?" : name,
                        document->level >= LEVEL_8 ? ", hang-disk, zone, standby, switch-over"
                                                   : "");
        }
        gate->level = known->level > gate->level ? known->level : gate->level;
    }
    return OK;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct drill_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error;

    settings->kinds = json_object_get(document->object, "kinds");
    error = check_kinds(settings->kinds, document, gate, why);
    if (error != OK) {
        return error;
    }
    error = gate_duration(document, "maxAge", &settings->max_age_ms, why);
    if (error == ERROR_NOT_FOUND) {
        return fail(why, ERROR_INVALID,
                    "%s: %s is missing: specify the maximum age of the drill, such as \"7d\"",
                    document->place, field_name("maxAge"));
    }
    if (error == OK) {
        error = gate_duration(document, "maxWriteGap", &settings->max_write_gap_ms, why);
    }
    return error == ERROR_NOT_FOUND ? OK : error;
}

/* The newest drill of a kind. */
struct newest {
    struct drill_record record;
    struct drill_fact fact;
    bool is_found;
};

static bool rehearsed_standby_site(struct catalog_txn *txn, const json_t *document)
{
    struct site_record site;
    const json_t *step;
    size_t i;

    if (!catalog_standby_site(txn, &site)) {
        return false;
    }
    json_array_foreach(json_object_get(document, "steps"), i, step)
    {
        if (bytes_equal_string(json_member_bytes(step, "kind"), STANDBY_DRILL) &&
            bytes_equal(json_member_bytes(step, "site"), site.name)) {
            return true;
        }
    }
    return false;
}

/* A drill proves nothing about another cluster, or about a site that it did not rehearse. */
static bool ran_here(struct catalog_txn *txn, const struct drill_record *drill, const char *kind)
{
    struct cluster_record cluster;
    json_t *document = NULL;
    bool is_same = catalog_cluster(txn, &cluster) == OK &&
                   json_parse(drill->document, DRILL_DOCUMENT_MAX, &document, NULL) == OK &&
                   bytes_equal(json_member_bytes(document, "cluster"), cluster.id) &&
                   (strcmp(kind, STANDBY_DRILL) != 0 || rehearsed_standby_site(txn, document));

    json_decref(document);
    return is_same;
}

/* is_only_here: skip drills that did not run here, for which documents have to be parsed. */
static struct newest find_newest(struct catalog_txn *txn, const char *kind, bool is_only_here)
{
    struct newest newest = {.is_found = false};
    struct drill_record drill;

    DRILL_FOR_EACH (drill, txn) {
        for (size_t i = 0; i < drill.n_facts; i++) {
            if (bytes_equal_string(drill.facts[i].kind, kind) &&
                (!newest.is_found || drill.index > newest.record.index) &&
                (!is_only_here || ran_here(txn, &drill, kind))) {
                newest = (struct newest){drill, drill.facts[i], true};
            }
        }
    }
    return newest;
}

static void refuse(const char *code, const char *kind, struct message text,
                   struct gate_outcome *out)
{
    gate_fail(out, code, text,
              MESSAGE(strcmp(kind, "handover") == 0 ? FIX_RUN_HANDOVER : FIX_RUN_DRILL, kind));
}

static void decide_kind(const struct gate_input *input, const char *kind, struct gate_outcome *out)
{
    const struct drill_settings *settings = input->gate->settings;
    struct newest newest = find_newest(input->txn, kind, false);
    /* The drills of the former cluster count for a rollback, which cannot wait for a new one. */
    bool takes_any = promotion_is(input->promotion, KIND_ROLLBACK) &&
                     !replays_below(input->txn, LEVEL_9);
    bool is_foreign = newest.is_found && !takes_any && !replays_below(input->txn, LEVEL_8) &&
                      !ran_here(input->txn, &newest.record, kind);
    uint64_t age_ms;

    if (is_foreign) {
        newest = find_newest(input->txn, kind, true);
    }
    if (!newest.is_found) {
        refuse("DRILL_MISSING", kind,
               MESSAGE(!is_foreign                        ? SAY_DRILL_MISSING
                       : strcmp(kind, STANDBY_DRILL) == 0 ? SAY_DRILL_OF_OTHER_SITE
                                                          : SAY_DRILL_OF_OTHER_CLUSTER,
                       kind),
               out);
        return;
    }
    age_ms = stamp_age(input->txn, newest.record.time_ms, input->now_ms);
    if (age_ms > settings->max_age_ms) {
        refuse("DRILL_TOO_OLD", kind,
               MESSAGE(SAY_DRILL_TOO_OLD, kind, age_ms, settings->max_age_ms), out);
    } else if (!newest.record.is_passed) {
        refuse("DRILL_FAILED", kind, MESSAGE(SAY_DRILL_FAILED, kind, newest.record.id, age_ms),
               out);
    } else if (!replays_below(input->txn, LEVEL_8) && !drill_is_proven(&newest.record)) {
        refuse("DRILL_UNPROVEN", kind, MESSAGE(SAY_DRILL_UNPROVEN, kind, newest.record.id), out);
    } else if (settings->max_write_gap_ms > 0 &&
               newest.fact.write_gap_ms > settings->max_write_gap_ms) {
        refuse(
            "DRILL_TOO_SLOW", kind,
            MESSAGE(SAY_DRILL_TOO_SLOW, kind, newest.fact.write_gap_ms, settings->max_write_gap_ms),
            out);
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct drill_settings *settings = input->gate->settings;
    const size_t n = json_array_size(settings->kinds);
    char names[DRILL_KINDS_MAX * (DRILL_KIND_MAX + 2)] = "";
    const char *last = NULL;

    for (size_t i = 0; i < n; i++) {
        const char *kind = json_string_value(json_array_get(settings->kinds, i));

        decide_kind(input, kind, out);
        if (out->result != GATE_PASS) {
            return;
        }
        if (i > 0 && i + 1 == n) {
            last = kind;
        } else {
            gate_list_add(names, sizeof names, bytes_of_string(kind));
        }
    }
    gate_say(out, MESSAGE(SAY_DRILLED, n, names, last, settings->max_age_ms));
}

static const char *const members[] = {"kinds", "maxAge", "maxWriteGap", NULL};

const struct gate_kind gate_kind_drill = {.name = "drill",
                                          .members = members,
                                          .judges_withdrawals = true,
                                          .parse = parse,
                                          .decide = decide};
