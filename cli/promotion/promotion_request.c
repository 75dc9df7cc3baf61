#include "cli/promotion/promotion.h"

#include "base/clock.h"
#include "base/controls.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/random.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/progress.h"
#include "cli/promotion/ids.h"
#include "cli/promotion/linked.h"
#include "cli/promotion/plan_items.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/terminal.h"
#include "promotion/views/linked_view.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Requests for a promotion. Each carries an idempotency key, so that repeating it after a lost
 * response cannot create a second promotion. */

constexpr int RETRY_MS = 15000;
constexpr int POLL_US = 500000;
constexpr uint64_t LONG_POLL_S = 25; /* Below the timeouts of load balancers. */
constexpr int QUICK_US = 50000;
constexpr int QUICK_POLLS = 20;  /* For receipts, which usually take moments. */
constexpr int LAYERS_MS = 60000; /* Without --wait: for the next layer from the bucket. */
constexpr int SERVER_MS =
    10000; /* How long the server waits for layers if the request has no wait. */
constexpr int KEY_HEX_MAX = 33;

/* Is the image still being fetched from another registry? Reports each new state once. */
static bool is_fetching(const struct cli_reply *reply, char shown[256])
{
    const json_t *error = json_array_get(json_object_get(reply->body, "errors"), 0);
    const char *code = json_member_string(error, "code");
    const char *message = json_member_string(error, "message");

    if (code == NULL || strcmp(code, "FETCHING") != 0) {
        return false;
    }
    if (message != NULL && strncmp(message, shown, 255) != 0) {
        char line[256];

        snprintf(shown, 256, "%s", message);
        snprintf(line, sizeof line, "%s", message);
        controls_hide(line);
        fprintf(stderr, "fetching: %s\n", line);
    }
    return true;
}

/* A node's own 502 or 504 is about another registry, and has the reason in its body. */
static bool is_lost_by_proxy(const struct cli_reply *reply)
{
    return (reply->status == 502 || reply->status == 504) &&
           json_object_get(reply->body, "errors") == NULL;
}

int cli_request_retrying(const struct cli_client *client, struct cli_call call,
                         struct cli_reply *reply, bool *is_first)
{
    uint64_t end = clock_monotonic_ms() + RETRY_MS;
    char shown[256] = "";
    bool was_lost = false;

    for (unsigned n = 1;; n++) {
        int code;
        bool is_lost;

        json_incref(call.body);
        code = cli_request(client, &call, reply);
        is_lost = code == CLI_OK && is_lost_by_proxy(reply);
        if (code == CLI_OK && reply->status == 503 && is_fetching(reply, shown)) {
            end = clock_monotonic_ms() + RETRY_MS;
            n = 0;
        }
        if (is_lost && !was_lost) { /* The proxy may have waited for longer than RETRY_MS. */
            cli_note("the server responded with status %ld: trying again for %d s", reply->status,
                     RETRY_MS / 1000);
            end = clock_monotonic_ms() + RETRY_MS;
            was_lost = true;
        }
        if ((code == CLI_OK && reply->status != 503 && !is_lost) || clock_monotonic_ms() >= end) {
            if (call.is_repeated && code != CLI_OK) {
                (void)cli_fail(CLI_NO_QUORUM, "no response within %d s", RETRY_MS / 1000);
            }
            *is_first = n == 1;
            return code;
        }
        if (code != CLI_OK && !call.is_repeated) {
            fprintf(stderr, "trying again for %d s\n", RETRY_MS / 1000);
            call.is_repeated = true;
        }
        cli_reply_release(reply);
        usleep(POLL_US);
    }
}

/* Is this the document about a request for several stages (promotion/views/linked_view.h)? */
static bool is_linked(const json_t *document)
{
    return json_array_size(json_object_get(document, "promotions")) > 0;
}

/* Returns the document in a reply to a request for a promotion, which an error may have as its
 * detail. It is borrowed from the reply, and NULL for other errors. */
static json_t *cli_promotion_of_reply(const struct cli_reply *reply)
{
    const json_t *error = json_array_get(json_object_get(reply->body, "errors"), 0);
    json_t *detail = json_object_get(error, "detail");

    return error == NULL                                                       ? reply->body
           : json_object_get(detail, "plan_hash") != NULL || is_linked(detail) ? detail
                                                                               : NULL;
}

static bool lacks_receipts(const json_t *promotion)
{
    return json_is_true(json_object_get(promotion, "receipts_pending"));
}

/* The gate that blocks an open promotion, or NULL. A scanner's result goes before others. */
static const json_t *blocking_gate(const json_t *promotion)
{
    const json_t *gates = json_object_get(promotion, "gates"), *first = NULL;

    for (size_t i = 0; i < json_array_size(gates) && !cli_promotion_is_closed(promotion); i++) {
        const json_t *gate = json_array_get(gates, i);

        if (json_is_true(json_object_get(gate, "by_scanner"))) {
            return gate;
        }
        if (first == NULL && strcmp(cli_text(gate, "result"), "fail") == 0) {
            first = gate;
        }
    }
    return first;
}

/* A closed promotion still needs its receipts, without which a deployment would be refused. A gate
 * that fails may pass in a moment, when a signature arrives; but a scanner has had its say. */
static bool is_worth_waiting(const json_t *promotion)
{
    return cli_promotion_is_closed(promotion)
               ? lacks_receipts(promotion)
               : !json_is_true(json_object_get(blocking_gate(promotion), "by_scanner"));
}

/* Say at once what would otherwise show only when the time is up. False: nothing blocks. */
static bool report_block(const json_t *promotion)
{
    const json_t *gate = blocking_gate(promotion);

    if (gate != NULL) {
        cli_note("still waiting, although the gate %s is failing: %s", cli_text(gate, "id"),
                 cli_text_or(gate, "explanation", cli_text(gate, "detail")));
    }
    return gate != NULL;
}

/* Reads the promotion again. The node holds the request until something changes, unless
 * it has given no marker or the time is nearly up. The result is as for cli_request(). */
static int read_again(const struct cli_client *client, const json_t *promotion, uint64_t left_ms,
                      struct cli_call call, struct cli_reply *reply)
{
    const char *marker = cli_text(promotion, "marker");
    const bool has_marker = cli_is_plain(marker, "", DIGEST_HEX_MAX);
    uint64_t most_s = terminal_has_status() ? 1 : LONG_POLL_S; /* The status line has a clock. */
    uint64_t wait_s = left_ms / 1000 < most_s ? left_ms / 1000 : most_s;

    call.path = CLI_PATH("/api/v1/promotions/%s?wait=%llu&marker=%s", cli_text(promotion, "id"),
                         (unsigned long long)(has_marker ? wait_s : 0), has_marker ? marker : "");
    return cli_request(client, &call, reply);
}

/* Poll while that is worth it, until the time is up. *promotion is replaced by the latest
 * document. Returns false if the last poll failed, so that this document may be outdated. */
static bool wait_for(const struct cli_client *client, uint64_t wait_ms, json_t **promotion)
{
    uint64_t began_ms = clock_monotonic_ms(), asked_ms = 0;
    unsigned n_quick = 0;
    bool has_failed = false, has_told = false, is_current = true;

    if (!cli_is_id(cli_text(*promotion, "id"))) {
        return true;
    }
    while (is_worth_waiting(*promotion) && clock_monotonic_ms() - began_ms < wait_ms) {
        struct cli_call call = {.method = "GET", .is_repeated = has_failed};
        const char *waits = lacks_receipts(*promotion) ? "its receipts"
                                                       : CLI_PROMOTION_WAITS(*promotion);
        struct cli_reply reply;
        uint64_t left_ms;

        has_told = has_told || report_block(*promotion);
        progress_wait(began_ms, "%.*s is waiting for %s", CLI_ID_SHORT, cli_text(*promotion, "id"),
                      waits[0] != '\0' ? waits : "its commit");
        /* A request that the node has held needs no pause after it. */
        if (asked_ms == 0 || clock_monotonic_ms() - asked_ms < POLL_US / 1000) {
            usleep(wait_ms < POLL_US / 1000 ||
                           (lacks_receipts(*promotion) && n_quick++ < QUICK_POLLS)
                       ? QUICK_US
                       : POLL_US);
        }
        asked_ms = clock_monotonic_ms();
        left_ms = asked_ms - began_ms < wait_ms ? wait_ms - (asked_ms - began_ms) : 0;
        has_failed = read_again(client, *promotion, left_ms, call, &reply) != CLI_OK;
        is_current = !has_failed && reply.status == 200 && reply.body != NULL;
        if (is_current) {
            json_decref(*promotion);
            *promotion = json_incref(reply.body);
        }
        cli_reply_release(&reply);
    }
    progress_wait_end();
    return is_current;
}

static bool waits_for_layers(const json_t *promotion)
{
    return json_is_true(json_object_get(promotion, "is_fetching"));
}

/* Without --wait, follow a fetch from the bucket while it makes progress, and then the commit.
 * The summary counts the layers that are still missing. The result is as for wait_for(). */
static bool wait_for_layers(const struct cli_client *client, json_t **promotion)
{
    uint64_t moved_ms = clock_monotonic_ms();
    bool is_current = true;

    if (!waits_for_layers(*promotion) || !cli_is_id(cli_text(*promotion, "id"))) {
        return true;
    }
    cli_note("waiting for layers from the bucket; the promotion continues if you interrupt this");
    while ((waits_for_layers(*promotion) || strcmp(cli_text(*promotion, "state"), "ready") == 0) &&
           clock_monotonic_ms() - moved_ms < LAYERS_MS) {
        json_t *summary = json_incref(json_object_get(*promotion, "summary"));

        is_current = wait_for(client, POLL_US / 1000, promotion);
        if (!json_equal(summary, json_object_get(*promotion, "summary"))) {
            moved_ms = clock_monotonic_ms();
        }
        json_decref(summary);
    }
    return is_current;
}

/* key: the user's, if the first attempt was answered; otherwise NULL. A key that was used before
 * returns the old promotion, whatever its state is now. */
static void report_repeat(const json_t *promotion, const char *key)
{
    const char *repetition = cli_text(promotion, "repetition");

    if (!json_is_true(json_object_get(promotion, "is_repeat"))) {
        return;
    }
    if (strcmp(repetition, "open") == 0) {
        cli_note("no new promotion was requested, because your identical promotion %s %s",
                 cli_text(promotion, "id"),
                 cli_promotion_is_closed(promotion) ? "was still open" : "is still open");
    } else if (strcmp(repetition, "achieved") == 0) {
        cli_note(
            "nothing %s: stage %s already has the requested images and tags, since revision %lld",
            json_object_get(promotion, "id") != NULL ? "changed" : "would change",
            cli_text(promotion, "to"), (long long)json_member_int(promotion, "revision", 0));
    } else if (key != NULL) {
        cli_note("no new promotion was requested: the key %.200s was already used for this "
                 "promotion, requested %s; use a new key to request another",
                 key, CLI_TIME(cli_time_of(json_object_get(promotion, "created"))));
    }
}

/* Notes on the response for one stage. key: as for report_repeat(). */
static void report_response(const json_t *promotion, const char *key, uint64_t wait_ms)
{
    const json_t *identical = json_object_get(promotion, "identical");
    const json_t *sets = json_object_get(promotion, "open_sets");

    report_repeat(promotion, key);
    if (identical != NULL) {
        cli_note("an identical promotion is already open: %s, requested by %s%s",
                 cli_text(identical, "id"), cli_text(identical, "requester"),
                 json_is_true(json_object_get(promotion, "dry_run"))
                     ? ""
                     : ". To cancel one of them, use `caisson promotion cancel`");
    }
    for (size_t i = 0; i < json_array_size(sets); i++) {
        if (json_is_true(json_object_get(json_array_get(sets, i), "is_superseded"))) {
            cli_note("this would supersede the whole promotion %s, which also has other services",
                     cli_text(json_array_get(sets, i), "id"));
        }
    }
    /* A log shows no progress, and the promotion can still commit after its job is cancelled. */
    if (wait_ms > 0 && isatty(STDERR_FILENO) != 1 && cli_is_id(cli_text(promotion, "id")) &&
        !cli_promotion_is_closed(promotion) && is_worth_waiting(promotion)) {
        cli_note("waiting for promotion %s to %s, which stays open if you interrupt this",
                 cli_text(promotion, "id"), cli_text(promotion, "to"));
    }
}

/* *promotion and the result are as for wait_for(). */
static bool follow(const struct cli_client *client, uint64_t wait_ms, json_t **promotion)
{
    return wait_ms > 0 ? wait_for(client, wait_ms, promotion) : wait_for_layers(client, promotion);
}

/* All promotions share wait_ms. After that time, each of the remaining ones is read once more. */
static bool follow_linked(const struct cli_client *client, uint64_t wait_ms, json_t **request)
{
    json_t *promotions = json_incref(json_object_get(*request, "promotions"));
    uint64_t end_ms = clock_monotonic_ms() + wait_ms, least_ms = wait_ms > 0 ? QUICK_US / 1000 : 0;
    bool is_current = true;

    for (size_t i = 0; i < json_array_size(promotions); i++) {
        json_t *promotion = json_incref(json_array_get(promotions, i));
        uint64_t now_ms = clock_monotonic_ms();

        cli_linked_report_commit(promotion);
        if (!follow(client, now_ms + least_ms < end_ms ? end_ms - now_ms : least_ms, &promotion)) {
            is_current = false;
        }
        json_array_set_new(promotions, i, promotion);
    }
    json_decref(*request);
    *request = linked_view(promotions);
    json_decref(promotions);
    return is_current;
}

static void warn_of_kept_tags(const json_t *promotion)
{
    const json_t *tags = json_object_get(promotion, "kept_tags");

    (void)fflush(stdout);
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const json_t *tag = json_array_get(tags, i);
        const char *name = CLI_TEXT_OF("%s:%s", cli_text(tag, "repository"), cli_text(tag, "tag"));

        if (json_is_true(json_object_get(tag, "is_channel"))) {
            cli_note(
                "warning: %s stays on a withdrawn release: promote another image with that tag",
                name);
        } else {
            cli_note("warning: Flux and Argo CD Image Updater can still select the withdrawn %s. "
                     "To delete the tag, run: caisson image withdraw %s --delete-tags",
                     name, name);
        }
    }
}

/* Has report_repeat() said all that there is to say? */
static bool is_all_said(const json_t *document)
{
    const json_t *promotion;
    size_t i;

    json_array_foreach(json_object_get(document, "promotions"), i, promotion)
    {
        if (!cli_plan_is_said(promotion)) {
            return false;
        }
    }
    return is_linked(document) || cli_plan_is_said(document);
}

/* Takes ownership of promotion. */
static int show_end(const struct cli_client *client, json_t *promotion, uint64_t wait_ms,
                    bool is_dry_run, json_t *results)
{
    bool is_current = is_dry_run ||
                      (is_linked(promotion) ? follow_linked(client, wait_ms, &promotion)
                                            : follow(client, wait_ms, &promotion));
    bool is_said = is_all_said(promotion);
    int code;

    if (results != NULL) {
        json_array_append(results, promotion);
    } else if (!is_said) {
        (is_linked(promotion) ? cli_linked_print : cli_promotion_print_result)(promotion);
    }
    if (!is_said && (results == NULL || !is_dry_run)) {
        warn_of_kept_tags(promotion);
    }
    code = cli_promotion_exit(promotion);
    if (is_dry_run && strcmp(cli_text(promotion, "state"), "ready") == 0) {
        code = CLI_OK;
    } else if (!is_current) {
        code = cli_fail(CLI_NO_QUORUM,
                        "the server no longer responds, so this is only the last known state; the "
                        "promotion continues: see caisson promotion list");
    } else if (wait_ms > 0 && lacks_receipts(promotion)) {
        code = cli_fail(
            CLI_WAITING,
            "the promotion is committed, but its receipts are not stored yet, so admission control "
            "still rejects its images: see the leader's log for the cause");
    }
    json_decref(promotion);
    return code;
}

/* Sets *promotion, which the caller owns, unless it returns an exit code after a message. The time
 * that the server has waited is subtracted from *wait_ms. */
static int create(const struct cli_client *client, json_t *body, const char *key, uint64_t *wait_ms,
                  json_t **promotion)
{
    char made[KEY_HEX_MAX];
    const struct cli_call call = {"POST", "/api/v1/promotions", body,
                                  .idempotency_key = key != NULL ? key : made};
    struct cli_reply reply = {};
    const json_t *linked;
    uint64_t began_ms = clock_monotonic_ms(), server_ms = SERVER_MS, spent_ms;
    bool is_first = false;
    int code;

    /* The rest of a short wait is spent here, where a scanner's result can end it early. */
    if (*wait_ms > 0 && *wait_ms < SERVER_MS) {
        server_ms = 1000;
        json_object_set_new(body, "wait", json_integer(1));
    }
    random_hex(made, (KEY_HEX_MAX - 1) / 2);
    code = cli_request_retrying(client, call, &reply, &is_first);
    /* The server's wait counts, but a longer fetch from another registry does not. */
    spent_ms = clock_monotonic_ms() - began_ms;
    spent_ms = spent_ms < server_ms ? spent_ms : server_ms;
    if (*wait_ms > 0) {
        *wait_ms = *wait_ms > spent_ms + POLL_US / 1000 ? *wait_ms - spent_ms : POLL_US / 1000;
    }
    *promotion = code == CLI_OK ? json_incref(cli_promotion_of_reply(&reply)) : NULL;
    if (code == CLI_OK && *promotion == NULL) {
        code = cli_reply_check(&reply);
    }
    linked = json_object_get(*promotion, "promotions");
    report_response(linked != NULL ? json_array_get(linked, 0) : *promotion, is_first ? key : NULL,
                    *wait_ms);
    for (size_t i = 1; i < json_array_size(linked); i++) {
        report_response(json_array_get(linked, i), NULL, *wait_ms);
    }
    cli_reply_release(&reply);
    return code;
}

int cli_promotion_request(const struct cli_client *client, json_t *body, const char *key,
                          uint64_t wait_ms, json_t *results)
{
    bool is_dry_run = json_is_true(json_object_get(body, "dry_run"));
    json_t *promotion = NULL;
    int code = create(client, body, key, &wait_ms, &promotion);

    json_decref(body);
    return promotion != NULL ? show_end(client, promotion, wait_ms, is_dry_run, results) : code;
}

int cli_promotion_resume(const struct cli_client *client, json_t *promotion, uint64_t wait_ms,
                         json_t *results)
{
    return show_end(client, promotion, wait_ms, false, results);
}
