#include "node/cluster/acme/acme.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/text/duration.h"
#include "base/tls/tls.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "base/tls/tls_order.h"
#include "node/cluster/acme/jws.h"
#include "node/cluster/acme/order.h"
#include "node/cluster/acme/schedule.h"
#include "node/core/cluster_seal.h"
#include "node/core/config.h"
#include "node/core/config_tls.h"
#include "node/core/control/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/access/acme.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

#define ORDER_STEP "get a certificate"

/* On the leader, a periodic job of one worker that orders and renews the certificate for clients.
 *
 * RESTS --no account--> PROPOSES --> RESTS --due--> ORDERS --certificate--> PROPOSES --> RESTS
 *                                      ^              |
 *                                      +--- refused --+  a longer pause each time
 *
 * RESTS --some hours--> ASKS --the authority's advice when to renew, or none--> RESTS
 *
 * A proposal that fails counts as a refusal. struct acme has the account's private key only during
 * an order, and wipes it afterwards. Closing cancels an order, but waits for a proposal. */

constexpr unsigned POLL_MS = 2000;
constexpr unsigned KEY_MAX = 4000;
/* A certificate that is replaced with more of its lifetime left, in per cent, is replaced early. */
constexpr unsigned EARLY_LEFT = 66;

enum acme_state { ACME_RESTS, ACME_ASKS, ACME_ORDERS, ACME_PROPOSES };

/* What the leader knows of the certificate in the catalog. */
struct held {
    bool exists;
    struct tls_period period;
    char id[JWS_ID_MAX]; /* "": the authority of the settings cannot be asked about it. */
    struct advice advice;
    unsigned failed_questions;
    uint64_t ask_ms; /* Ask for advice from this time on (monotonic). */
};

struct acme {
    struct worker *worker;
    const struct config *config;
    enum acme_state state;
    struct periodic job; /* An order borrows its timer. */
    struct order order;
    struct buffer account_key; /* PEM, while there is an order. */
    struct periodic_proposal propose;
    struct held held;
    unsigned failures;
    unsigned early_renewals; /* In a row. */
    struct reason delay;     /* What was last logged about the current order. */
    uint64_t again_ms;       /* Do nothing before this time (monotonic). */
};

static void tick(struct periodic *job);

bool acme_is_due(const struct acme_record *held, const struct advice *advice, const char *directory,
                 const char *names, uint64_t now_ms)
{
    struct tls_period period;

    return held == NULL || !bytes_equal_string(held->source, directory) ||
           !tls_certificate_has_names(held->text, names) ||
           tls_certificate_period(held->text, &period, NULL) != OK ||
           now_ms >= schedule_renewal_ms(&period, advice);
}

static void rest(struct acme *acme)
{
    acme->state = ACME_RESTS;
    periodic_after(&acme->job, POLL_MS);
}

static void forget_key(struct acme *acme)
{
    if (acme->account_key.data != NULL) {
        memory_wipe(acme->account_key.data, acme->account_key.size);
    }
    buffer_release(&acme->account_key);
}

/* asked_ms: what the authority has asked for; 0: nothing. */
static uint64_t pause_after(const struct held *held, unsigned failures, uint64_t asked_ms)
{
    uint64_t pause_ms =
        schedule_pause_ms(failures, held->exists ? &held->period : NULL, tls_clock_ms());

    return asked_ms > pause_ms ? asked_ms : pause_ms;
}

static void fail_order(struct acme *acme, const char *why, uint64_t asked_ms)
{
    uint64_t pause_ms = pause_after(&acme->held, ++acme->failures, asked_ms);
    char pause[DURATION_TEXT_MAX];

    acme->again_ms = clock_monotonic_ms() + pause_ms;
    duration_format(pause_ms, pause);
    periodic_record(&acme->job, ORDER_STEP, why);
    LOG_ERROR("could not get a TLS certificate from %s: %s. The next attempt is in %s",
              acme->config->acme_directory, why, pause);
}

/* --- life ------------------------------------------------------------------------------------- */

void acme_close(struct acme *acme, void (*closed_cb)(void *data), void *data)
{
    if (acme->state == ACME_ASKS || acme->state == ACME_ORDERS) {
        order_cancel(&acme->order);
        forget_key(acme);
    }
    periodic_close(&acme->job, closed_cb, data);
}

static void release(struct periodic *job)
{
    free(container_of(job, struct acme, job));
}

struct acme *acme_open(struct worker *worker)
{
    struct acme *acme = memory_zero(sizeof *acme);

    acme->worker = worker;
    acme->config = worker->self->config;
    acme->propose.may_be_refused = true; /* proposed_cb() decides about a refusal. */
    periodic_open(&acme->job, JOB_CERTIFICATE, worker, tick, release);
    if (config_has_acme(acme->config)) {
        rest(acme);
    }
    return acme;
}

/* --- proposing -------------------------------------------------------------------------------- */

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct acme *acme = container_of(propose, struct acme, propose);

    if (periodic_is_closing(&acme->job)) {
        return;
    }
    if (error != OK) {
        fail_order(acme, "the cluster did not store it", 0);
    } else if (result->error != OK && result->error != ERROR_EXISTS) {
        fail_order(acme, result->why.text, 0);
    } else {
        acme->failures = 0;
        periodic_record(&acme->job, ORDER_STEP, NULL);
    }
    rest(acme);
}

static void propose(struct acme *acme, enum acme_part part, struct bytes text, struct bytes key,
                    struct bytes source)
{
    struct acme_record record = {.text = text, .source = source};
    struct buffer sealed;

    buffer_init(&sealed, ACME_KEY_MAX);
    if (cluster_seal(acme->worker->catalog, ACME_SEAL, key, &sealed) != OK ||
        buffer_status(&sealed) != OK) {
        fail_order(acme, "its key cannot be encrypted", 0);
        buffer_release(&sealed);
        rest(acme);
        return;
    }
    record.key = buffer_view(&sealed);
    command_acme_put(periodic_command(&acme->propose), &acme->propose.id, BYTES_LITERAL("caisson"),
                     part, &record);
    buffer_release(&sealed);
    acme->state = ACME_PROPOSES;
    periodic_propose(&acme->job, &acme->propose, "store the account or the certificate",
                     proposed_cb);
}

static void make_account(struct acme *acme)
{
    char thumbprint[JWS_THUMBPRINT_SIZE + 1];
    struct reason why = {""};
    struct buffer key;
    enum error error;

    buffer_init(&key, KEY_MAX);
    error = tls_make_key(&key, &why);
    if (error == OK) {
        error = jws_thumbprint(buffer_view(&key), thumbprint, &why);
    }
    CHECK(error == OK);
    propose(acme, ACME_ACCOUNT, bytes_of_string(thumbprint), buffer_view(&key), BYTES_NONE);
    memory_wipe(key.data, key.size);
    buffer_release(&key);
}

/* --- an order --------------------------------------------------------------------------------- */

/* Check that the certificate works for TLS, and is the one ordered. If not, the next order must not
 * follow at once. */
static enum error try_pair(const struct acme *acme, const struct order_end *end, struct reason *why)
{
    const struct tls_options options = {
        .role = TLS_CLIENTS, .certificate = end->chain, .key = end->key};
    const char *directory = acme->config->acme_directory;
    const struct acme_record fresh = {.text = end->chain, .source = bytes_of_string(directory)};
    struct tls_context *context = NULL;
    enum error error = tls_context_open(&options, &context, why);

    if (error == OK) {
        tls_context_release(context);
    }
    return error == OK &&
                   acme_is_due(&fresh, NULL, directory, acme->config->acme_names, tls_clock_ms())
               ? fail(why, ERROR_PEER,
                      "its certificate lacks a name, or has the wrong validity period")
               : error;
}

static void order_delayed(struct order *order, const char *why)
{
    struct acme *acme = container_of(order, struct acme, order);

    periodic_record(&acme->job, ORDER_STEP, why);
    if (strcmp(why, acme->delay.text) != 0) {
        reason_set(&acme->delay, "%s", why);
        LOG_WARN("still waiting for a TLS certificate from %s: %s", acme->config->acme_directory,
                 why);
    }
}

static void order_done(struct order *order, const struct order_end *end)
{
    struct acme *acme = container_of(order, struct acme, order);
    struct reason why = end->why;
    enum error error = end->error != OK ? end->error : try_pair(acme, end, &why);

    forget_key(acme);
    if (error != OK) {
        fail_order(acme, why.text, end->pause_ms);
        rest(acme);
        return;
    }
    LOG_INFO("%s has signed a certificate for %s", acme->config->acme_directory,
             acme->config->acme_names);
    propose(acme, ACME_CERTIFICATE, end->chain, end->key,
            bytes_of_string(acme->config->acme_directory));
}

/* --- advice ----------------------------------------------------------------------------------- */

static void log_advice(const struct acme *acme, const json_t *answer)
{
    const char *explanation = json_member_string(answer, "explanationURL");
    char when[CLOCK_TEXT_MAX];

    clock_format(schedule_renewal_ms(&acme->held.period, &acme->held.advice), when);
    LOG_INFO("as recommended by %s, the TLS certificate is due for renewal at %s%s%.300s",
             acme->config->acme_directory, when, explanation != NULL ? ": see " : "",
             explanation != NULL ? explanation : "");
}

/* Without an answer the last advice stays, or the rule for certificates without any. */
static void advice_done(struct order *order, const struct order_end *end)
{
    struct acme *acme = container_of(order, struct acme, order);
    struct held *held = &acme->held;
    const struct advice before = held->advice;
    uint64_t pause_ms = schedule_advice_pause_ms(end->pause_ms);

    if (end->error != OK ||
        (end->advice != NULL && !schedule_read_advice(end->advice, &held->advice))) {
        uint64_t retry_ms = pause_after(held, ++held->failed_questions, end->pause_ms);

        pause_ms = retry_ms < pause_ms ? retry_ms : pause_ms;
        LOG_WARN("%s did not provide a renewal time for the TLS certificate: %s",
                 acme->config->acme_directory,
                 end->error != OK ? end->why.text : "it responded without a valid window");
    } else {
        held->failed_questions = 0;
    }
    if (held->advice.begins_ms != before.begins_ms || held->advice.ends_ms != before.ends_ms) {
        log_advice(acme, end->advice);
    }
    held->ask_ms = clock_monotonic_ms() + pause_ms;
    rest(acme);
}

/* state: ACME_ASKS or ACME_ORDERS. */
static void begin(struct acme *acme, enum acme_state state)
{
    const struct config *config = acme->config;

    acme->order.options = (struct order_options){.outbound = acme->worker->outbound,
                                                 .timer = &acme->job.timer,
                                                 .directory = config->acme_directory,
                                                 .names = config->acme_names,
                                                 .email = config->acme_email,
                                                 .ca_file = config->acme_ca,
                                                 .secret_id = config->acme_eab_key_id,
                                                 .secret_file = config->acme_eab_key,
                                                 .profile = config->acme_profile,
                                                 .held_id = acme->held.id,
                                                 .only_asks = state == ACME_ASKS,
                                                 .account_key = buffer_view(&acme->account_key)};
    acme->order.done = state == ACME_ASKS ? advice_done : order_done;
    acme->order.delayed = order_delayed;
    acme->delay.text[0] = '\0';
    acme->state = state;
    order_begin(&acme->order);
}

/* --- checking --------------------------------------------------------------------------------- */

/* If the certificate is a new one, forget what was known of the last. */
static void note_held(struct acme *acme, const struct acme_record *record)
{
    struct held *held = &acme->held, fresh = {};
    bool is_early = held->exists && tls_period_left(&held->period, tls_clock_ms()) > EARLY_LEFT;

    fresh.exists = tls_certificate_period(record->text, &fresh.period, NULL) == OK;
    if (bytes_equal_string(record->source, acme->config->acme_directory)) {
        jws_certificate_id(record->text, fresh.id);
    }
    if (strcmp(fresh.id, held->id) == 0 && fresh.period.ends_s == held->period.ends_s) {
        return;
    }
    /* If the CA keeps asking to replace new certificates, the leader waits longer each time. */
    acme->early_renewals = is_early ? acme->early_renewals + 1 : 0;
    fresh.ask_ms = clock_monotonic_ms() + schedule_pause_ms(acme->early_renewals, NULL, 0);
    fresh.advice.luck = random_u64();
    *held = fresh;
}

static bool wants_advice(const struct held *held)
{
    return held->id[0] != '\0' && clock_monotonic_ms() >= held->ask_ms &&
           !tls_period_has_ended(&held->period, tls_clock_ms());
}

enum need { NEED_NOTHING, NEED_ACCOUNT, NEED_ADVICE, NEED_CERTIFICATE };

/* sealed: the account's key, for NEED_CERTIFICATE. */
static enum need find_need(struct acme *acme, struct buffer *sealed)
{
    const struct config *config = acme->config;
    struct acme_record account, record;
    enum need need = NEED_NOTHING;
    struct catalog_txn txn;
    bool has_one;

    catalog_read(acme->worker->catalog, &txn);
    if (catalog_acme(&txn, ACME_ACCOUNT, &account) != OK) {
        need = NEED_ACCOUNT;
    } else {
        has_one = catalog_acme(&txn, ACME_CERTIFICATE, &record) == OK;
        if (has_one) {
            note_held(acme, &record);
        }
        if (wants_advice(&acme->held)) {
            need = NEED_ADVICE;
        } else if (acme_is_due(has_one ? &record : NULL, &acme->held.advice, config->acme_directory,
                               config->acme_names, tls_clock_ms())) {
            need = NEED_CERTIFICATE;
            buffer_append(sealed, account.key);
        }
    }
    catalog_read_end(&txn);
    return need;
}

static bool may_poll(const struct acme *acme)
{
    return periodic_leads(&acme->job) && clock_monotonic_ms() >= acme->again_ms;
}

static void tick(struct periodic *job)
{
    struct acme *acme = container_of(job, struct acme, job);
    enum need need = NEED_NOTHING;
    struct buffer sealed;

    buffer_init(&sealed, ACME_KEY_MAX);
    if (may_poll(acme)) {
        need = find_need(acme, &sealed);
    }
    if (need == NEED_ACCOUNT) {
        make_account(acme);
    } else if (need == NEED_ADVICE) {
        begin(acme, ACME_ASKS);
    } else if (need == NEED_CERTIFICATE) {
        buffer_init(&acme->account_key, KEY_MAX);
        if (cluster_unseal(acme->worker->catalog, ACME_SEAL, buffer_view(&sealed),
                           &acme->account_key) == OK) {
            begin(acme, ACME_ORDERS);
        } else {
            fail_order(acme, "the key of the account cannot be read", 0);
            rest(acme);
        }
    } else {
        rest(acme);
    }
    buffer_release(&sealed);
}
