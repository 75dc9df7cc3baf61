#include "cli/drill/run.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "cli/drill/canary.h"
#include "cli/drill/check.h"
#include "cli/drill/drill.h"
#include "cli/drill/faults.h"
#include "cli/drill/health.h"
#include "cli/drill/history.h"
#include "cli/drill/http.h"
#include "cli/drill/layers.h"
#include "cli/drill/measure.h"
#include "cli/drill/nodes.h"
#include "cli/drill/promotions.h"
#include "cli/drill/proof.h"
#include "cli/drill/repository.h"
#include "cli/drill/signals.h"
#include "cli/drill/standby.h"
#include "cli/drill/switch.h"
#include "cli/drill/take_over.h"
#include "cli/drill/watch.h"

#include <stdarg.h>
#include <stdio.h>

constexpr int READY_MS = 90000;
constexpr int START_MS = 30000; /* How long the cluster may take to be well before the drill. */
constexpr int READY_POLL_MS = 50;
constexpr int LEADER_MS = 15000;
constexpr int OBSERVE_MS = 15000; /* How much longer than --hold a fault may take to show. */
constexpr int STANDBY_MS = 5000;  /* For reports of health to reach the standby nodes. */
constexpr int CANARY_MS = 30000;
constexpr int HANDOVER_TRIES = 3;
constexpr int REPAIR_TRIES = 3;
constexpr int REPAIR_PACE_MS = 1000;

struct run {
    const struct drill_setup *setup;
    const struct drill_faults *injector;
    struct drill_result *result;
    void (*tell)(const char *sentence);
    struct drill_http http;
    struct drill_layers *layers;
    uint64_t repair_from_us; /* When the last repair began. */
};

[[gnu::format(printf, 2, 3)]]
static void tell(const struct run *run, const char *format, ...);
static void tell(const struct run *run, const char *format, ...)
{
    char text[512];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    run->tell(text);
}

/* --- health ----------------------------------------------------------------------------------- */

static enum error wait_ready(const struct drill_setup *setup, uint64_t timeout_ms,
                             struct reason *why)
{
    char what[DRILL_HEALTH_SIZE];

    return drill_wait_ready(setup, timeout_ms, what, why);
}

/* A zone is killed only while the cluster itself expects to survive that. */
static enum error wait_zone_safe(const struct run *run, struct reason *why)
{
    enum error error = drill_wait_zone_safe(run->setup, 0, why);

    if (error == ERROR_IO) {
        tell(run, "wait up to %d s, because %s", START_MS / 1000, why->text);
        error = drill_wait_zone_safe(run->setup, START_MS, why);
    }
    return error;
}

/* Everything that must hold before the first push. */
static enum error prepare(struct run *run, const enum drill_fault *faults, size_t n_faults,
                          struct reason *why)
{
    char what[DRILL_HEALTH_SIZE];
    enum error error = drill_wait_ready(run->setup, 0, what, why);

    if (error == ERROR_TIMEOUT) {
        tell(run, "wait up to %d s for the cluster to be healthy: %s", START_MS / 1000, what);
        error = wait_ready(run->setup, START_MS, why);
    }
    for (size_t i = 0; error == OK && i < n_faults; i++) {
        error = faults[i] == DRILL_ZONE ? wait_zone_safe(run, why) : OK;
    }
    return error == OK ? drill_repository_check(run->setup, why) : error;
}

/* --- faults ----------------------------------------------------------------------------------- */

/* Wait until one of these nodes says itself that it leads. */
static enum error find_leader(struct run *run, uint32_t nodes, unsigned *leader, struct reason *why)
{
    uint64_t end = clock_monotonic_ms() + LEADER_MS;
    enum error error = OK;

    while (error == OK &&
           !(drill_watch_leader(&run->result->watch, leader) && drill_nodes_have(nodes, *leader))) {
        error = clock_monotonic_ms() < end
                    ? drill_sleep(READY_POLL_MS, why)
                    : fail(why, ERROR_UNAVAILABLE,
                           nodes == DRILL_ALL_NODES ? "no node names a leader"
                                                    : "no node of the active site leads");
    }
    return error;
}

static enum error wait_for_leader(struct run *run, unsigned other_than, struct reason *why)
{
    uint64_t end = clock_monotonic_ms() + LEADER_MS;
    unsigned leader = other_than;
    enum error error = OK;

    while (error == OK && drill_watch_leader(&run->result->watch, &leader) &&
           leader == other_than) {
        error = clock_monotonic_ms() < end ? drill_sleep(READY_POLL_MS, why)
                                           : fail(why, ERROR_TIMEOUT, "leadership did not leave %s",
                                                  run->setup->nodes[other_than].name);
    }
    return error;
}

/* Ask the leader to hand over; to NULL: to any voter. Retries after temporary refusals (a handover
 * under way). */
static enum error ask_to_hand_over(struct run *run, unsigned leader, const char *to,
                                   struct reason *why)
{
    char body[128] = "";
    struct drill_call call = {.method = "POST",
                              .node = leader,
                              .path = "/api/v1/cluster/leader",
                              .content_type = "application/json",
                              .timeout_ms = 5000};
    enum error error = OK;
    struct reason said;
    unsigned tries = 20;
    long status = 0;

    if (to != NULL) {
        snprintf(body, sizeof body, "{\"member\":\"%s\"}", to);
    }
    call.body = bytes_of_string(body);
    while (error == OK && (status = drill_http_call(&run->http, &call)) == 503 && tries-- > 0) {
        error = drill_sleep(200, why);
    }
    if (error == OK && status != 202 &&
        !(to != NULL && status == 409)) { /* 409: it leads already. */
        error = fail(why, status == 401 || status == 403 ? ERROR_DENIED : ERROR_UNAVAILABLE,
                     "leadership cannot be handed over (an administrator may): %s",
                     drill_http_reason(&run->http, &said));
    }
    return error;
}

/* On a busy machine the new leader may lose its first election, or lose the leadership at once. The
 * old one then leads again, and is asked again. */
static enum error hand_over(struct run *run, unsigned leader, const char *to, struct reason *why)
{
    enum error error = ERROR_TIMEOUT;

    for (unsigned tries = 0; error == ERROR_TIMEOUT && tries < HANDOVER_TRIES; tries++) {
        error = ask_to_hand_over(run, leader, to, why);
        if (error == OK) {
            error = wait_for_leader(run, leader, why);
        }
    }
    return error;
}

/* The fault must have shown at each of the nodes. The step gets the proof that came last. */
static enum error prove(struct run *run, struct drill_step *step, uint32_t nodes,
                        struct reason *why)
{
    const struct drill_setup *setup = run->setup;
    size_t n_voters = drill_count_voters(setup, DRILL_ALL_NODES);
    enum error error = OK;

    step->proof = (struct drill_proof){NULL, 0};
    for (unsigned node = 0; error == OK && node < drill_count_nodes(setup); node++) {
        struct drill_sightings sightings;
        struct drill_proof proof;

        if (!drill_nodes_have(nodes, node)) {
            continue;
        }
        drill_watch_sightings(&run->result->watch, node, &sightings);
        step->elected_us = sightings.elected_us;
        error =
            drill_prove(step->fault, &sightings, n_voters, setup->nodes[node].name, &proof, why);
        if (error != OK || proof.seen_us > step->proof.seen_us) {
            step->proof = proof;
        }
    }
    return error;
}

/* Wait until the fault is proven, or OBSERVE_MS have passed. Fails only for a signal. */
static enum error observe(struct run *run, struct drill_step *step, uint32_t nodes,
                          struct reason *why)
{
    uint64_t end = clock_monotonic_ms() + OBSERVE_MS;
    struct reason not_yet;
    enum error error = OK;

    while (error == OK && prove(run, step, nodes, &not_yet) != OK && clock_monotonic_ms() < end) {
        error = drill_sleep(READY_POLL_MS, why);
    }
    return error;
}

static enum error restart_one(struct run *run, struct drill_step *step, unsigned node,
                              struct reason *why)
{
    enum error error;

    tell(run, "restart %s", run->setup->nodes[node].name);
    drill_watch_expect(&run->result->watch, node);
    step->proof.seen = NULL;
    step->broken[node].from_us = drill_now_us(run->setup);
    error = drill_faults_do(run->injector, drill_fault_begin(step->fault), node, why);
    error = error == OK ? wait_ready(run->setup, READY_MS, why) : error;
    /* A hook may return before the old process has stopped. */
    error = error == OK ? observe(run, step, DRILL_NODE(node), why) : error;
    error = error == OK ? wait_ready(run->setup, READY_MS, why) : error;
    error = error == OK ? prove(run, step, DRILL_NODE(node), why) : error;
    step->broken[node].to_us = drill_now_us(run->setup);
    return error;
}

static enum error restart_all(struct run *run, struct drill_step *step, struct reason *why)
{
    unsigned n = (unsigned)run->setup->n_nodes;
    enum error error = OK;

    for (unsigned i = 1; error == OK && i <= n; i++) {
        error = restart_one(run, step, (step->node + i) % n, why); /* The leader comes last. */
    }
    if (error != OK) {
        step->proof.seen = NULL;
    }
    return error;
}

/* Wait for a write and a read that began after this call. Thus every gap so far has ended. */
static enum error wait_for_canary(struct run *run, struct reason *why)
{
    struct drill_history *history = &run->result->history;
    uint64_t from_us = drill_now_us(run->setup);
    uint64_t end = clock_monotonic_ms() + CANARY_MS + run->setup->timeout_ms;
    enum error error = OK;

    while (error == OK && !(drill_history_has_done(history, DRILL_PUSH, from_us) &&
                            drill_history_has_done(history, DRILL_READ, from_us))) {
        error = clock_monotonic_ms() < end
                    ? drill_sleep(READY_POLL_MS / 5, why)
                    : fail(why, ERROR_IO, "no tag was written and read for %d s", CANARY_MS / 1000);
    }
    return error;
}

/* except: as for drill_layers_prove(). */
static enum error prove_service(struct run *run, uint32_t except, struct reason *why)
{
    enum error error = drill_layers_prove(run->layers, except, why);

    if (error == OK) {
        error =
            drill_promotions_prove(&run->result->promotions, &run->http, run->layers, except, why);
    }
    return error == OK ? wait_for_canary(run, why) : error;
}

typedef bool (*is_seen_cb)(const struct drill_sightings *sightings, const void *data);

/* Wait until the node's sightings satisfy is_seen. Returns ERROR_TIMEOUT, without a reason, after
 * OBSERVE_MS. */
static enum error await_sighting(struct run *run, unsigned node, is_seen_cb is_seen,
                                 const void *data, struct drill_sightings *out, struct reason *why)
{
    uint64_t end = clock_monotonic_ms() + OBSERVE_MS;
    enum error error = OK;

    while (error == OK) {
        drill_watch_sightings(&run->result->watch, node, out);
        if (is_seen(out, data)) {
            break;
        }
        error = clock_monotonic_ms() < end ? drill_sleep(READY_POLL_MS, why) : ERROR_TIMEOUT;
    }
    return error;
}

static bool is_silence_decided(const struct drill_sightings *sightings, const void *data)
{
    const struct drill_span *span = data;

    return sightings->answered_us >= span->from_us || sightings->silent_us >= span->to_us;
}

/* Wait until the node is known to have been silent for the whole span. */
static enum error prove_silence(struct run *run, unsigned node, struct drill_span span,
                                struct reason *why)
{
    struct drill_sightings sightings;
    enum error error = await_sighting(run, node, is_silence_decided, &span, &sightings, why);

    return error == ERROR_CANCELED || drill_stayed_away(&sightings, span.from_us, span.to_us)
               ? error
               : fail(why, ERROR_IO, "%s answered again", run->setup->nodes[node].name);
}

static enum error zone_was_not_down(struct drill_step *step, enum error error, struct reason *why)
{
    const struct reason seen = *why;

    step->proof.seen = NULL;
    return error == ERROR_CANCELED
               ? error
               : fail(why, ERROR_IO,
                      "the fault was not observed: %s. Check that the hook's action 'kill' stops "
                      "the process, and that nothing starts it before the action 'start'",
                      seen.text);
}

/* Test the other zones. That counts only if no victim could have helped them: the others must have
 * lost all victims before the test, and no victim may answer until it is over. */
static enum error prove_zone_loss(struct run *run, struct drill_step *step, struct reason *why)
{
    enum error error = drill_wait_unreachable(run->setup, step->victims, OBSERVE_MS, why);
    struct drill_span down = {drill_now_us(run->setup), 0};
    size_t verified = 0;

    if (error != OK) {
        return zone_was_not_down(step, error, why);
    }
    error = prove_service(run, step->victims, why);
    error = error == OK
                ? drill_layers_verify(run->layers, step->victims, &verified, &down.to_us, why)
                : error;
    if (error != OK) {
        return error;
    }
    for (unsigned node = 0; error == OK && node < run->setup->n_nodes; node++) {
        error = drill_nodes_have(step->victims, node) ? prove_silence(run, node, down, why) : OK;
    }
    if (error != OK) {
        return zone_was_not_down(step, error, why);
    }
    step->down = down;
    step->layers_verified = verified;
    return OK;
}

/* Keep the fault for --hold, and beyond that until it is observed and the other nodes have served.
 * A fault that does not show is no error here: that of a failed repair matters more. */
static enum error hold(struct run *run, struct drill_step *step, struct reason *why)
{
    const struct drill_setup *setup = run->setup;
    enum error error = drill_sleep(setup->hold_ms, why);
    char names[DRILL_NAMES_SIZE];

    error = error == OK ? observe(run, step, step->victims, why) : error;
    if (error != OK || step->proof.seen == NULL) {
        return error;
    }
    if (step->fault == DRILL_ZONE) {
        error = prove_zone_loss(run, step, why);
    } else if (step->fault == DRILL_STANDBY) {
        tell(run, "rehearse the recovery on %s", setup->nodes[step->node].name);
        error = drill_standby_rehearse(run->injector, step->node, &step->standby, why);
        if (error != OK) {
            return error;
        }
        error = prove_service(run, DRILL_NO_NODES, why);
    } else if (drill_others_must_serve(drill_count_voters(setup, DRILL_ALL_NODES))) {
        error = prove_service(run, step->victims, why);
    }
    if (error != OK && error != ERROR_CANCELED && step->proof.seen != NULL) {
        reason_prefix(why, "while %s %s broken", drill_nodes_text(setup, step->victims, names),
                      step->victims == DRILL_NODE(step->node) ? "was" : "were");
    }
    return error;
}

/* Heal the fault. Signals do not interrupt this, and a failure is reported: a stopped drill must
 * not silently leave a node broken. */
static enum error repair(struct run *run, enum drill_fault fault, uint32_t broken,
                         struct reason *why)
{
    const char *action = drill_fault_end(fault);
    char names[DRILL_NAMES_SIZE];
    enum error error;

    tell(run, "%s %s", action, drill_nodes_text(run->setup, broken, names));
    error = drill_faults_do_all(run->injector, action, &broken, why);
    for (unsigned tries = 1; error != OK && tries < REPAIR_TRIES; tries++) {
        tell(run, "%s %s again: %s", action, drill_nodes_text(run->setup, broken, names),
             why->text);
        uv_sleep(REPAIR_PACE_MS);
        error = drill_faults_do_all(run->injector, action, &broken, why);
    }
    if (error != OK) {
        bool is_one = (broken & (broken - 1)) == 0;

        reason_prefix(why, is_one ? "%s was not mended after %s" : "%s were not repaired after %s",
                      drill_nodes_text(run->setup, broken, names), drill_fault_begin(fault));
    }
    return error;
}

/* Inject the fault, wait, and always heal it. */
static enum error break_and_repair(struct run *run, struct drill_step *step, struct reason *why)
{
    struct reason later = {""}, unseen = {""};
    enum drill_fault fault = step->fault;
    uint32_t nodes = step->victims;
    char names[DRILL_NAMES_SIZE];
    enum error error, repaired, proven = OK;

    tell(run, "%s %s", drill_fault_begin(fault), drill_nodes_text(run->setup, nodes, names));
    error = drill_faults_do_all(run->injector, drill_fault_begin(fault), &nodes, why);
    error = error == OK ? hold(run, step, why) : error;
    if (error == OK && step->proof.seen == NULL) {
        /* Too late to count, even if it shows now: the others were not tried. */
        reason_set(&unseen, "the fault was not observed in time: raise --hold");
        proven = prove(run, step, step->victims, &unseen);
        proven = proven == OK ? ERROR_IO : proven;
        step->proof.seen = NULL;
    }
    if (step->standby.is_recovered) {
        return error; /* A second cluster must not start. */
    }
    run->repair_from_us = drill_now_us(run->setup);
    repaired = repair(run, fault, step->victims, &later);
    step->repaired_us = repaired == OK ? drill_now_us(run->setup) : 0;
    if (error == OK) {
        *why = repaired != OK ? later : unseen;
        return repaired != OK ? repaired : proven;
    }
    if (repaired != OK) {
        reason_prefix(&later, "%s", why->text);
        *why = later;
    }
    return error;
}

/* Choose the node for the fault. If only one node has a disk that can be filled or frozen, make it
 * the leader first. */
static enum error choose_node(struct run *run, enum drill_fault fault, unsigned leader,
                              unsigned *node, struct reason *why)
{
    bool needs_disk = fault == DRILL_FULL_DISK || fault == DRILL_HANG_DISK;
    enum error error = OK;

    *node = needs_disk && run->injector->hook == NULL ? run->injector->disk - 1 : leader;
    for (unsigned tries = 0; error == OK && leader != *node; tries++) {
        const char *name = run->setup->nodes[*node].name;

        error = tries < HANDOVER_TRIES
                    ? hand_over(run, leader, name, why)
                    : fail(why, ERROR_TIMEOUT, "%s does not become the leader", name);
        error = error == OK ? wait_for_canary(run, why) : error;
        (void)drill_watch_leader(&run->result->watch, &leader);
    }
    return error;
}

static bool has_restarted(const struct drill_sightings *sightings, const void *)
{
    return sightings->signs_us[DRILL_SIGN_RESTARTED] > 0;
}

/* A node that was away may only have been cut off. That it was killed shows once it is back. */
static enum error prove_restart(struct run *run, struct drill_step *step, unsigned node,
                                struct reason *why)
{
    struct drill_sightings sightings;
    enum error error = await_sighting(run, node, has_restarted, NULL, &sightings, why);

    if (error != OK) {
        step->proof.seen = NULL;
    }
    return error != ERROR_TIMEOUT
               ? error
               : fail(why, ERROR_IO,
                      "the fault was not observed: %s was away, but did not restart. Check that "
                      "the hook's action 'kill' stops the process on that machine",
                      run->setup->nodes[node].name);
}

/* --- the standby site ------------------------------------------------------------------------- */

/* A node is stopped only in a site that is whole and in step. The report judges the limits. */
static enum error drill_the_standby(struct run *run, struct drill_step *step, struct reason *why)
{
    const struct drill_setup *setup = run->setup;
    struct drill_standby *standby = &step->standby;
    enum error error;

    tell(run, "measure how long images take to reach the site %s", setup->standby_site);
    error = drill_standby_measure(&run->http, run->layers, standby, why);
    if (error != OK || !standby->is_measured || standby->lag_us / 1000 > setup->max_lag_ms) {
        return error;
    }
    error = drill_wait_standby(setup, drill_standby_nodes(setup), STANDBY_MS, why);
    error = error == OK ? drill_standby_choose(&run->http, run->injector, standby, &step->node, why)
                        : error;
    if (error != OK) {
        return error;
    }
    step->victims = DRILL_NODE(step->node);
    drill_watch_expect(&run->result->watch, step->node);
    error = break_and_repair(run, step, why);
    error = error == OK
                ? drill_wait_standby(setup, step->victims, READY_MS + setup->max_recovery_ms, why)
                : error;
    standby->start_us = error == OK ? drill_now_us(setup) - run->repair_from_us : 0;
    return error == OK ? prove_restart(run, step, step->node, why) : error;
}

/* Switch over, test both sites, and always switch back. */
static enum error switch_and_return(struct run *run, struct drill_step *step, struct reason *why)
{
    const struct drill_setup *setup = run->setup;
    struct reason later = {""};
    enum error error, returned;
    uint64_t from_us;

    tell(run, "switch over to %s", setup->standby_site);
    error = drill_switch_to_standby(&run->http, why);
    error = error == OK ? find_leader(run, drill_standby_nodes(setup), &step->leader_between, why)
                        : error;
    if (error == OK) {
        step->proof = (struct drill_proof){"switched", drill_now_us(setup)};
        step->forth_us = step->proof.seen_us - step->from_us;
        error = drill_sleep(setup->hold_ms, why);
    }
    error = error == OK ? drill_layers_prove_standby(run->layers, why) : error;
    error = error == OK ? prove_service(run, DRILL_NO_NODES, why) : error;
    tell(run, "switch back to %s", setup->active_site);
    from_us = drill_now_us(setup);
    returned = drill_switch_back(&run->http, &later);
    if (returned == OK && error == OK) {
        returned = find_leader(run, drill_active_nodes(setup), &step->leader_after, &later);
        step->back_us = returned == OK ? drill_now_us(setup) - from_us : 0;
    }
    /* That the wrong site may be active matters most. */
    if (returned != OK && (error == OK || returned != ERROR_CANCELED)) {
        *why = later;
        return returned;
    }
    return error == OK ? wait_ready(setup, READY_MS, why) : error;
}

/* --- steps ------------------------------------------------------------------------------------ */

/* Returns when all nodes are ready again. */
static enum error make_fault(struct run *run, struct drill_step *step, struct reason *why)
{
    bool is_kill = step->fault == DRILL_KILL_LEADER || step->fault == DRILL_ZONE;
    enum error error;

    if (step->fault == DRILL_ROLLING_RESTART) {
        return restart_all(run, step, why);
    }
    if (step->fault == DRILL_STANDBY) {
        return drill_the_standby(run, step, why);
    }
    if (step->fault == DRILL_SWITCH_OVER) {
        return switch_and_return(run, step, why);
    }
    if (step->fault == DRILL_HANDOVER) {
        tell(run, "leadership leaves %s", run->setup->nodes[step->node].name);
        error = hand_over(run, step->node, NULL, why);
        error = error == OK ? prove(run, step, step->victims, why) : error;
        return error == OK ? wait_ready(run->setup, READY_MS, why) : error;
    }
    error = break_and_repair(run, step, why);
    error = error == OK ? wait_ready(run->setup, READY_MS, why) : error;
    for (unsigned node = 0; step->proof.seen != NULL && node < run->setup->n_nodes; node++) {
        if (drill_nodes_have(step->victims, node)) {
            step->broken[node] = (struct drill_span){step->from_us, drill_now_us(run->setup)};
        }
    }
    for (unsigned node = 0; error == OK && is_kill && node < run->setup->n_nodes; node++) {
        error = drill_nodes_have(step->victims, node) ? prove_restart(run, step, node, why) : OK;
    }
    if (error == OK && step->fault == DRILL_ZONE) {
        tell(run, "wait for the copies to be complete");
        error = drill_wait_copies(run->setup, READY_MS, why);
        error = error == OK ? drill_wait_zone_safe(run->setup, READY_MS, why) : error;
    }
    return error;
}

/* Choose the leader as the victim, and begin to watch it. */
static enum error aim_at_leader(struct run *run, struct drill_step *step, struct reason *why)
{
    do { /* An election may come in between. */
        enum error error = find_leader(run, DRILL_ALL_NODES, &step->leader_before, why);

        error = error == OK ? choose_node(run, step->fault, step->leader_before, &step->node, why)
                            : error;
        if (error != OK) {
            return error;
        }
        drill_watch_expect(&run->result->watch, step->node);
        (void)drill_watch_leader(&run->result->watch, &step->leader_before);
    } while (step->leader_before != step->node);
    step->victims = DRILL_NODE(step->node);
    return OK;
}

/* Choose the nodes of a zone as the victims, and begin to watch them. Returns while all nodes are
 * taking layers. */
static enum error aim_at_zone(struct run *run, struct drill_step *step, struct reason *why)
{
    /* An earlier step may have left work for the repair of copies. */
    enum error error = wait_zone_safe(run, why);

    error = error == OK ? drill_layers_rush(run->layers, why) : error;
    error = error == OK ? find_leader(run, DRILL_ALL_NODES, &step->leader_before, why) : error;
    error = error == OK ? drill_zone_choose(run->setup, step->leader_before, &step->victims, why)
                        : error;
    if (error != OK) {
        return error;
    }
    step->node = step->leader_before;
    for (unsigned node = 0; node < run->setup->n_nodes; node++) {
        if (drill_nodes_have(step->victims, node)) {
            drill_watch_expect(&run->result->watch, node);
            step->node = drill_nodes_have(step->victims, step->node) ? step->node : node;
        }
    }
    tell(run, "take down the zone %s", run->setup->nodes[step->node].zone);
    return OK;
}

static enum error run_step(struct run *run, enum drill_fault fault, struct reason *why)
{
    struct drill_result *result = run->result;
    struct drill_step *step = &result->steps[result->n_steps];
    enum error error;

    *step = (struct drill_step){.fault = fault};
    error = fault == DRILL_ZONE ? aim_at_zone(run, step, why) : aim_at_leader(run, step, why);
    if (error != OK) {
        return error;
    }
    if (fault == DRILL_STANDBY) { /* It chooses its node later, if at all. */
        step->victims = DRILL_NO_NODES;
    }
    drill_layers_begin_step(run->layers);
    step->from_us = drill_now_us(run->setup);
    error = make_fault(run, step, why);
    step->healed_us = drill_now_us(run->setup);
    error = error == OK ? drill_sleep(run->setup->calm_ms, why) : error;
    error = error == OK ? prove_service(run, DRILL_NO_NODES, why) : error;
    step->has_served = error == OK;
    step->to_us = drill_now_us(run->setup);
    (void)drill_watch_leader(&result->watch, &step->leader_after);
    result->n_steps++;
    if (error != OK) {
        reason_prefix(why, "%s", drill_fault_name(fault));
    }
    return error;
}

/* Stop the clients, and check what they saw. */
static void finish(struct run *run, struct drill_canary *canary)
{
    struct drill_result *result = run->result;
    struct drill_layers_end layers;

    tell(run, "read everything one last time");
    drill_canary_finish(canary, &result->lost_content, &result->unread);
    result->has_left_promotions = !drill_promotions_clean(&result->promotions, &run->http);
    drill_layers_finish(run->layers, &layers);
    result->lost_content += layers.lost + result->promotions.is_lost;
    result->unread = layers.unread > result->unread ? layers.unread : result->unread;
    result->not_deleted = drill_canary_clean(canary) + layers.not_deleted;
    drill_check(&result->history, &result->check);
    for (size_t i = 0; i < result->n_steps; i++) {
        for (unsigned node = 0; node < run->setup->n_nodes; node++) {
            drill_expect_errors(&result->history, node, result->steps[i].broken[node]);
        }
    }
}

/* This step comes after finish(), because the old cluster does not survive it. */
static enum error run_take_over(struct run *run, struct reason *why)
{
    struct drill_result *result = run->result;
    struct drill_step *step = &result->steps[result->n_steps++];
    enum error error;

    *step =
        (struct drill_step){.fault = DRILL_TAKE_OVER, .victims = drill_active_nodes(run->setup)};
    (void)drill_watch_leader(&result->watch, &step->leader_before);
    step->node = step->leader_after = step->leader_before;
    tell(run, "kill the site %s, and take over at %s", run->setup->active_site,
         run->setup->standby_site);
    error = drill_take_over(&run->http, run->injector, &step->take_over, why);
    step->healed_us = step->to_us = drill_now_us(run->setup);
    step->from_us = step->take_over.killed_us > 0 ? step->take_over.killed_us : step->to_us;
    result->lost_content += step->take_over.n_lost;
    if (error != OK) {
        reason_prefix(why, "%s", drill_fault_name(step->fault));
        result->failure = *why;
        return error;
    }
    (void)drill_watch_leader(&result->watch, &step->leader_after);
    step->proof = (struct drill_proof){"new cluster", step->take_over.served_us};
    step->has_served = true;
    return OK;
}

enum error drill_run(const struct drill_setup *setup, const struct drill_faults *injector,
                     const enum drill_fault *faults, size_t n_faults,
                     void (*tell_cb)(const char *sentence), struct drill_result *result,
                     struct reason *why)
{
    struct run run = {.setup = setup, .injector = injector, .result = result, .tell = tell_cb};
    struct drill_canary *canary = NULL;
    bool takes_over = n_faults > 0 && faults[n_faults - 1] == DRILL_TAKE_OVER;
    enum error error;

    PRE(!takes_over || injector->is_ours);
    PRE(n_faults <= DRILL_STEPS_MAX);
    result->n_steps = 0;
    drill_history_init(&result->history);
    drill_http_open(&run.http, setup);
    drill_watch_start(&result->watch, setup);
    error = prepare(&run, faults, n_faults, why);
    if (error == OK) {
        error = drill_canary_start(setup, &result->history, &canary, why);
    }
    if (error == OK) {
        run.layers = drill_layers_start(setup, &result->history);
        error = drill_layers_prove(run.layers, DRILL_NO_NODES, why);
    }
    if (error == OK) {
        error = drill_promotions_start(&result->promotions, &run.http, run.layers, why);
    }
    result->from_us = drill_now_us(setup);
    if (error == OK) {
        error = drill_sleep(setup->calm_ms, why);
    }
    for (size_t i = 0; error == OK && i + takes_over < n_faults; i++) {
        error = run_step(&run, faults[i], why);
    }
    result->to_us = drill_now_us(setup);
    if (error != OK) {
        result->failure = *why;
    }
    if (canary != NULL) {
        finish(&run, canary);
    }
    if (error == OK && takes_over) {
        error = run_take_over(&run, why);
    }
    drill_watch_stop(&result->watch);
    drill_http_close(&run.http);
    return error;
}

void drill_result_release(struct drill_result *result)
{
    drill_history_release(&result->history);
}
