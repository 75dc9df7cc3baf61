#include "tests/sim/world/years.h"

#include "base/bytes.h"
#include "raft/consensus.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/command.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/files_private.h"
#include "tests/sim/world/identities.h"
#include "tests/sim/world/world.h"

#include <string.h>

constexpr unsigned SECOND = 1000000;
constexpr uint64_t MONTH_MS = 30ull * 24 * 3600 * 1000;
constexpr unsigned LIVENESS_US = 120u * SECOND;
constexpr unsigned START_US = 1500000;
/* Running members have renewed their certificates after half of five years, and have a moment for
 * that between two leaps. */
constexpr unsigned MONTHS_MAX = 20;
constexpr unsigned SYNCS_MAX = 16; /* The most disk syncs in one renewal. */
/* Longer than a certificate is valid. */
constexpr unsigned MONTHS_ALONE = 66;

static struct host *any_host(void)
{
    struct world *world = world_current();

    return &world->hosts[draw(0, world->n_hosts - 1)];
}

static void end_process(struct host *host)
{
    if (one_in(2)) {
        host_kill(host);
    } else {
        host_cut_power(host);
    }
}

/* --- in the middle of a renewal --------------------------------------------------------------- */

static void die(void *data, uint64_t life)
{
    struct host *host = data;

    if (host->life == life) {
        end_process(host);
        host_start_in(host, draw(0, START_US));
    }
}

void years_sync(struct host *host, const char *path)
{
    if (host->dies_in == 0 || strstr(path, "/tls") == NULL || --host->dies_in > 0) {
        return;
    }
    trace_line("fault: h%u dies before a sync of %s", host->number, path);
    host->paused_until = UINT64_MAX; /* Nothing of it runs any more. */
    engine_at(engine_now(), die, host, host->life);
    fiber_vanish();
}

/* --- a leap ----------------------------------------------------------------------------------- */

static void forget(void *data, uint64_t life)
{
    struct host *host = data;
    struct command_id id;
    struct buffer command;

    if (host->life == life && host->consensus != NULL && !host->is_stopping) {
        command_id_make(&id);
        buffer_init(&command, COMMAND_MAX);
        command_ca_forget(&command, &id, BYTES_LITERAL("ann"), false);
        files_propose(host, &command, false);
    }
}

/* Some seconds, in which somebody asks again and again to forget the former CAs. */
static void wait_a_moment(void)
{
    uint64_t seconds = one_in(3) ? draw(8, 25) : draw(1, 8);

    for (uint64_t i = 0; i < seconds; i++) {
        struct host *host = any_host();

        (void)world_run_until(NULL, SECOND);
        if (one_in(2) && host->is_up && host->consensus != NULL) {
            loop_post(host, forget, host, host->life);
        }
    }
}

static void pass_months(unsigned months)
{
    struct world *world = world_current();

    trace_line("%u months pass", months);
    world->ahead_ms += months * MONTH_MS;
    for (unsigned i = 0; i < world->n_hosts; i++) {
        disk_settle(&world->hosts[i].disk);
    }
}

static void leap(void)
{
    unsigned months = (unsigned)draw(1, MONTHS_MAX);
    struct host *host = any_host();

    if (one_in(3) && host->is_up) {
        end_process(host);
        host_start_in(host, draw(0, START_US));
    }
    pass_months(months);
    if (one_in(2)) {
        any_host()->dies_in = (unsigned)draw(1, SYNCS_MAX);
    }
}

/* --- years ------------------------------------------------------------------------------------ */

static void leave(struct host *host)
{
    trace_line("h%u is off for a long time", host->number);
    host->is_away = true;
    if (one_in(3)) {
        host_stop(host);
    } else {
        end_process(host);
    }
}

/* Equal states are not enough: hosts that cannot reach each other keep the state that they had. */
static bool have_quorum(void)
{
    struct world *world = world_current();
    struct consensus_status status = {.has_quorum = true};

    for (unsigned i = 0; i < world->n_hosts && status.has_quorum; i++) {
        consensus_status(world->hosts[i].consensus, &status);
    }
    return status.has_quorum;
}

static bool are_together(void)
{
    return check_agree() && tls_identity_are_settled() && have_quorum();
}

static void come_together(void)
{
    struct world *world = world_current();

    for (unsigned i = 0; i < world->n_hosts; i++) {
        struct host *host = &world->hosts[i];

        host->dies_in = 0;
        if (host->is_away) {
            trace_line("h%u is switched on again", host->number);
            host->is_away = false;
            host_start(host);
        }
    }
    if (!world_run_until(are_together, LIVENESS_US)) {
        violation("TLS identity: the hosts do not come together after %llu months",
                  (unsigned long long)(world->ahead_ms / MONTH_MS));
        return;
    }
    tls_identity_check();
}

/* One host learns the cluster's time and then runs without a quorum while its certificate expires.
 * The others must accept it when they return, although it is never restarted. */
static void leave_one_alone(void)
{
    struct world *world = world_current();
    const struct host *alone = any_host();

    (void)world_run_until(NULL, 3 * SECOND);
    for (unsigned i = 0; i < world->n_hosts; i++) {
        if (&world->hosts[i] != alone) {
            leave(&world->hosts[i]);
        }
    }
    (void)world_run_until(NULL, 5 * SECOND);
    pass_months(MONTHS_ALONE);
    come_together();
}

void years_pass(void)
{
    struct world *world = world_current();
    unsigned times = (unsigned)draw(2, 4);

    for (unsigned i = 0; i < world->n_hosts; i++) {
        world->hosts[i].may_stop = false;
    }
    for (unsigned i = 0; i < times && !world->checks.is_violated; i++) {
        unsigned leaps = (unsigned)draw(1, 10);

        leap();
        if (!one_in(4)) {
            leave(any_host());
        }
        for (unsigned k = 0; k < leaps; k++) {
            wait_a_moment();
            leap();
        }
        come_together();
    }
    if (!world->checks.is_violated) {
        leave_one_alone();
    }
}
