/* Gates are monotonic: a worse finding, one more failure, an older report or one approver fewer
 * never opens a gate that was closed. Each seed makes random gates and a random state, and then
 * changes the state step by step. */

#include "base/clock.h"
#include "base/json.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/report.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/record/signed_results.h"
#include "promotion/reports/severity.h"
#include "tests/lib/catalog_fuzz.h"
#include "tests/lib/gate_fixture.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/seeds.h"

#include <stdarg.h>

constexpr int GATES = 16;
constexpr int STEPS = 6;
constexpr int FINDINGS = 6;
constexpr int SUBJECTS = 3; /* An index, and its two platforms. */
constexpr int INDEX = 0;

static const char *const signers[] = {"ci", "scan"};

#define PICK(fuzz, ...)                                                                            \
    ((const char *[]){__VA_ARGS__})[fuzz_number(fuzz, COUNT(((const char *[]){__VA_ARGS__})))]

/* The text of one gate, with ' in place of ". */
struct text {
    char data[1024];
};

[[gnu::format(printf, 2, 3)]] static void add(struct text *text, const char *format, ...)
{
    size_t used = strlen(text->data), left = sizeof text->data - used;
    va_list values;
    int n;

    va_start(values, format);
    n = vsnprintf(text->data + used, left, format, values);
    va_end(values);
    assert_true((size_t)n < left);
}

static bool has(const struct text *gate, const char *part)
{
    return strstr(gate->data, part) != NULL;
}

static enum error put_gates(struct catalog_fixture *fixture, const struct text *gates, size_t n)
{
    char list[GATES * sizeof(struct text)], *end = list, *json;
    enum error error;

    for (size_t i = 0; i < n; i++) {
        end = stpcpy(stpcpy(end, i > 0 ? "," : ""), gates[i].data);
    }
    json = quoted_text(list);
    error = evidence_guard(fixture, KEYS, json);
    free(json);
    return error;
}

/* --- reports ---------------------------------------------------------------------------------- */

enum kind { SCAN, SBOM, CHECK_RESULT, TEST_RESULT, REVIEW, VSA, ATTESTATION, KINDS };

/* The members of the details of a report that passes, and of one that fails. */
static const struct {
    const char *gate, *predicate_type, *good, *bad;
} kinds[KINDS] = {
    [SCAN] = {"vulnerabilities", "https://in-toto.io/attestation/vulns/v0.2"},
    [SBOM] = {"sbom", "https://spdx.dev/Document", "'packages':['a'],'licenses':{'MIT':'a'}",
              "'packages':['pkg:npm/x@1'],'licenses':{'SSPL-1.0':'x'}"},
    [CHECK_RESULT] = {"status"},
    [TEST_RESULT] = {"test-result", PREDICATE_TEST_RESULT, "'result':'PASSED'",
                     "'result':'FAILED'"},
    [REVIEW] = {"human-review", PREDICATE_HUMAN_REVIEW, "'result':'pass'", "'result':'fail'"},
    [VSA] = {"vsa", EVIDENCE_VSA, "'verifiedLevels':[]", "'failed':true"},
    [ATTESTATION] = {"attestation", "t", "'predicate':{'lines':90}", "'predicate':{'lines':10}"},
};

enum age { FRESH, OLD, UNDATED };

struct finding {
    size_t severity;
    bool is_fixable;
};

/* What one signer says about one subject. Reports of one signer replace each other, so each has
 * only one, and at most a failure after it. */
struct report {
    enum kind kind;
    size_t subject, signer;
    bool is_there, is_bad, fails_later;
    enum age age;
    struct finding findings[FINDINGS];
    size_t n_findings;
};

struct state {
    struct report reports[2 * SUBJECTS * COUNT(signers)]; /* They are of two kinds. */
};

static void add_findings(struct text *details, const struct report *report)
{
    add(details, "'scanner':'trivy','vulnerabilities':{");
    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        struct text lists[2] = {};

        for (size_t i = 0; i < report->n_findings; i++) {
            struct text *list = &lists[report->findings[i].is_fixable];

            if (report->findings[i].severity == severity) {
                add(list, "%s'CVE-2026-100%zu a'", list->data[0] != '\0' ? "," : "", i);
            }
        }
        add(details, "%s'%s':{'unfixable':[%s],'fixable':[%s]}", severity > 0 ? "," : "",
            severity_names[severity], lists[0].data, lists[1].data);
    }
    add(details, "}");
}

static void send_report(struct catalog_fixture *fixture, const struct digest *subject,
                        const struct report *report)
{
    const char *signer = signers[report->signer];
    struct text details = {"{"}, name = {};
    char *json;

    if (report->kind == CHECK_RESULT) {
        shop_report_check(fixture, "eve", subject, signer,
                          report->is_bad ? STATUS_FAILURE : STATUS_SUCCESS);
        return;
    }
    if (report->kind == SCAN) {
        add_findings(&details, report);
    } else {
        add(&details, "%s", report->is_bad ? kinds[report->kind].bad : kinds[report->kind].good);
    }
    if (report->kind == VSA) {
        add(&details, ",'verifier':'%s'", signer);
    }
    add(&details, "%s}", report->age == UNDATED ? ",'time':'" REPORT_TIME_UNREADABLE "'" : "");
    add(&name, "report %u", (unsigned)fixture->index);
    json = quoted_text(details.data);
    attach(fixture, name.data, subject, signer, kinds[report->kind].predicate_type, json);
    free(json);
}

/* Push a new index as the default image of queries, with the reports of the state. */
static void arrange(struct catalog_fixture *fixture, const struct state *state)
{
    const struct report *end = state->reports + COUNT(state->reports);
    struct digest subjects[SUBJECTS];
    struct text names[SUBJECTS] = {};

    for (size_t i = SUBJECTS; i-- > 0;) {
        struct query_manifest index = {
            names[i].data, .tag = "1.0",
            .entries = {{names[1].data, "linux/amd64"}, {names[2].data, "linux/arm64"}}};

        add(&names[i], "manifest %u", (unsigned)fixture->index);
        subjects[i] = i == INDEX ? query_push(fixture, index)
                                 : fixture_image(fixture, QUERY_WEB, names[i].data, NULL);
    }
    for (const struct report *report = state->reports; report < end; report++) {
        if (report->is_there && report->age == OLD) {
            send_report(fixture, &subjects[report->subject], report);
        }
    }
    fixture->time_ms += 8 * 24 * HOUR_MS;
    for (const struct report *report = state->reports; report < end; report++) {
        struct report failure = {report->kind, .signer = report->signer, .is_bad = true};

        if (report->is_there && report->age != OLD) {
            send_report(fixture, &subjects[report->subject], report);
        }
        if (report->fails_later) {
            send_report(fixture, &subjects[report->subject], &failure);
        }
    }
}

static struct finding random_finding(struct fuzz *fuzz)
{
    size_t severity = fuzz_number(fuzz, SEVERITIES);

    return (struct finding){severity, fuzz_number(fuzz, 2) == 0};
}

static struct state random_state(struct fuzz *fuzz, const enum kind two[2])
{
    struct state state;

    for (size_t i = 0; i < COUNT(state.reports); i++) {
        struct report *report = &state.reports[i];

        *report = (struct report){two[i % 2], i / 2 % SUBJECTS, i / 2 / SUBJECTS};
        report->is_there = fuzz_number(fuzz, 8) != 0;
        report->age = fuzz_number(fuzz, 12) == 0 ? OLD : FRESH;
        report->findings[0] = random_finding(fuzz);
        report->n_findings = report->kind == SCAN && fuzz_number(fuzz, 6) == 0;
    }
    return state;
}

/* --- gates that read reports ------------------------------------------------------------------ */

static void add_limits(struct fuzz *fuzz, struct text *gate)
{
    static const char *const limits[] = {"max", "maxFixable", "maxUnfixable"};
    size_t surely = fuzz_number(fuzz, COUNT(limits));

    for (size_t i = 0; i < COUNT(limits); i++) {
        if (i == surely || fuzz_number(fuzz, 3) == 0) {
            add(gate, ",'%s':{'%s':", limits[i], severity_names[fuzz_number(fuzz, SEVERITIES)]);
            add(gate, "%s}", PICK(fuzz, "0", "0", "1"));
        }
    }
}

static void add_gate(struct fuzz *fuzz, struct text *gate, size_t id, enum kind kind)
{
    add(gate, "{'id':'g%zu','type':'%s'", id, kinds[kind].gate);
    if (kind == CHECK_RESULT) {
        add(gate, ",'contexts':[%s", PICK(fuzz, "", "{'name':'scan','reporter':'eve'},"));
        add(gate, "{'name':'ci','reporter':'eve'%s}]}", PICK(fuzz, "", ",'maxAge':'3d'"));
        return;
    }
    add(gate, ",'signers':%s", PICK(fuzz, "['ci']", "['ci','scan']", "['ci','scan'],'min':2"));
    add(gate, "%s", PICK(fuzz, "", "", ",'onMissing':'pass'"));
    if (kind == SCAN) {
        add_limits(fuzz, gate);
        add(gate, "%s", PICK(fuzz, "", ",'allPlatforms':false"));
        add(gate, "%s", PICK(fuzz, "", "", ",'scannedWithin':'unlimited'"));
    } else {
        add(gate, "%s", PICK(fuzz, "", ",'maxAge':'3d'", ",'maxAge':'3d'"));
    }
    if (kind == SBOM) {
        add(gate, ",%s",
            PICK(fuzz, "'denyPackages':[{'purl':'pkg:npm/x'}]", "'denyLicenses':['SSPL-*']"));
        add(gate, "%s", PICK(fuzz, "", ",'perPlatform':false", ",'perPlatform':true"));
    } else if (kind == ATTESTATION) {
        add(gate, ",'predicateType':'t','conditions':[{'pointer':'/lines','op':'>','value':80}]");
    }
    add(gate, "}");
}

static struct text random_gate(struct fuzz *fuzz, size_t id, const enum kind two[2])
{
    struct text gate = {};

    if (fuzz_number(fuzz, 5) != 0) {
        add_gate(fuzz, &gate, id, two[id % 2]);
        return gate;
    }
    add(&gate, "{'id':'g%zu','type':'any','gates':[", id);
    add_gate(fuzz, &gate, GATES + 2 * id, two[0]);
    add(&gate, ",");
    add_gate(fuzz, &gate, GATES + 2 * id + 1, two[fuzz_number(fuzz, 2)]);
    add(&gate, "]}");
    return gate;
}

static void ask_gates(struct catalog_fixture *fixture, bool is_open[GATES])
{
    struct query_plan plan;

    query_open(fixture, (struct query){}, &plan);
    for (size_t i = 0; i < GATES; i++) {
        struct gate_outcome outcome;

        plan.input.gate = &plan.input.stage->gates[i];
        gate_answer(&plan.input, &outcome);
        is_open[i] = gate_result_passes(outcome.result);
    }
    query_close(&plan);
}

/* --- making things worse ---------------------------------------------------------------------- */

enum change { MORE_SEVERE, ONE_MORE_FINDING, FAILURE, LATER_FAILURE, OLDER };

static enum change worsen(struct fuzz *fuzz, struct report *report)
{
    size_t *severity = &report->findings[0].severity;

    if (report->age == FRESH && fuzz_number(fuzz, report->is_bad ? 1 : 3) == 0) {
        report->age = fuzz_number(fuzz, 2) == 0 ? OLD : UNDATED;
        return OLDER;
    }
    if (report->kind != SCAN) {
        if (fuzz_number(fuzz, 4) == 0) {
            report->fails_later = true;
            return LATER_FAILURE;
        }
        report->is_there = report->is_bad = true;
        return FAILURE;
    }
    /* The highest severity comes first. A finding without a rating has no rank. */
    if (report->n_findings > 0 && *severity > 0 && *severity < SEVERITY_UNKNOWN &&
        fuzz_number(fuzz, 3) != 0) {
        *severity = fuzz_number(fuzz, *severity);
        return MORE_SEVERE;
    }
    if (report->n_findings < FINDINGS) {
        report->findings[report->n_findings++] = random_finding(fuzz);
    }
    return ONE_MORE_FINDING;
}

/* True for the two changes that may open a gate, because its settings say so. */
static bool is_allowed_to_open(const struct text *gate, enum change change,
                               const struct report *report)
{
    struct text allowance = {};

    /* Each severity is counted by itself, so a finding can move to one that has room for it. */
    if (change == MORE_SEVERE) {
        add(&allowance, "'%s':1", severity_names[report->findings[0].severity]);
        return has(gate, allowance.data);
    }
    /* A pass that expires can leave no signers in place of too few. Then on_missing applies, or the
     * platforms answer for their index. */
    return change == OLDER && report->kind != SCAN && !report->is_bad && has(gate, "'min':2") &&
           (has(gate, "onMissing") || report->subject == INDEX);
}

struct tally {
    unsigned n_open, n_closed;
};

static void try_reports(unsigned seed, struct tally *tally)
{
    const enum kind two[2] = {seed % 2 == 0 ? SCAN : SBOM, CHECK_RESULT + seed % (KINDS - 2)};
    struct fuzz fuzz = {.seed = seed};
    struct state state = random_state(&fuzz, two);
    struct report *report = state.reports;
    bool was_open[GATES], is_open[GATES];
    struct catalog_fixture fixture;
    struct text gates[GATES];

    for (size_t i = 0; i < GATES; i++) {
        gates[i] = random_gate(&fuzz, i, two);
    }
    shop_open(&fixture);
    if (put_gates(&fixture, gates, GATES) != OK) {
        fail_msg("seed %u: %s", seed, fixture.result.why.text);
    }
    arrange(&fixture, &state);
    ask_gates(&fixture, is_open);
    for (unsigned step = 0; step < STEPS; step++) {
        enum change change;

        /* Most changes follow one to the same manifest, since a fault needs both to meet. */
        if (step == 0 || fuzz_number(&fuzz, 4) == 0) {
            report = &state.reports[fuzz_number(&fuzz, COUNT(state.reports))];
        } else if (fuzz_number(&fuzz, 2) == 0) {
            report += report->signer == 0 ? 2 * SUBJECTS : -2 * SUBJECTS;
        }
        change = worsen(&fuzz, report);
        memcpy(was_open, is_open, sizeof is_open);
        arrange(&fixture, &state);
        ask_gates(&fixture, is_open);
        for (size_t i = 0; i < GATES; i++) {
            ++*(was_open[i] ? &tally->n_open : &tally->n_closed);
            if (!was_open[i] && is_open[i] && !is_allowed_to_open(&gates[i], change, report)) {
                fail_msg("seed %u, step %u: change %d to the report for %s about subject %zu opens "
                         "%s",
                         seed, step, change, kinds[report->kind].gate, report->subject,
                         gates[i].data);
            }
        }
    }
    fixture_release(&fixture);
}

/* A test in which nearly all gates are open, or nearly all are closed, would show little. */
static void expect_both(struct tally tally)
{
    assert_true(tally.n_open > tally.n_closed / 10);
    assert_true(tally.n_closed > tally.n_open / 10);
}

static void test_gate__is_never_opened_by_a_worse_or_older_report(void **)
{
    struct tally tally = {};

    for (unsigned seed = 1; seed <= SEEDS_OF(30u); seed++) {
        try_reports(seed, &tally);
    }
    expect_both(tally);
}

/* --- approvers -------------------------------------------------------------------------------- */

static void add_approvals(struct fuzz *fuzz, struct text *gate, const char *name, size_t id)
{
    add(gate, "{'id':'%s%zu','type':'approvals','rules':[", name, id);
    for (size_t n = 1 + (fuzz_number(fuzz, 3) == 0); n > 0; n--) {
        add(gate, "{%s}%s",
            PICK(fuzz, "", "'min':2", "'users':['alice']", "'users':['alice','bob']",
                 "'users':['bob','carol']", "'users':['alice','carol','dave'],'min':2"),
            n > 1 ? "," : "");
    }
    add(gate, "]%s}", PICK(fuzz, "", "", "", ",'distinct':false"));
}

static struct text random_gate_for_people(struct fuzz *fuzz, size_t id)
{
    struct text gate = {};

    if (fuzz_number(fuzz, 2) == 0) {
        add_approvals(fuzz, &gate, "g", id);
        return gate;
    }
    add(&gate, "{'id':'g%zu','type':'any','gates':[", id);
    add_approvals(fuzz, &gate, "a", id);
    add(&gate, ",");
    if (fuzz_number(fuzz, 3) != 0) {
        add_approvals(fuzz, &gate, "b", id);
    } else {
        add(&gate, "{'id':'b%zu','type':'size','maxImage':'%s'}", id, PICK(fuzz, "1B", "1GB"));
    }
    add(&gate, "]}");
    return gate;
}

static bool is_ready(struct catalog_fixture *fixture)
{
    struct evaluation evaluation;
    struct promotion promotion;
    struct catalog_txn txn;
    char id[PROMOTION_ID_SIZE + 1];

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(promotion_load(&txn, shop_id("A", id), &promotion), OK);
    evaluate_stored(&txn, &promotion, fixture->time_ms, &evaluation);
    promotion_destroy(&promotion);
    catalog_read_end(&txn);
    return evaluation.result == EVALUATION_READY;
}

/* The gates of a stage share their approvers, so this asks the whole stage. People approve one
 * after another, and the stage must not be open before an approval and closed after it. */
static void try_approvers(unsigned seed, struct tally *tally)
{
    const char *people[] = {"alice", "bob", "carol", "dave"};
    struct fuzz fuzz = {.seed = seed};
    struct catalog_fixture fixture;
    struct text gates[3];
    size_t n = 1 + seed % COUNT(gates);
    bool was_open = false;

    shop_open(&fixture);
    /* A pipeline is refused if its gates list too few people to pass. */
    for (unsigned attempt = 0; attempt == 0 || put_gates(&fixture, gates, n) != OK; attempt++) {
        assert_true(attempt < 100);
        for (size_t i = 0; i < n; i++) {
            gates[i] = random_gate_for_people(&fuzz, i);
        }
    }
    (void)fixture_image(&fixture, QUERY_WEB, "web", "1.0");
    assert_int_equal(shop_create(&fixture, "A", "prod", QUERY_WEB, "1.0").status, OK);
    for (size_t left = COUNT(people); left > 0; left--) {
        size_t next = fuzz_number(&fuzz, left);
        bool is_open;

        /* The approval of somebody whom no rule lists is refused. */
        (void)shop_decide(&fixture, people[next], "A", true);
        is_open = is_ready(&fixture);
        if (was_open && !is_open) {
            fail_msg("seed %u: the stage is open only without %s", seed, people[next]);
        }
        ++*(is_open ? &tally->n_open : &tally->n_closed);
        was_open = is_open;
        people[next] = people[left - 1];
    }
    fixture_release(&fixture);
}

static void test_stage__is_never_opened_by_one_approver_fewer(void **)
{
    struct tally tally = {};

    for (unsigned seed = 1; seed <= SEEDS_OF(45u); seed++) {
        try_approvers(seed, &tally);
    }
    expect_both(tally);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_gate__is_never_opened_by_a_worse_or_older_report),
        cmocka_unit_test(test_stage__is_never_opened_by_one_approver_fewer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
