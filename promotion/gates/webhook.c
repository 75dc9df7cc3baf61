#include "promotion/gates/webhook.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/name.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "promotion/record/webhook_answer.h"

#include <stdio.h>

/* "webhook": an external system says yes or no. Its answer is in the log
 * (promotion/record/webhook_answer.h). */

constexpr int URL_MAX = 1024;
constexpr unsigned TIMEOUT_MAX = 60000;

/* http or https, a host, no user name or password, only printable characters. */
static bool url_is_valid(const char *url)
{
    const char *rest = strncmp(url, "https://", 8) == 0  ? url + 8
                       : strncmp(url, "http://", 7) == 0 ? url + 7
                                                         : "";
    size_t host = strcspn(rest, "/?#"), i;

    for (i = 0; url[i] != '\0'; i++) {
        if (url[i] <= ' ' || url[i] > '~') {
            return false;
        }
    }
    return host > 0 && memchr(rest, '@', host) == NULL && i <= URL_MAX;
}

static enum error parse_duration(const struct gate_document *document, const char *key,
                                 uint64_t *ms, struct reason *why)
{
    enum error error = gate_duration(document, key, ms, why);

    return error == ERROR_NOT_FOUND ? OK : error;
}

static enum error parse_times(const struct gate_document *document, struct webhook_settings *out,
                              struct reason *why)
{
    enum error error = parse_duration(document, "timeout", &out->timeout_ms, why);

    if (error == OK) {
        error = parse_duration(document, "backoff", &out->backoff_ms, why);
    }
    if (error == OK) {
        error = parse_duration(document, "deadline", &out->deadline_ms, why);
    }
    if (error == OK) {
        error = parse_duration(document, "cacheFor", &out->cache_ms, why);
    }
    if (error == OK && (out->timeout_ms > TIMEOUT_MAX || out->backoff_ms > TIMEOUT_MAX)) {
        error =
            fail(why, ERROR_INVALID, "%s: timeout and backoff can be at most 60s", document->place);
    }
    return error != OK ? error
                       : document_number(document->object, document->place, "retries", 0, 10,
                                         &out->retries, why);
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    static const char *const answers[] = {"sync", "callback", NULL};
    struct webhook_settings *settings = gate->settings = memory_zero(sizeof *settings);
    const json_t *object = document->object;
    size_t answer = 0;
    enum error error;

    *settings = (struct webhook_settings){
        .timeout_ms = 10000, .retries = 5, .backoff_ms = 1000, .deadline_ms = 3600000};
    error = document_string(object, document->place, "url", &settings->url, why);
    if (error == OK) {
        error = document_string(object, document->place, "secret", &settings->secret, why);
    }
    if (error == OK) {
        error = document_choice(object, document->place, "answer", answers, &answer, why);
    }
    if (error != OK) {
        return error;
    }
    settings->is_callback = answer == 1;
    if (settings->url == NULL || !url_is_valid(settings->url)) {
        return fail(
            why, ERROR_INVALID,
            "%s: url must be an address such as \"https://gates.example/caisson\", without a "
            "password in it",
            document->place);
    }
    if (settings->secret == NULL || !pipeline_name_is_valid(bytes_of_string(settings->secret))) {
        return fail(why, ERROR_INVALID,
                    "%s: secret must be the name of a file in the nodes' webhook_secrets "
                    "directory, made of " PIPELINE_NAME_CHARACTERS,
                    document->place);
    }
    return parse_times(document, settings, why);
}

static void decide_answer(const struct webhook_answer *answer, uint64_t now_ms, const char *host,
                          struct gate_outcome *out)
{
    switch (answer->state) {
    case WEBHOOK_APPROVED:
        gate_say(out, MESSAGE(SAY_WEBHOOK_APPROVED, host, answer->text));
        break;
    case WEBHOOK_REJECTED:
        gate_fail(out, "WEBHOOK_REJECTED", MESSAGE(SAY_WEBHOOK_REJECTED, host, answer->text),
                  MESSAGE(FIX_WEBHOOK_REJECTED));
        break;
    case WEBHOOK_ASKED:
        if (answer->until_ms > now_ms) {
            gate_wait(out, "WEBHOOK_ASKED", MESSAGE(SAY_WEBHOOK_ASKED, host),
                      MESSAGE(FIX_WEBHOOK_ASKED));
        } else {
            gate_fail(out, "WEBHOOK_SILENT", MESSAGE(SAY_WEBHOOK_SILENT, host),
                      MESSAGE(FIX_WEBHOOK_SILENT));
        }
        break;
    case WEBHOOK_FAILED:
        gate_wait(out, "WEBHOOK_FAILED", MESSAGE(SAY_WEBHOOK_FAILED, host, answer->text),
                  MESSAGE(FIX_WEBHOOK_FAILED));
        break;
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct webhook_settings *settings = input->gate->settings;
    const struct promotion *promotion = input->promotion;
    struct webhook_answer answer;
    char host[100];

    /* Leave out the path and query, which may hold a secret. */
    snprintf(host, sizeof host, "%.*s",
             (int)(strcspn(strstr(settings->url, "//") + 2, "/?#") + 2 +
                   (size_t)(strstr(settings->url, "//") - settings->url)),
             settings->url);
    if (promotion->id.size > 0 &&
        webhook_find(input->txn, promotion->id, input->gate->id, &answer) == OK &&
        digest_equal(&answer.plan_hash, &promotion->plan_hash) &&
        (answer.until_ms == 0 || answer.until_ms > input->now_ms ||
         answer.state == WEBHOOK_ASKED)) {
        decide_answer(&answer, input->now_ms, host, out);
        return;
    }
    gate_wait(out, "WEBHOOK_WAITING", MESSAGE(SAY_WEBHOOK_WAITING, host),
              MESSAGE(FIX_WEBHOOK_WAITING));
}

static const char *const members[] = {"url",    "secret",   "timeout",  "retries", "backoff",
                                      "answer", "deadline", "cacheFor", NULL};

const struct gate_kind gate_kind_webhook = {.name = "webhook",
                                            .members = members,
                                            .judges_withdrawals = true,
                                            .parse = parse,
                                            .decide = decide};
