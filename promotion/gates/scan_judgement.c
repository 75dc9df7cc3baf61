#include "promotion/gates/scan_judgement.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scan_evidence.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "store/catalog/scans/scans.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Bytes of JSON; the rest of an excerpt is for the objection. */
constexpr unsigned EXCEPTIONS_SIZE_MAX = SCAN_EXCERPT_MAX - 512u;
/* How long an automatic promotion waits for an excerpt if the gate only warns. */
constexpr unsigned WARN_WAIT_MS = 30000;

/* --- judging ---------------------------------------------------------------------------------- */

void tally_name(struct tally *tally, const char *name)
{
    size_t used = strlen(tally->names);

    if (used + strlen(name) + 3 < sizeof tally->names) {
        snprintf(tally->names + used, sizeof tally->names - used, "%s%s", used > 0 ? ", " : "",
                 name);
    }
}

bool scan_limit_is_exceeded(const struct scan_limits *limits, size_t kind, size_t severity,
                            size_t n)
{
    return limits->max[kind][severity] >= 0 && n > (size_t)limits->max[kind][severity];
}

bool judgement_object(struct judgement *judgement, enum objection objection, const char *names)
{
    if (judgement->objection != NO_OBJECTION) {
        return false;
    }
    judgement->objection = objection;
    snprintf(judgement->names, sizeof judgement->names, "%s", names);
    return true;
}

void judgement_check_limit(struct judgement *judgement, const struct scan_limits *limits,
                           size_t kind, size_t severity, const struct tally *tally)
{
    if (scan_limit_is_exceeded(limits, kind, severity, tally->n) &&
        judgement_object(judgement, OVER_LIMIT, tally->names)) {
        judgement->severity = severity;
        judgement->kind = kind;
        judgement->n = tally->n;
    }
}

void judgement_note(struct judgement *judgement, const char *kind, const char *id, size_t severity,
                    const char *name, json_t *more)
{
    json_t *exception = json_pack("{s:s, s:o, s:s}", "kind", kind, "id",
                                  json_of_text(bytes_of_string(id)), "severity",
                                  severity_names[severity]);
    char key[2 * JUDGEMENT_NAMES_SIZE + 32];

    json_object_update(exception, more);
    snprintf(key, sizeof key, "%s %zu %s %s", kind, severity, id, name != NULL ? name : "");
    json_object_set_new_nocheck(judgement->used, key, exception);
}

/* --- the outcome ------------------------------------------------------------------------------ */

static void fail_over_limit(struct evidence_case *one, const struct judgement *judgement)
{
    static const char *const fix_names[] = {"fixable", "unfixable", ""};
    const struct scan_limits *limits =
        vulnerabilities_limits(one->input->txn, one->input->gate->settings);

    evidence_fail(one, "VULNERABILITY_THRESHOLD",
                  MESSAGE(SAY_OVER_LIMIT, judgement->n, severity_names[judgement->severity],
                          fix_names[judgement->kind],
                          (uint64_t)limits->max[judgement->kind][judgement->severity],
                          judgement->names),
                  MESSAGE(FIX_OVER_LIMIT));
}

static void set_outcome(struct evidence_case *one, const struct judgement *judgement)
{
    switch (judgement->objection) {
    case NO_OBJECTION:
        break;
    case DENIED:
        evidence_fail(one, "VULNERABILITY_DENIED",
                      MESSAGE(SAY_VULNERABILITY_DENIED, judgement->names),
                      MESSAGE(FIX_VULNERABILITY_DENIED));
        break;
    case DENY_UNCHECKED:
        evidence_fail(one, "SCAN_TOO_LARGE", MESSAGE(SAY_TOO_MANY_FOR_DENY),
                      MESSAGE(FIX_TOO_MANY_FINDINGS));
        break;
    case OVER_LIMIT:
        fail_over_limit(one, judgement);
        break;
    }
}

void judgement_apply(const struct judgement *judgement, struct evidence_case *one)
{
    json_t *exception;
    const char *key;

    set_outcome(one, judgement);
    json_object_foreach(judgement->used, key, exception)
    {
        scan_evidence_add_exception(one, json_incref(exception));
    }
}

/* --- excerpts --------------------------------------------------------------------------------- */

/* The first ones as JSON, which are the most severe, and the number of the others. */
static void pack_exceptions(json_t *used, struct buffer *out)
{
    json_t *named = json_array(), *exception;
    size_t size = 2;
    const char *key;
    char *text;

    json_object_foreach(used, key, exception)
    {
        size += json_dumpb(exception, NULL, 0, JSON_COMPACT) + 1;
        if (size > EXCEPTIONS_SIZE_MAX) {
            break;
        }
        json_array_append(named, exception);
    }
    text = json_dumps(named, JSON_COMPACT);
    CHECK(text != NULL);
    pack_text(out, text);
    pack_uint(out, json_object_size(used) - json_array_size(named));
    free(text);
    json_decref(named);
}

void judgement_pack(const struct judgement *judgement, struct buffer *out)
{
    pack_array(out, 7);
    pack_uint(out, judgement->objection);
    pack_uint(out, judgement->severity);
    pack_uint(out, judgement->kind);
    pack_uint(out, judgement->n);
    pack_text(out, judgement->names);
    pack_exceptions(judgement->used, out);
}

/* Returns false if it is unreadable, which is the same as missing. */
static bool apply_excerpt(struct evidence_case *one, struct bytes excerpt)
{
    struct judgement judgement = {};
    struct unpacker in;
    uint64_t objection, n_omitted;
    struct bytes names, exceptions;
    json_t *list = NULL;

    unpack_start(&in, excerpt);
    unpack_array_of(&in, 7);
    objection = unpack_uint(&in);
    judgement.severity = unpack_uint(&in);
    judgement.kind = unpack_uint(&in);
    judgement.n = unpack_uint(&in);
    names = unpack_string(&in, sizeof judgement.names - 1);
    exceptions = unpack_string(&in, EXCEPTIONS_SIZE_MAX);
    n_omitted = unpack_uint(&in);
    if (unpack_end(&in) != OK || objection > OVER_LIMIT || judgement.severity >= SEVERITIES ||
        judgement.kind >= FIX_KINDS ||
        json_parse(exceptions, EXCEPTIONS_SIZE_MAX, &list, NULL) != OK) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        scan_evidence_add_exception(one, json_incref(json_array_get(list, i)));
    }
    scan_evidence_omit(one, n_omitted);
    json_decref(list);
    judgement.objection = (enum objection)objection;
    snprintf(judgement.names, sizeof judgement.names, BYTES_FMT, BYTES_ARG(names));
    set_outcome(one, &judgement);
    return true;
}

/* For an excerpt that the asker computes instead of the leader. */
static bool apply_answer(struct evidence_case *one, const struct scan_question *question)
{
    const struct scan_asker *asker = one->input->asker;
    struct buffer excerpt;
    bool is_applied;

    buffer_init(&excerpt, SCAN_EXCERPT_MAX);
    is_applied = asker->answer(asker->data, question, &excerpt) &&
                 apply_excerpt(one, buffer_view(&excerpt));
    buffer_release(&excerpt);
    return is_applied;
}

bool judgement_settle(struct evidence_case *one, const struct scan_question *question,
                      struct bytes stored)
{
    const struct scan_asker *asker = one->input->asker;

    if (stored.size > 0 && apply_excerpt(one, stored)) {
        return true;
    }
    if (asker != NULL && asker->ask != NULL) {
        asker->ask(asker->data, question);
        return true;
    }
    return asker != NULL && asker->answer != NULL && apply_answer(one, question);
}

void judgement_await(struct evidence_case *one, uint64_t since_ms)
{
    const struct gate_input *input = one->input;

    evidence_fail(one, "EVIDENCE_UNVERIFIED", MESSAGE(SAY_FINDINGS_UNREAD),
                  MESSAGE(FIX_FINDINGS_UNREAD));
    one->out->result = GATE_PENDING;
    /* A gate that only warns lets a promotion commit at once, and its receipt would lack the
     * judgement. A request has the findings read before that; an automatic promotion has to wait.
     */
    if (input->gate->mode != GATE_ENFORCE && promotion_is(input->promotion, KIND_AUTOMATIC) &&
        input->now_ms < since_ms + WARN_WAIT_MS) {
        one->out->ready_ms = since_ms + WARN_WAIT_MS;
    }
}
