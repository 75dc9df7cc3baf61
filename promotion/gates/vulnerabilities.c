#include "promotion/gates/vulnerabilities.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/scan_statement.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/refused_reports.h"
#include "promotion/gates/registry_scans.h"
#include "promotion/gates/scan_evidence.h"
#include "promotion/gates/scan_incomplete.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/gates/scope.h"
#include "promotion/gates/vex.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/findings.h"
#include "promotion/record/promotion.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>

/* "vulnerabilities": signed scan reports name no more vulnerabilities of a severity than max allows
 * (maxFixable, maxUnfixable: of those with and without a fix), and none of deny. An entry in ignore
 * excludes one, with a reason and until a set time. An image without a scan does not pass.
 *
 * The newest report of each scanner and signer counts, and all of these must pass. One that is
 * older than scannedWithin cannot pass an image, but can still stop it; dbMaxAge refuses a report
 * made with an older database. OpenVEX statements by the signers of vex excuse vulnerabilities that
 * do not affect the image. A report that says it is incomplete passes only with allowIncomplete.
 *
 * The results of the registry's own scanners count beside these reports: see registry_scans.h. */

/* --- which reports count ---------------------------------------------------------------------- */

static bool is_current(const struct evidence_case *one)
{
    return !replays_below(one->input->txn, EVIDENCE_REPORTS_LEVEL);
}

static bool is_scan(const struct evidence_case *one, const struct evidence_fact *fact)
{
    return scan_statement_is_type(fact->predicate_type) &&
           (!bytes_equal_string(fact->predicate_type, SCAN_STATEMENT_OF_SCOUT) || is_current(one));
}

bool vulnerabilities_accepts_name(const json_t *scanners, const char *scanner)
{
    const json_t *name;
    size_t i;

    json_array_foreach(scanners, i, name)
    {
        if (scanner != NULL && wildcard_matches(json_string_value(name), scanner)) {
            return true;
        }
    }
    return scanners == NULL;
}

bool vulnerabilities_accepts(const json_t *scanners, const json_t *details)
{
    return vulnerabilities_accepts_name(scanners, json_member_string(details, "scanner"));
}

static bool is_report_by(const struct evidence_case *one, const struct evidence_fact *fact,
                         const json_t *scanners)
{
    json_t *details;
    bool is_one;

    if (!is_scan(one, fact)) {
        return false;
    }
    details = fact_summary(one, fact);
    /* Keep a report that was too long to store, so that it is refused for that: it may be the
     * newest. */
    is_one = details == NULL || vulnerabilities_accepts(scanners, details);
    /* A report about nothing replaces no other. */
    is_one = is_one && (json_object_get(details, "nothing") == NULL || !is_current(one));
    json_decref(details);
    return is_one;
}

static bool is_report(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;

    return is_report_by(one, fact, settings->scanners);
}

static bool is_any_report(const struct evidence_case *one, const struct evidence_fact *fact)
{
    return is_report_by(one, fact, NULL);
}

static bool is_recent(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;

    return evidence_is_recent(one, fact, vulnerabilities_scan_age(one->input->txn, settings));
}

static void scanner_of(const struct evidence_case *, const struct evidence_fact *,
                       const json_t *details, struct digest *out)
{
    digest_of(DIGEST_SHA256, scan_tool_of(json_member_bytes(details, "scanner")), out);
}

/* A signer's findings count until the same signer reports others. */
static void scanner_and_signer_of(const struct evidence_case *one, const struct evidence_fact *fact,
                                  const json_t *details, struct digest *out)
{
    struct digest both[2];
    uint8_t raw[2 * sizeof both[0].raw];

    scanner_of(one, fact, details, &both[0]);
    evidence_signer_of(one, fact, details, &both[1]);
    memcpy(raw, both[0].raw, sizeof both[0].raw);
    memcpy(raw + sizeof both[0].raw, both[1].raw, sizeof both[1].raw);
    digest_of(DIGEST_SHA256, bytes_of(raw, sizeof raw), out);
}

void vulnerabilities_keep_reports(struct evidence_case *one)
{
    evidence_keep_newest(one, is_any_report, scanner_and_signer_of);
}

/* --- attachments of indexes ------------------------------------------------------------------- */

/* OpenVEX about an index is about the images in it. The attachments of an index are looked up once
 * for all its images. */
struct root {
    const struct promotion_item *item; /* NULL: none yet. */
    struct findings findings;
};

struct asked {
    struct gate_input input;
    struct root *root; /* The promoted image that is being checked. */
    struct vex *vex;   /* OpenVEX statements about it. */
};

static const struct asked *asked_of(const struct evidence_case *one)
{
    return container_of(one->input, const struct asked, input);
}

static const struct findings *findings_of_root(const struct evidence_case *one)
{
    const struct gate_input *input = one->input;
    struct root *root = asked_of(one)->root;

    if (root->item != one->item) {
        findings_release(&root->findings);
        findings_load(input->txn, one->item->source, &one->item->root, NULL, &input->stage->trust,
                      input->now_ms, &root->findings);
        root->item = one->item;
    }
    return &root->findings;
}

/* Read the OpenVEX about the image, if the gate takes any. Returns false if the attachments of its
 * index are not known yet; the outcome then says so. */
static bool load_vex(struct evidence_case *one)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    const struct findings *of_root;

    if (settings->vex == NULL) {
        return true;
    }
    of_root = findings_of_root(one);
    if (!digest_equal(one->subject, &one->item->root) && evidence_is_unknown(one, of_root)) {
        return false;
    }
    vex_load(asked_of(one)->vex, one, settings->vex, of_root);
    return true;
}

/* --- deciding --------------------------------------------------------------------------------- */

static void check_database(struct evidence_case *one, const struct evidence_fact *fact,
                           const json_t *details)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    const char *text = json_member_string(details, "dbTime");
    uint64_t time_ms = 0;

    if (settings->db_max_age_ms == 0 ||
        (text != NULL && clock_parse(bytes_of_string(text), &time_ms) == OK &&
         one->input->now_ms <=
             evidence_credible_time(one, fact, time_ms) + settings->db_max_age_ms)) {
        return;
    }
    if (text == NULL && is_current(one)) {
        evidence_fail(one, "SCAN_DATABASE_OLD",
                      MESSAGE(SAY_DATABASE_UNDATED, settings->db_max_age_ms),
                      MESSAGE(FIX_DATABASE_UNDATED));
        return;
    }
    evidence_fail(one, "SCAN_DATABASE_OLD",
                  MESSAGE(SAY_DATABASE_OLD,
                          text != NULL ? MESSAGE(SAY_QUOTE, text) : MESSAGE(SAY_UNSTATED_TIME),
                          settings->db_max_age_ms),
                  MESSAGE(FIX_DATABASE_OLD));
}

/* Without dbMaxAge, a report need not tell the time of its database, since most do not. But one
 * that does must not rest on knowledge that was outdated when it was made. */
static void check_stated_database(struct evidence_case *one, const struct evidence_fact *fact,
                                  const json_t *details)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    uint64_t database_ms, scanned_ms;

    if (settings->states_db_max_age || catalog_level(one->input->txn) < LEVEL_12 ||
        clock_parse(json_member_bytes(details, "dbTime"), &database_ms) != OK) {
        return;
    }
    scanned_ms = clock_parse(json_member_bytes(details, "time"), &scanned_ms) == OK
                     ? evidence_credible_time(one, fact, scanned_ms)
                     : evidence_pushed_time(one, fact);
    if (scanned_ms > database_ms + SCAN_VALID_MS) {
        evidence_fail(
            one, "SCAN_DATABASE_OLD",
            MESSAGE(SAY_DATABASE_WAS_OLD, json_member_string(details, "dbTime"), SCAN_VALID_MS),
            MESSAGE(FIX_DATABASE_OLD));
    }
}

/* An unreadable time could hide a database of any age. Returns false if it fails the gate. */
static bool check_readable_database(struct evidence_case *one, const json_t *details)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    bool is_unlimited = settings->states_db_max_age && settings->db_max_age_ms == 0;

    if (is_unlimited || catalog_level(one->input->txn) < LEVEL_12 ||
        !bytes_equal_string(json_member_bytes(details, "dbTime"), REPORT_TIME_UNREADABLE)) {
        return true;
    }
    evidence_fail(one, "SCAN_DATABASE_OLD", MESSAGE(SAY_DATABASE_UNREADABLE),
                  MESSAGE(FIX_DATABASE_UNREADABLE));
    return false;
}

/* Tell a user whose image was stopped why an OpenVEX document did not help. */
static void explain_vex(struct evidence_case *one)
{
    if (one->out->result != GATE_PASS) {
        message_append_written(one->out->next, sizeof one->out->next, vex_why(asked_of(one)->vex));
    }
}

/* A deleted report still counts if it is bad. */
static void judge_withdrawn(struct evidence_case *one, const struct evidence_fact *fact)
{
    scan_judge(one, fact, asked_of(one)->vex);
}

/* A finding does not end because its report gets old. Otherwise another signer's clean report would
 * pass the image a week later. Returns false if the gate does not pass. */
static bool judge_outdated(struct evidence_case *one)
{
    for (size_t i = 0; i < one->findings.n_facts && one->out->result == GATE_PASS; i++) {
        if (!is_recent(one, &one->findings.facts[i])) {
            scan_judge(one, &one->findings.facts[i], asked_of(one)->vex);
        }
    }
    return one->out->result == GATE_PASS;
}

/* Leave the reports that are recent enough to pass the image. Returns false if a report that is
 * outdated or deleted stops it. */
static bool keep_recent(struct evidence_case *one)
{
    bool do_findings_last = catalog_level(one->input->txn) >= LEVEL_12;
    bool is_stopped = do_findings_last &&
                      !(judge_outdated(one) && evidence_none_withdrawn(one, judge_withdrawn));

    if (is_stopped) {
        explain_vex(one);
    }
    evidence_keep(one, is_recent);
    for (size_t i = 0; i < one->findings.n_facts; i++) {
        scan_evidence_add_report(one, &one->findings.facts[i]);
    }
    return do_findings_last ? !is_stopped : evidence_none_withdrawn(one, judge_withdrawn);
}

static void check_reports(struct evidence_case *one)
{
    struct vex *vex = asked_of(one)->vex;
    size_t i;

    for (i = 0; i < one->findings.n_facts && one->out->result == GATE_PASS; i++) {
        const struct evidence_fact *fact = &one->findings.facts[i];
        json_t *details = fact_summary(one, fact);
        struct refused_gaps refused;

        if (details != NULL && check_readable_database(one, details)) {
            check_database(one, fact, details);
            check_stated_database(one, fact, details);
        }
        scan_incomplete_find(one->input, details, false, &refused);
        json_decref(details);
        if (one->out->result == GATE_PASS) {
            scan_judge(one, fact, vex);
        }
        if (one->out->result == GATE_PASS && refused.gaps != 0) {
            scan_incomplete_fail(one, fact->signer, &refused);
        }
    }
    explain_vex(one);
}

/* Evidence that was found in place of a report that counts. */
struct instead {
    char nothing[80]; /* A scanner looked at nothing. */
    /* A message about a statement of another type, by a signer who may make reports. */
    char other[GATE_NEXT_SIZE];
    bool is_undated; /* A report states a time that cannot be read. */
};

static void find_instead(const struct evidence_case *one, struct instead *out)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    struct evidence_filter filter = {
        .subject = one->subject,
        .signers = settings->rule.is_any_signer ? NULL : settings->rule.signers};

    *out = (struct instead){"", "", false};
    for (size_t i = 0; i < one->findings.n_facts && is_current(one); i++) {
        const struct evidence_fact *fact = &one->findings.facts[i];
        const char *nothing, *found;
        json_t *details;

        if (fact->signer_kind == SIGNER_NONE || !evidence_fact_matches(fact, &filter) ||
            fact->details.size > EVIDENCE_DETAILS_MAX) {
            continue;
        }
        details = fact_summary(one, fact);
        nothing = json_member_string(details, "nothing");
        found = json_member_string(details, "found");
        out->is_undated |= is_scan(one, fact) && evidence_is_undated(one, details);
        if (nothing != NULL && is_scan(one, fact)) {
            snprintf(out->nothing, sizeof out->nothing, "%s", nothing);
        } else if (found != NULL) {
            message_write(out->other, sizeof out->other,
                          MESSAGE(SAY_OTHER_STATEMENT, found, fact->predicate_type));
        }
        json_decref(details);
    }
}

/* `oras attach` and plugins of scanners attach unsigned reports of these types. */
static void name_unsigned(const struct evidence_case *one)
{
    static const char *const words[] = {"sarif", "trivy", "grype", "snyk", "scan"};
    const struct findings *findings = &one->findings;
    struct manifest_record record;

    for (size_t i = 0; i < findings->n_attached; i++) {
        if (catalog_manifest(one->input->txn, one->item->source, &findings->attached[i], &record) !=
            OK) {
            continue;
        }
        for (size_t k = 0; k < sizeof words / sizeof words[0]; k++) {
            if (record.artifact_type.size > 0 &&
                memmem(record.artifact_type.data, record.artifact_type.size, words[k],
                       strlen(words[k])) != NULL) {
                gate_say_more(one->out, MESSAGE(SAY_REPORT_UNSIGNED, record.artifact_type));
                return;
            }
        }
    }
}

static void fail_empty(struct evidence_case *one, const char *nothing)
{
    one->is_lacking = one->is_bare = true;
    evidence_fail(one, "SCAN_EMPTY", MESSAGE(SAY_REPORT_EMPTY, nothing),
                  MESSAGE(one->is_never_excused ? FIX_OTHER_TOOL : FIX_OTHER_TOOL_OR_PASS));
    evidence_excuse_missing(one);
}

/* Too few people signed reports that count. */
static void fail_missing(struct evidence_case *one, const struct instead *instead)
{
    if (instead->nothing[0] != '\0' && one->findings.n_facts == 0) {
        fail_empty(one, instead->nothing);
        return;
    }
    evidence_lacks(one, MESSAGE(SAY_A_SCAN_REPORT), "SCAN_MISSING");
    if (instead->other[0] != '\0') {
        message_append_written(one->out->text, sizeof one->out->text, instead->other);
    } else if (is_current(one) && one->findings.n_refusals == 0) {
        name_unsigned(one);
    }
}

/* Too few signers are left, with the registry's scanners. is_scanned: there were reports, before
 * the old ones were left out. */
static void fail_lacking(struct evidence_case *one, const struct registry_tally *registry,
                         const struct instead *instead, bool is_scanned)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;

    if (is_scanned && one->findings.n_facts == 0 && instead->is_undated) {
        evidence_fail(one, "SCAN_OUTDATED", MESSAGE(SAY_SCAN_UNDATED), MESSAGE(FIX_SCAN_UNDATED));
    } else if (is_scanned && one->findings.n_facts == 0) {
        evidence_fail(one, "SCAN_OUTDATED",
                      MESSAGE(SAY_SCAN_OLD, vulnerabilities_scan_age(one->input->txn, settings)),
                      MESSAGE(FIX_SCAN_OLD));
    } else if (!registry_scans_lack(one, registry)) {
        fail_missing(one, instead);
        registry_scans_add_note(one, registry);
    }
}

/* Without allPlatforms, reports about an index are enough for an image in it that has too few. They
 * must not overtake a scanner, or hide that its result is incomplete. */
static bool is_held_by_scanner(const struct evidence_case *one,
                               const struct registry_tally *registry)
{
    return !replays_below(one->input->txn, LEVEL_8) && one->rule->level == EVIDENCE_OF_ROOT &&
           !digest_equal(one->subject, &one->item->root) &&
           (registry->n_awaited > 0 || registry->refused.gaps != 0);
}

/* From LEVEL_12 on, the findings in too few reports count. Their lack alone does not block an index
 * that has its own, and neither does their age, unless a scanner of the registry is asked. */
static void judge_too_few(struct evidence_case *one)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;

    if (catalog_level(one->input->txn) < LEVEL_12) {
        return;
    }
    for (size_t i = 0; i < one->findings.n_facts && one->out->result == GATE_PASS; i++) {
        scan_judge(one, &one->findings.facts[i], asked_of(one)->vex);
    }
    explain_vex(one);
    one->is_unfit = one->out->result == GATE_PASS && settings->n_registry == 0;
}

static void check_all_sources(struct evidence_case *one)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    struct registry_tally registry;
    struct instead instead;
    bool is_scanned, is_enough;
    size_t n;

    if (!load_vex(one)) {
        return;
    }
    one->is_never_excused = settings->n_registry > 0 && !replays_below(one->input->txn, LEVEL_8) &&
                            scope_may_be_image(one->input->txn, one->item->source, one->subject);
    find_instead(one, &instead);
    evidence_keep_newest(one, is_report, is_current(one) ? scanner_and_signer_of : scanner_of);
    evidence_cite(one);
    is_scanned = one->findings.n_facts > 0;
    if (!keep_recent(one)) {
        return;
    }
    registry_scans_judge(one, asked_of(one)->vex, &registry);
    is_enough = evidence_signers(one) + registry.n_counted + registry.n_awaited >= one->rule->min;
    if (one->out->result == GATE_PASS && !is_enough && !is_held_by_scanner(one, &registry)) {
        judge_too_few(one);
        if (one->out->result == GATE_PASS) {
            fail_lacking(one, &registry, &instead, is_scanned);
        }
        return;
    }
    check_reports(one);
    if (one->out->result == GATE_PASS && registry.refused.gaps != 0) {
        scan_incomplete_fail(one, bytes_of_string(registry.incomplete), &registry.refused);
        one->out->is_by_scanner = true;
    }
    if (one->out->result == GATE_PASS && !registry_scans_wait(one, &registry)) {
        n = one->findings.n_facts + registry.n_counted;
        gate_say(one->out, MESSAGE(SAY_WITHIN_LIMITS, EVIDENCE_NAME(one), n));
        if (!replays_below(one->input->txn, LEVEL_8)) {
            registry_scans_add_note(one, &registry);
        }
    }
}

static void check(struct evidence_case *one)
{
    check_all_sources(one);
    refused_reports_check(one);
    scan_judge_wait(one);
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct vulnerabilities_settings *settings = input->gate->settings;
    struct root root = {.item = NULL};
    struct vex vex = {.item = NULL};
    struct asked asked = {*input, &root, &vex};
    struct evidence_rule rule = settings->rule;

    /* Without allPlatforms an image needs no report of its own, but one that it has must pass. */
    rule.is_veto = rule.is_veto || catalog_level(input->txn) >= LEVEL_12;
    asked.input.scans = !replays_below(input->txn, LEVEL_8) ? json_array() : NULL;
    evidence_decide(&asked.input, &rule, check, out);
    scan_evidence_sum_up(asked.input.scans, out);
    if (input->scans != NULL) {
        json_array_extend(input->scans, asked.input.scans);
    }
    json_decref(asked.input.scans);
    findings_release(&root.findings);
    vex_release(&vex);
}

static const char *const members[] = {
    "signers", "min",      "onMissing",       "max",      "maxFixable",   "maxUnfixable",
    "ignore",  "deny",     "scanners",        "dbMaxAge", "allPlatforms", "scannedWithin",
    "vex",     "deadline", "allowIncomplete", NULL};

const struct gate_kind gate_kind_vulnerabilities = {.name = "vulnerabilities",
                                                    .members = members,
                                                    .is_about_newness = true,
                                                    .is_about_evidence = true,
                                                    .judges_each_image = true,
                                                    .parse = vulnerabilities_parse,
                                                    .decide = decide};
