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
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdarg.h>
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
    char text[DIGEST_TEXT_MAX];

    if (findings->is_too_much) {
        evidence_fail(one, "EVIDENCE_TOO_MUCH", "delete attachments that are not needed",
                      "more is attached than can be looked at: over %d pieces, over %d signatures "
                      "in one, or very long reports",
                      FINDINGS_MAX, EVIDENCE_SIGNATURES_MAX);
        return true;
    }
    if (findings->n_unverified > 0) {
        digest_format(&findings->unverified[0], text);
        gate_refuse(one->out, GATE_PENDING, "EVIDENCE_UNVERIFIED");
        snprintf(one->out->text, sizeof one->out->text,
                 "%s: %zu pieces of evidence are still to be verified: %.19s", one->name,
                 findings->n_unverified, text);
        snprintf(one->out->next, sizeof one->out->next,
                 "wait: the leader does that by itself within seconds, if it can read them");
        return true;
    }
    return false;
}

static void name_case(struct evidence_case *one, struct bytes repository, const char *platform)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(one->subject, text);
    snprintf(one->name, sizeof one->name, "%.*s %.19s%s%s%s",
             BYTES_ARG(gate_quote(one->out, repository, 80)), text, platform[0] != '\0' ? " (" : "",
             platform, platform[0] != '\0' ? ")" : "");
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
    name_case(&one, walk->item->source, manifest->platform);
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
            gate_refuse(out, GATE_FAIL, "IMAGE_INCOMPLETE");
            gate_is_about(out, input->promotion, item);
            snprintf(out->text, sizeof out->text, "the image of %.*s is not there as a whole",
                     BYTES_ARG(item->source));
            snprintf(out->next, sizeof out->next, "push it again");
            return;
        }
        if (walk.is_either) {
            answers_merge(&walk.answers, rule, out);
        }
    }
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

bool evidence_is_recent(const struct evidence_case *one, const struct evidence_fact *fact,
                        uint64_t max_age_ms)
{
    json_t *details;
    bool is_recent;

    if (max_age_ms == 0) {
        return true;
    }
    details = fact_summary(one, fact);
    is_recent = one->input->now_ms <= said_time(one, fact, details) + max_age_ms;
    json_decref(details);
    return is_recent;
}

static bool is_kept(const struct evidence_case *one, evidence_choice is_wanted,
                    const struct evidence_fact *fact)
{
    const struct evidence_rule *rule = one->rule;
    struct evidence_filter filter = {.subject = one->subject,
                                     .signers = rule->is_any_signer ? NULL : rule->signers};

    return (fact->signer_kind != SIGNER_NONE || rule->takes_unsigned) &&
           evidence_fact_matches(fact, &filter) && is_wanted(one, fact) &&
           evidence_is_recent(one, fact, rule->max_age_ms);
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

void evidence_ignore(struct evidence_case *one, const struct evidence_fact *fact, const char *why)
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
            evidence_ignore(one, &findings->facts[i], "nobody signed it");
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
};

static bool is_older(const struct dated *a, const struct dated *b)
{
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
        } else if (evidence_is_recent(one, &result.fact, one->rule->max_age_ms) &&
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
    snprintf(one->out->next, sizeof one->out->next, "%s",
             i == 0 || findings->withdrawn[i - 1].trust_revision ==
                           finding_trust_number(&one->input->stage->trust)
                 ? "attach something newer: that this was deleted does not take it back"
                 : "attach a newer result: a change of the keys does not take this one back");
    return false;
}

/* dated: of the kept facts; it is shortened with them. */
static void revoke_with(struct evidence_case *one, const struct dated *failure, struct dated *dated)
{
    struct findings *findings = &one->findings;
    size_t n_kept = 0;

    for (size_t i = 0; i < findings->n_facts; i++) {
        if (is_older(failure, &dated[i]) ||
            (failure->source.algorithm != 0 && !digest_equal(&failure->source, &dated[i].source))) {
            dated[n_kept] = dated[i];
            findings->facts[n_kept++] = findings->facts[i];
        }
    }
    findings->n_facts = n_kept;
}

bool evidence_drop_revoked(struct evidence_case *one, evidence_source_of source_of)
{
    struct evidence_filter filter = {.signers = one->rule->is_any_signer ? NULL
                                                                         : one->rule->signers};
    size_t n_before = one->findings.n_facts;
    struct dated *dated = date(one, source_of, one->findings.facts, n_before);
    struct evidence_fact fact;
    struct evidence_finding finding;
    struct unpacker in;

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
                struct dated *failure = date(one, source_of, &fact, 1);

                revoke_with(one, failure, dated);
                free(failure);
            }
        }
    }
    free(dated);
    return one->findings.n_facts < n_before;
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

    return (goes_by_names(one) ? evidence_count_names : evidence_count_signers)(
        one->findings.facts, one->findings.n_facts, &any);
}

void evidence_cite(struct evidence_case *one)
{
    for (size_t i = 0; i < one->findings.n_facts; i++) {
        gate_cite(one->out, &one->findings.facts[i].evidence);
    }
}

void evidence_fail(struct evidence_case *one, const char *code, const char *next,
                   const char *format, ...)
{
    struct gate_outcome *out = one->out;
    va_list arguments;
    int used;

    gate_refuse(out, GATE_FAIL, code);
    used = snprintf(out->text, sizeof out->text, "%s: ", one->name);
    out->finding_at = (size_t)used;
    va_start(arguments, format);
    vsnprintf(out->text + used, sizeof out->text - (size_t)used, format, arguments);
    va_end(arguments);
    snprintf(out->next, sizeof out->next, "%s", next);
}

/* "ci-2026, release": the signers whose signatures would count. */
static void describe_signers(const struct evidence_rule *rule, char *text, size_t size)
{
    size_t used = 0, i;

    snprintf(text, size, "a key of the pipeline");
    for (i = 0; rule->signers[i] != NULL && used < size; i++) {
        used += (size_t)snprintf(text + used, size - used, "%s%.64s", i > 0 ? ", " : "",
                                 rule->signers[i]);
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

void evidence_lacks(struct evidence_case *one, const char *what, const char *code)
{
    const struct findings *findings = &one->findings;
    const struct evidence_rule *rule = one->rule;
    size_t n = evidence_signers(one);
    char signers[400], next[GATE_NEXT_SIZE], digest[DIGEST_TEXT_MAX];
    char refused[sizeof(struct reason) + 64] = "";
    size_t next_size = gate_room(one->out, 200, sizeof next);

    describe_signers(rule, signers, gate_room(one->out, 96, sizeof signers));
    letters_mark_cut(signers, sizeof signers);
    one->is_lacking = true;
    one->is_bare = n == 0;
    one->is_cause_named = true;
    if (one->cause.rank != CAUSE_NONE) {
        cause_describe(one, refused, sizeof refused);
    } else if (one->ignored.algorithm != 0) {
        digest_format(&one->ignored, digest);
        snprintf(refused, sizeof refused, "; the one in %.19s does not count: %s", digest,
                 one->ignored_why);
    } else if (findings->n_refusals > 0) {
        const struct finding_refusal *refusal = &findings->refusals[0];

        digest_format(&refusal->evidence, digest);
        snprintf(refused, sizeof refused, "; %.19s does not count: %.*s", digest,
                 BYTES_ARG(gate_quote(one->out, refusal->text, 140)));
    }
    snprintf(next, next_size, "attach %s that is signed by %s; the promotion then goes on", what,
             signers);
    if (n > 0) {
        evidence_fail(one, code, next, "%zu of %u signers that are wanted%s", n,
                      (unsigned)rule->min, refused);
        return;
    }
    if (rule->takes_unsigned && gate_has_new_texts(one->input->txn, one->input->promotion)) {
        snprintf(next, next_size, "attach %s; the promotion then goes on", what);
        evidence_fail(one, code, next, "%s is missing%s", what, refused);
    } else {
        evidence_fail(one, code, next,
                      gate_has_new_texts(one->input->txn, one->input->promotion)
                          ? "%s by %s is missing%s"
                          : "there is not %s by %s%s",
                      what, signers, refused);
    }
    evidence_excuse_missing(one);
}
