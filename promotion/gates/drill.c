#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/duration.h"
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

#include <inttypes.h>
#include <stdio.h>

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

static void way_out(const struct gate_input *input, const char *kind, struct gate_outcome *out)
{
    if (gate_has_new_texts(input->txn, input->promotion)) {
        snprintf(out->next, sizeof out->next,
                 strcmp(kind, "handover") == 0
                     ? "an administrator has to run: caisson drill %s"
                     : "an administrator has to run the drill %s: see caisson drill --help",
                 kind);
        return;
    }
    snprintf(out->next, sizeof out->next,
             "an administrator runs: caisson drill %s (with --hook or --cluster-dir unless it is "
             "handover), and the result counts as soon as the cluster keeps it",
             kind);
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
    char age[DURATION_TEXT_MAX], limit[DURATION_TEXT_MAX];
    uint64_t age_ms;

    if (is_foreign) {
        newest = find_newest(input->txn, kind, true);
    }
    if (!newest.is_found) {
        gate_refuse(out, GATE_FAIL, "DRILL_MISSING");
        snprintf(out->text, sizeof out->text,
                 !is_foreign ? "the cluster keeps no drill of kind %s"
                 : strcmp(kind, STANDBY_DRILL) == 0
                     ? "no drill of kind %s rehearsed the current standby site of this cluster"
                     : "no drill of kind %s ran in this cluster: those from before a "
                       "restore or recovery are of another cluster, and do not count",
                 kind);
        way_out(input, kind, out);
        return;
    }
    age_ms = stamp_age(input->txn, newest.record.time_ms, input->now_ms);
    duration_format(age_ms, age);
    duration_format(settings->max_age_ms, limit);
    if (age_ms > settings->max_age_ms) {
        gate_refuse(out, GATE_FAIL, "DRILL_TOO_OLD");
        snprintf(out->text, sizeof out->text, "the last drill of kind %s is %s old, over %s", kind,
                 age, limit);
    } else if (!newest.record.is_passed) {
        gate_refuse(out, GATE_FAIL, "DRILL_FAILED");
        snprintf(out->text, sizeof out->text,
                 "the last drill of kind %s (%.*s, %s ago) was not passed", kind,
                 BYTES_ARG(newest.record.id), age);
    } else if (!replays_below(input->txn, LEVEL_8) && !drill_is_proven(&newest.record)) {
        gate_refuse(out, GATE_FAIL, "DRILL_UNPROVEN");
        snprintf(out->text, sizeof out->text,
                 "the last drill of kind %s (%.*s) does not prove that its fault happened: an "
                 "older program ran it",
                 kind, BYTES_ARG(newest.record.id));
    } else if (settings->max_write_gap_ms > 0 &&
               newest.fact.write_gap_ms > settings->max_write_gap_ms) {
        gate_refuse(out, GATE_FAIL, "DRILL_TOO_SLOW");
        snprintf(out->text, sizeof out->text,
                 "in the last drill of kind %s there was no write for %" PRIu64 " ms, over %" PRIu64
                 " ms",
                 kind, newest.fact.write_gap_ms, settings->max_write_gap_ms);
    } else {
        return;
    }
    way_out(input, kind, out);
}

static void name_kinds(const json_t *kinds, const char *limit, struct gate_outcome *out)
{
    char names[DRILL_KINDS_MAX * (DRILL_KIND_MAX + 2)] = "";
    size_t n = json_array_size(kinds);

    for (size_t i = 0; i < n; i++) {
        size_t used = strlen(names);

        snprintf(names + used, sizeof names - used, "%s%s",
                 i == 0      ? ""
                 : i + 1 < n ? ", "
                             : " and ",
                 json_string_value(json_array_get(kinds, i)));
    }
    snprintf(out->text, sizeof out->text, "this cluster passed the drill%s %s within the last %s",
             n == 1 ? "" : "s", names, limit);
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct drill_settings *settings = input->gate->settings;
    const json_t *kind;
    char limit[DURATION_TEXT_MAX];
    size_t i;

    json_array_foreach(settings->kinds, i, kind)
    {
        decide_kind(input, json_string_value(kind), out);
        if (out->result != GATE_PASS) {
            return;
        }
    }
    duration_format(settings->max_age_ms, limit);
    if (!replays_below(input->txn, LEVEL_8)) {
        name_kinds(settings->kinds, limit, out);
        return;
    }
    snprintf(out->text, sizeof out->text, "%zu %s passed within the last %s",
             json_array_size(settings->kinds),
             gate_words(input->txn, input->promotion, json_array_size(settings->kinds),
                        "kind of drill was", "kinds of drill were"),
             limit);
}

static const char *const members[] = {"kinds", "maxAge", "maxWriteGap", NULL};

const struct gate_kind gate_kind_drill = {.name = "drill",
                                          .members = members,
                                          .judges_withdrawals = true,
                                          .parse = parse,
                                          .decide = decide};
