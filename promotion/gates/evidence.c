#include "promotion/gates/evidence.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "base/text/letters.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/answers.h"
#include "promotion/gates/cause.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/former_results.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/hint.h"
#include "promotion/gates/scan_evidence.h"
#include "promotion/gates/scope.h"
#include "promotion/gates/stale_root.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "promotion/record/signed_results.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <stdlib.h>

/* --- reading the rule ------------------------------------------------------------------------- */

static enum error parse_signers(const struct gate_document *document, const char *key,
                                struct evidence_rule *out, struct reason *why)
{
    const json_t *list = json_object_get(document->object, key), *name;
    char place[320];
    enum error error;
    size_t i;

    out->is_any_signer = list == NULL;
    if (list == NULL) {
        return OK;
    }
    snprintf(place, sizeof place, "%s: %s", document->place, key);
    error = document_names(list, place, "ids of the pipeline's keys", why);
    if (error != OK) {
        return error;
    }
    json_array_foreach(list, i, name)
    {
        out->signers[i] = json_string_value(name);
        if (!trust_has_signer(document->pipeline, out->signers[i])) {
            return fail(why, ERROR_INVALID, "%s: \"%.64s\" is not one of the pipeline's keys",
                        place, out->signers[i]);
        }
        if (!out->takes_scanners && trust_scanner(document->pipeline, out->signers[i]) != NULL) {
            return fail(why, ERROR_INVALID,
                        "%s: \"%.64s\" is a scanner, which signs only scan results", place,
                        out->signers[i]);
        }
    }
    return OK;
}

enum error evidence_rule_parse(const struct gate_document *document, const char *key,
                               struct evidence_rule *out, struct reason *why)
{
    static const char *const missing[] = {"fail", "pass", "warn", NULL};
    size_t choice = EVIDENCE_MISSING_FAILS;
    enum error error;

    if (!trust_is_in(document->pipeline) && !(out->takes_unsigned && document->level >= LEVEL_11)) {
        return fail(why, ERROR_INVALID,
                    "%s: the pipeline has no trusted keys: add keys, such as {\"keys\": {\"ci\": "
                    "{\"pem\": \"-----BEGIN PUBLIC KEY-----...\"}}}",
                    document->place);
    }
    out->min = 1;
    error = parse_signers(document, key, out, why);
    if (error == OK) {
        error = document_number(document->object, document->place, "min", 1, DOCUMENT_NAMES_MAX,
                                &out->min, why);
    }
    if (error == OK) {
        error = gate_duration(document, "maxAge", &out->max_age_ms, why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    if (error == OK) {
        error =
            document_choice(document->object, document->place, "onMissing", missing, &choice, why);
    }
    out->on_missing = (enum evidence_missing)choice;
    if (error == OK && !out->is_any_signer &&
        out->min > json_array_size(json_object_get(document->object, key))) {
        return fail(why, ERROR_INVALID, "%s can never pass: min is greater than the number of %s",
                    document->place, key);
    }
    return error;
}

/* --- deciding --------------------------------------------------------------------------------- */

struct evidence_walk {
    const struct gate_input *input;
    const struct evidence_rule *rule;
    const struct promotion_item *item;
    evidence_check check;
    struct gate_outcome *out;
    size_t n;         /* Digests that were checked. */
    bool knows_parts; /* The cluster has IMAGE_PARTS_LEVEL. */
    bool is_either;   /* The evidence is about the root, or all images. */
    struct evidence_answers answers;
};

bool evidence_is_unknown(struct evidence_case *one, const struct findings *findings)
{
    if (findings->is_too_much) {
        evidence_fail(one, "EVIDENCE_TOO_MUCH",
                      MESSAGE(SAY_TOO_MUCH_EVIDENCE, FINDINGS_MAX, EVIDENCE_SIGNATURES_MAX),
                      MESSAGE(FIX_TOO_MUCH_EVIDENCE));
        return true;
    }
    if (findings->n_unverified > 0) {
        evidence_fail(one, "EVIDENCE_UNVERIFIED",
                      MESSAGE(SAY_UNVERIFIED, findings->n_unverified, &findings->unverified[0]),
                      MESSAGE(FIX_UNVERIFIED));
        one->out->result = GATE_PENDING;
        return true;
    }
    return false;
}

static bool is_asked(const struct evidence_walk *walk, const struct image_manifest *manifest)
{
    enum evidence_level level = walk->rule->level;
    bool is_image = !manifest->is_index &&
                    (walk->knows_parts ? !image_is_attestation(manifest)
                                       : strcmp(manifest->platform, "unknown/unknown") != 0);

    return (level != EVIDENCE_OF_PLATFORMS && manifest->is_root) ||
           ((level != EVIDENCE_OF_ROOT || walk->is_either) && is_image);
}

/* The walk visits an index before its images. */
static enum case_part part_of(const struct evidence_walk *walk, const struct evidence_case *one,
                              bool is_root)
{
    if (walk->is_either && is_root && one->is_index && one->is_bare) {
        return CASE_BY_IMAGES;
    }
    return walk->is_either && !is_root && one->is_lacking && !walk->answers.is_root_bare
               ? CASE_BY_INDEX
               : CASE_COUNTS;
}

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    struct evidence_walk *walk = data;
    const struct gate_outcome *before = walk->is_either ? &walk->answers.images : walk->out;
    struct gate_outcome out = *walk->out;
    struct parsed_facts parsed = {.n = 0};
    struct evidence_case one = {.input = walk->input,
                                .rule = walk->rule,
                                .subject = manifest->digest,
                                .parsed = &parsed,
                                .out = &out};

    if (!is_asked(walk, manifest) ||
        (!manifest->is_root &&
         !scope_has_part(walk->input->txn, walk->input->gate, walk->item, manifest->digest))) {
        return;
    }
    walk->n++;
    out.result = GATE_PASS;
    out.code = "";
    out.text[0] = out.next[0] = '\0';
    out.n_evidence = 0;
    out.is_by_scanner = false;
    out.ready_ms = 0;
    gate_is_about(&out, walk->input->promotion, walk->item);
    one.item = walk->item;
    one.is_index = manifest->is_index;
    one.platform = manifest->platform;
    findings_load(walk->input->txn, walk->item->source, manifest->digest, manifest->index,
                  &walk->input->stage->trust, walk->input->now_ms, &one.findings);
    findings_await_others(walk->input->txn, manifest->digest, &walk->input->stage->trust,
                          walk->input->now_ms, &one.findings);
    scan_evidence_begin(&one);
    if (!evidence_is_unknown(&one, &one.findings)) {
        walk->check(&one);
        cause_add_rejection(&one);
        stale_root_check(&one);
    }
    scan_evidence_end(&one, part_of(walk, &one, manifest->is_root));
    findings_release(&one.findings);
    /* If several images are equally bad, people see the first. */
    if (manifest->is_root || out.result > before->result) {
        evidence_hint(&one, manifest, walk->item);
    }
    parsed_facts_release(&parsed); /* After the hint, which reads facts, too. */
    if (walk->is_either) {
        answers_add(&walk->answers, &one, manifest->is_root);
    } else {
        answer_merge(walk->out, &out);
    }
}

void evidence_decide(const struct gate_input *input, const struct evidence_rule *rule,
                     evidence_check check, struct gate_outcome *out)
{
    bool knows_parts = !replays_below(input->txn, IMAGE_PARTS_LEVEL);
    bool is_either = knows_parts && rule->level == EVIDENCE_OF_ROOT && !rule->is_of_root_alone;
    size_t i;

    for (i = 0; i < input->promotion->n_items; i++) {
        const struct promotion_item *item = &input->promotion->items[i];
        struct evidence_walk walk = {
            input, rule, item, check, out, 0, knows_parts, is_either, {.is_root_bare = false}};

        if (!image_walk(input->txn, item->source, &item->root, visit_manifest, &walk) ||
            walk.n == 0) {
            gate_fail_incomplete(out, item);
            gate_is_about(out, input->promotion, item);
            return;
        }
        if (walk.is_either) {
            answers_merge(&walk.answers, rule, out);
        }
    }
}

void evidence_decide_verdicts(const struct gate_input *input, const struct evidence_rule *rule,
                              evidence_choice is_failure, evidence_check check,
                              struct gate_outcome *out)
{
    struct evidence_rule at_level = *rule;

    if (catalog_level(input->txn) >= LEVEL_12) {
        at_level.is_failure = is_failure;
        at_level.is_veto = true;
    }
    evidence_decide(input, &at_level, check, out);
}

/* --- for the kinds ---------------------------------------------------------------------------- */

/* Is a signer its name in the pipeline? Below that level, it is its key or its subject. */
static bool goes_by_names(const struct evidence_case *one)
{
    return !replays_below(one->input->txn, LEVEL_11);
}

uint64_t evidence_pushed_time(const struct evidence_case *one, const struct evidence_fact *fact)
{
    struct blob_record blob;
    uint64_t time_ms;

    /* Anyone can put a signed statement into a new envelope, which does not make it newer. */
    if (fact->statement.algorithm != 0 &&
        finding_statement_time(one->input->txn, &fact->statement, &time_ms) == OK) {
        return stamp_time(one->input->txn, time_ms);
    }
    return catalog_blob(one->input->txn, &fact->blob, &blob) == OK
               ? stamp_time(one->input->txn, blob.created_ms)
               : 0;
}

uint64_t evidence_credible_time(const struct evidence_case *one, const struct evidence_fact *fact,
                                uint64_t stated_ms)
{
    uint64_t pushed_ms = !replays_below(one->input->txn, LEVEL_8) ? evidence_pushed_time(one, fact)
                                                                  : 0;

    return pushed_ms != 0 && pushed_ms < stated_ms ? pushed_ms : stated_ms;
}

/* The best known time of the statement: as written by the signer, else that of the first push
 * here. */
static uint64_t said_time(const struct evidence_case *one, const struct evidence_fact *fact,
                          const json_t *details)
{
    const char *text = json_member_string(details, "time");
    uint64_t time_ms;

    return text != NULL && clock_parse(bytes_of_string(text), &time_ms) == OK
               ? evidence_credible_time(one, fact, time_ms)
               : evidence_pushed_time(one, fact);
}

bool evidence_is_undated(const struct evidence_case *one, const json_t *details)
{
    return bytes_equal_string(json_member_bytes(details, "time"), REPORT_TIME_UNREADABLE) &&
           catalog_level(one->input->txn) >= LEVEL_12;
}

bool evidence_is_recent(const struct evidence_case *one, const struct evidence_fact *fact,
                        uint64_t max_age_ms)
{
    json_t *details;
    bool is_recent;

    if (max_age_ms == 0) {
        return true;
    }
    details = fact_summary(one, fact);
    is_recent = !evidence_is_undated(one, details) &&
                one->input->now_ms <= said_time(one, fact, details) + max_age_ms;
    json_decref(details);
    return is_recent;
}

static bool is_failure(const struct evidence_case *one, const struct evidence_fact *fact)
{
    return one->rule->is_failure != NULL && one->rule->is_failure(one, fact);
}

static bool is_in_time(const struct evidence_case *one, const struct evidence_fact *fact)
{
    return one->takes_any_age || evidence_is_recent(one, fact, one->rule->max_age_ms) ||
           is_failure(one, fact);
}

static bool is_kept(const struct evidence_case *one, evidence_choice is_wanted,
                    const struct evidence_fact *fact)
{
    const struct evidence_rule *rule = one->rule;
    struct evidence_filter filter = {.subject = one->subject,
                                     .signers = rule->is_any_signer ? NULL : rule->signers};

    return (fact->signer_kind != SIGNER_NONE || rule->takes_unsigned) &&
           evidence_fact_matches(fact, &filter) && is_wanted(one, fact) && is_in_time(one, fact);
}

static size_t keep(const struct evidence_case *one, evidence_choice is_wanted,
                   struct evidence_fact *facts, size_t n)
{
    size_t n_kept = 0, i;

    for (i = 0; i < n; i++) {
        if (is_kept(one, is_wanted, &facts[i])) {
            facts[n_kept++] = facts[i];
        }
    }
    return n_kept;
}

void evidence_ignore(struct evidence_case *one, const struct evidence_fact *fact,
                     enum message_code why)
{
    cause_note(one,
               fact->signer_kind == SIGNER_NONE && !one->rule->takes_unsigned ? CAUSE_UNSIGNED
                                                                              : CAUSE_UNFIT,
               &fact->evidence, why);
    if (one->ignored.algorithm == 0 && !replays_below(one->input->txn, IMAGE_PARTS_LEVEL)) {
        one->ignored = fact->evidence;
        one->ignored_why = why;
    }
}

/* Remember a piece that only lacks a signature. */
static void note_unsigned(struct evidence_case *one, evidence_choice is_wanted)
{
    const struct findings *findings = &one->findings;
    size_t i;

    for (i = 0; i < findings->n_facts && !one->rule->takes_unsigned; i++) {
        if (findings->facts[i].signer_kind == SIGNER_NONE && is_wanted(one, &findings->facts[i])) {
            evidence_ignore(one, &findings->facts[i], SAY_UNSIGNED);
        }
    }
}

void evidence_keep(struct evidence_case *one, evidence_choice is_wanted)
{
    struct findings *findings = &one->findings;

    if (one->is_wanted == NULL) {
        one->is_wanted = is_wanted;
        cause_find(one);
    }
    note_unsigned(one, is_wanted);
    findings->n_facts = keep(one, is_wanted, findings->facts, findings->n_facts);
    findings->n_withdrawn = keep(one, is_wanted, findings->withdrawn, findings->n_withdrawn);
}

/* --- the newest ------------------------------------------------------------------------------- */

/* The age of a fact. Some tools write whole seconds; for equal times, the later push is newer. */
struct dated {
    struct digest source;
    uint64_t said_ms, pushed_ms;
    bool is_undated; /* It was made at some time up to said_ms. */
};

static bool is_older(const struct dated *a, const struct dated *b)
{
    if (b->is_undated && !a->is_undated) {
        return false;
    }
    return a->said_ms != b->said_ms ? a->said_ms < b->said_ms : a->pushed_ms < b->pushed_ms;
}

static bool is_outdone(const struct dated *a, const struct dated *b)
{
    return is_older(a, b) && digest_equal(&a->source, &b->source);
}

/* Read the details of each fact only once, since there may be many. The caller frees the list. */
static struct dated *date(const struct evidence_case *one, evidence_source_of source_of,
                          const struct evidence_fact *facts, size_t n)
{
    struct dated *dated = memory_zero_array(n + 1, sizeof *dated);
    size_t i;

    for (i = 0; i < n; i++) {
        json_t *details = fact_summary(one, &facts[i]);

        source_of(one, &facts[i], details, &dated[i].source);
        dated[i].said_ms = said_time(one, &facts[i], details);
        dated[i].is_undated = evidence_is_undated(one, details);
        dated[i].pushed_ms = evidence_pushed_time(one, &facts[i]);
        json_decref(details);
    }
    return dated;
}

/* Keep only those facts that no other one supersedes. */
static size_t keep_undone(struct evidence_fact *facts, size_t n, const struct dated *dated)
{
    size_t n_kept = 0, i, k;

    for (i = 0; i < n; i++) {
        for (k = 0; k < n && !is_outdone(&dated[i], &dated[k]); k++) {
        }
        if (k == n) {
            facts[n_kept++] = facts[i];
        }
    }
    return n_kept;
}

struct withdrawn_search {
    struct evidence_case *one;
    evidence_choice is_wanted;
    evidence_source_of source_of;
    const struct dated *attached; /* The attached facts. */
};

static bool has_same(const struct evidence_case *one, const struct evidence_fact *facts, size_t n,
                     const struct evidence_fact *fact)
{
    for (size_t i = 0; i < n; i++) {
        if (fact->statement.algorithm != 0 && digest_equal(&facts[i].statement, &fact->statement) &&
            digest_equal(&facts[i].key, &fact->key) &&
            (!goes_by_names(one) || bytes_equal(facts[i].signer, fact->signer))) {
            return true;
        }
    }
    return false;
}

/* True if the fact is attached or listed already, in this envelope or another: for each new
 * attestation, cosign writes a new manifest that repeats all earlier ones. */
static bool is_known(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct findings *findings = &one->findings;

    return findings_are_of(findings, &fact->evidence) ||
           has_same(one, findings->facts, findings->n_facts, fact) ||
           has_same(one, findings->withdrawn, findings->n_withdrawn, fact);
}

/* True if a newer fact from its source is attached. A report that was too long to store no longer
 * names its scanner, so its signer counts as the source. */
static bool is_superseded(const struct withdrawn_search *search, const struct evidence_fact *fact)
{
    const struct findings *findings = &search->one->findings;
    struct dated *dated = date(search->one, search->source_of, fact, 1);
    json_t *details = fact_summary(search->one, fact);
    struct digest signer, other;
    bool is_one = false;
    size_t i;

    evidence_signer_of(search->one, fact, details, &signer);
    for (i = 0; i < findings->n_facts && !is_one; i++) {
        evidence_signer_of(search->one, &findings->facts[i], NULL, &other);
        is_one = is_outdone(dated, &search->attached[i]) ||
                 (details == NULL && is_older(dated, &search->attached[i]) &&
                  digest_equal(&signer, &other));
    }
    json_decref(details);
    free(dated);
    return is_one;
}

/* Returns false if there is no more room. */
static bool append_withdrawn(struct findings *findings, const struct evidence_fact *fact)
{
    findings->details += fact->details.size;
    if (findings->details > FINDINGS_DETAILS_MAX || findings->n_withdrawn == FINDINGS_FACTS_MAX) {
        findings->is_too_much = true;
        return false;
    }
    findings->withdrawn = memory_resize_array(findings->withdrawn, findings->n_withdrawn + 1,
                                              sizeof *findings->withdrawn);
    findings->withdrawn[findings->n_withdrawn++] = *fact;
    return true;
}

static void add_withdrawn(const struct withdrawn_search *search, struct bytes facts)
{
    struct evidence_case *one = search->one;
    struct findings *findings = &one->findings;
    uint64_t trust = finding_trust_number(&one->input->stage->trust);
    struct evidence_fact fact;
    struct unpacker in;
    size_t n;

    unpack_start(&in, facts);
    for (n = unpack_array(&in); n > 0; n--) {
        evidence_fact_unpack(&in, &fact);
        CHECK(unpack_status(&in) == OK);
        if (fact.signer_kind == SIGNER_NONE || is_known(one, &fact) ||
            !evidence_fact_holds(&fact, one->subject, trust, one->input->now_ms) ||
            !is_kept(one, search->is_wanted, &fact) || is_superseded(search, &fact)) {
            continue;
        }
        if (!append_withdrawn(findings, &fact)) {
            return;
        }
    }
}

/* A failure that the present keys do not verify ends with a newer result under its signer's id. If
 * that id was removed, it ends with any newer result that was pushed after the removal. */
static bool is_lifted(const struct withdrawn_search *search, const struct evidence_fact *failure)
{
    const struct findings *findings = &search->one->findings;
    uint64_t removed_ms = former_signer_removed_ms(search->one, failure);
    struct dated *dated = date(search->one, search->source_of, failure, 1);
    bool is_over = removed_ms == 0 && !is_kept(search->one, search->is_wanted, failure);

    for (size_t i = 0; i < findings->n_facts && !is_over; i++) {
        is_over = is_older(dated, &search->attached[i]) &&
                  (removed_ms == 0 ? bytes_equal(findings->facts[i].signer, failure->signer)
                                   : search->attached[i].pushed_ms > removed_ms);
    }
    free(dated);
    return is_over;
}

static void add_former_results(const struct withdrawn_search *search)
{
    struct evidence_case *one = search->one;
    struct signed_result result;
    struct evidence_finding finding;

    SIGNED_RESULT_FOR_EACH (result, one->input->txn, one->subject) {
        if (!search->is_wanted(one, &result.fact) || !former_result_counts(one, &result)) {
            continue;
        }
        if (former_result_is_verified(one, &result.fact, &finding)) {
            add_withdrawn(search, finding.facts);
        } else if (is_in_time(one, &result.fact) && !former_result_is_doubtful(one, &result) &&
                   (result.is_pass || !is_lifted(search, &result.fact)) &&
                   !append_withdrawn(&one->findings, &result.fact)) {
            return;
        }
    }
}

void evidence_keep_newest(struct evidence_case *one, evidence_choice is_wanted,
                          evidence_source_of source_of)
{
    struct findings *findings = &one->findings;
    struct withdrawn_search search = {one, is_wanted, source_of, NULL};
    struct evidence_finding finding;
    struct dated *dated;

    /* A pass that is too old for the gate has still ended the failures before it. */
    one->takes_any_age = one->rule->is_failure != NULL;
    evidence_keep(one, is_wanted);
    search.attached = dated = date(one, source_of, findings->facts, findings->n_facts);
    FINDING_FOR_EACH (finding, one->input->txn, one->subject, &one->input->stage->trust,
                      one->input->now_ms) {
        if (finding_counts(one->input->txn, findings, one->subject, &finding)) {
            add_withdrawn(&search, finding.facts);
        }
    }
    add_former_results(&search);
    findings->n_facts = keep_undone(findings->facts, findings->n_facts, dated);
    free(dated);

    dated = date(one, source_of, findings->withdrawn, findings->n_withdrawn);
    findings->n_withdrawn = keep_undone(findings->withdrawn, findings->n_withdrawn, dated);
    free(dated);
    if (one->takes_any_age) {
        one->takes_any_age = false;
        findings->n_facts = keep(one, is_wanted, findings->facts, findings->n_facts);
    }
}

bool evidence_none_withdrawn(struct evidence_case *one, evidence_judge judge)
{
    const struct findings *findings = &one->findings;
    size_t i;

    for (i = 0; i < findings->n_withdrawn && one->out->result == GATE_PASS; i++) {
        judge(one, &findings->withdrawn[i]);
    }
    if (one->out->result == GATE_PASS) {
        return !evidence_is_unknown(one, findings);
    }
    gate_advise(one->out, MESSAGE(i == 0 || findings->withdrawn[i - 1].trust_revision ==
                                                finding_trust_number(&one->input->stage->trust)
                                      ? FIX_ATTACH_NEWER
                                      : FIX_ATTACH_NEWER_RESULT));
    return false;
}

/* The failures (evidence_fact_is_failure()) by the rule's signers, whether they are still attached
 * or not. Returns their number. The caller frees *out, whose facts borrow from the transaction. */
static size_t list_failures(const struct evidence_case *one, struct evidence_fact **out)
{
    struct evidence_filter filter = {.signers = one->rule->is_any_signer ? NULL
                                                                         : one->rule->signers};
    struct evidence_fact fact;
    struct evidence_finding finding;
    struct unpacker in;
    size_t n_failures = 0;

    *out = NULL;
    FINDING_FOR_EACH (finding, one->input->txn, one->subject, &one->input->stage->trust,
                      one->input->now_ms) {
        if (!finding_counts(one->input->txn, &one->findings, one->subject, &finding)) {
            continue;
        }
        unpack_start(&in, finding.facts);
        for (size_t n = unpack_array(&in); n > 0; n--) {
            evidence_fact_unpack(&in, &fact);
            CHECK(unpack_status(&in) == OK);
            if (evidence_fact_is_failure(&fact) && evidence_fact_matches(&fact, &filter)) {
                *out = memory_resize_array(*out, n_failures + 1, sizeof **out);
                (*out)[n_failures++] = fact;
            }
        }
    }
    return n_failures;
}

static bool is_about_source(const struct dated *failure, const struct dated *other)
{
    return failure->source.algorithm == 0 || digest_equal(&failure->source, &other->source);
}

bool evidence_drop_revoked(struct evidence_case *one, evidence_source_of source_of)
{
    struct findings *findings = &one->findings;
    struct evidence_fact *failures;
    size_t n_failures = list_failures(one, &failures), n_before = findings->n_facts;
    struct dated *dated = date(one, source_of, findings->facts, n_before);
    struct dated *failed = date(one, source_of, failures, n_failures);

    findings->n_facts = 0;
    for (size_t i = 0; i < n_before; i++) {
        bool is_revoked = false;

        for (size_t k = 0; k < n_failures && !is_revoked; k++) {
            is_revoked = is_about_source(&failed[k], &dated[i]) && !is_older(&failed[k], &dated[i]);
        }
        if (!is_revoked) {
            findings->facts[findings->n_facts++] = findings->facts[i];
        }
    }
    free(failed);
    free(dated);
    free(failures);
    return findings->n_facts < n_before;
}

static bool is_ended(const struct evidence_case *one, const struct evidence_fact *failure,
                     evidence_choice is_wanted, evidence_source_of source_of)
{
    struct evidence_case of_any_age = *one;
    struct dated *failed = date(one, source_of, failure, 1);
    bool is_over = false;

    of_any_age.takes_any_age = true;
    for (size_t i = 0; i < one->findings.n_facts && !is_over; i++) {
        if (is_kept(&of_any_age, is_wanted, &one->findings.facts[i])) {
            struct dated *dated = date(one, source_of, &one->findings.facts[i], 1);

            is_over = is_about_source(failed, dated) && is_older(failed, dated);
            free(dated);
        }
    }
    free(failed);
    return is_over;
}

bool evidence_has_failure(const struct evidence_case *one, evidence_choice is_wanted,
                          evidence_source_of source_of)
{
    struct evidence_fact *failures;
    size_t n = list_failures(one, &failures);
    bool has_one = false;

    for (size_t i = 0; i < n && !has_one; i++) {
        has_one = is_wanted(one, &failures[i]) &&
                  !is_ended(one, &failures[i], is_wanted, source_of);
    }
    free(failures);
    return has_one;
}

void evidence_signer_of(const struct evidence_case *one, const struct evidence_fact *fact,
                        const json_t *details, struct digest *out)
{
    (void)details;
    if (goes_by_names(one) && fact->signer.size > 0) {
        digest_of(DIGEST_SHA256, fact->signer, out);
        return;
    }
    *out = fact->key;
    /* A certificate may be made for a single signature; its identity stays the same. */
    if (fact->identity.size > 0) {
        digest_of(DIGEST_SHA256, fact->identity, out);
    }
}

size_t evidence_signers(const struct evidence_case *one)
{
    struct evidence_filter any = {.subject = one->subject};

    if (catalog_level(one->input->txn) >= LEVEL_12) {
        return evidence_count_distinct(one->findings.facts, one->findings.n_facts, &any);
    }
    return (goes_by_names(one) ? evidence_count_names : evidence_count_signers)(
        one->findings.facts, one->findings.n_facts, &any);
}

void evidence_cite(struct evidence_case *one)
{
    for (size_t i = 0; i < one->findings.n_facts; i++) {
        gate_cite(one->out, &one->findings.facts[i].evidence);
    }
}

void evidence_fail(struct evidence_case *one, const char *code, struct message finding,
                   struct message next)
{
    gate_fail(one->out, code, MESSAGE(SAY_FINDING, EVIDENCE_NAME(one), finding), next);
}

/* "ci-2026, release": the signers whose signatures would count. */
static void list_signers(const struct evidence_rule *rule, char *list, size_t size)
{
    for (size_t i = 0; rule->signers[i] != NULL; i++) {
        gate_list_add(list, size, bytes_slice(bytes_of_string(rule->signers[i]), 0, 64));
    }
    letters_mark_cut(list, size);
}

/* Says why an attachment that comes close does not count. */
static void add_cause(struct evidence_case *one)
{
    if (one->cause.rank != CAUSE_NONE) {
        cause_describe(one);
    } else if (one->ignored.algorithm != 0) {
        gate_say_more(one->out, MESSAGE(SAY_IGNORED, &one->ignored, MESSAGE(one->ignored_why)));
    } else if (one->findings.n_refusals > 0) {
        const struct finding_refusal *refusal = &one->findings.refusals[0];

        gate_say_more(one->out, MESSAGE(SAY_REFUSED, &refusal->evidence, refusal->text));
    }
}

void evidence_excuse_missing(struct evidence_case *one)
{
    if (!one->is_never_excused && one->findings.n_refusals == 0 &&
        one->rule->on_missing != EVIDENCE_MISSING_FAILS) {
        one->out->result = one->rule->on_missing == EVIDENCE_MISSING_PASSES ? GATE_PASS : GATE_WARN;
        scan_evidence_add_exception(one, json_pack("{s:s}", "kind", "on_missing"));
    }
}

void evidence_lacks(struct evidence_case *one, struct message what, const char *code)
{
    const struct evidence_rule *rule = one->rule;
    const size_t n = evidence_signers(one);
    const bool is_named = rule->signers[0] != NULL;
    char list[400] = "";
    struct message signers;

    list_signers(rule, list, sizeof list);
    signers = is_named ? MESSAGE(SAY_QUOTE, list) : MESSAGE(SAY_ANY_KEY);
    one->is_lacking = true;
    one->is_bare = n == 0;
    one->is_cause_named = true;
    if (n == 0 && rule->takes_unsigned) {
        evidence_fail(one, code, MESSAGE(SAY_EVIDENCE_MISSING, what, signers),
                      MESSAGE(FIX_THEN_CONTINUES, MESSAGE(FIX_ATTACH, what, signers)));
    } else {
        evidence_fail(
            one, code,
            n > 0 ? MESSAGE(SAY_TOO_FEW_SIGNERS, n, rule->min)
                  : MESSAGE(is_named ? SAY_SIGNED_EVIDENCE_MISSING : SAY_KEYED_EVIDENCE_MISSING,
                            what, list),
            MESSAGE(FIX_THEN_CONTINUES,
                    MESSAGE(is_named ? FIX_ATTACH_SIGNED : FIX_ATTACH_KEYED, what, list)));
    }
    add_cause(one);
    if (n == 0) {
        evidence_excuse_missing(one);
    }
}
