#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>

/* "provenance": SLSA provenance (v0.2 or v1) by a key that may speak for its builder, which is one
 * of builderIds; built as one of buildTypes, from sourceUri and ref ('*' stands for any
 * characters). "vsa": a verification summary that says PASSED, by a key that may speak for its
 * verifier, with the required levels and resource, and that no later summary of that verifier
 * revokes. From LEVEL_12 on, the newest summary of every accepted verifier must say PASSED.
 *
 * The pipeline's keys say which builders and verifiers each key may speak for. This was checked
 * when the statement was verified: a statement by another key is a refusal, not a fact. */

/* A text that the details of a fact must have. */
struct wanted_text {
    const char *member, *key; /* Its name in the gate, and in the details. */
    const char *code;
    const json_t *names; /* The allowed texts, which may have a '*'; NULL: any. */
};

constexpr int TEXTS_MAX = 4;
constexpr int VERIFIER_TEXT = 0; /* Its place among the texts of a gate "vsa". */

struct provenance_settings {
    struct evidence_rule rule;
    struct wanted_text texts[TEXTS_MAX];
    size_t n_texts;
    const json_t *levels; /* Required of a summary; NULL: any. */
};

static enum error parse_texts(const struct gate_document *document, const struct wanted_text *texts,
                              size_t n, struct provenance_settings *out, struct reason *why)
{
    char place[320];
    enum error error = OK;

    for (; out->n_texts < n && error == OK; out->n_texts++) {
        struct wanted_text *text = &out->texts[out->n_texts];

        *text = texts[out->n_texts];
        text->names = json_object_get(document->object, text->member);
        if (text->names != NULL && !json_is_string(text->names)) {
            snprintf(place, sizeof place, "%s: %s", document->place, field_name(text->member));
            error = document_names(text->names, place, "texts", why);
        }
    }
    return error;
}

static enum error parse_provenance(const struct gate_document *document, struct gate *gate,
                                   struct reason *why)
{
    static const struct wanted_text texts[] = {
        {"builderIds", "builder", "BUILDER_DENIED", NULL},
        {"buildTypes", "buildType", "BUILD_TYPE_DENIED", NULL},
        {"sourceUri", "sourceUri", "SOURCE_DENIED", NULL},
        {"ref", "ref", "SOURCE_REF_DENIED", NULL}};
    struct provenance_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = evidence_rule_parse(document, "signers", &settings->rule, why);

    return error != OK
               ? error
               : parse_texts(document, texts, sizeof texts / sizeof texts[0], settings, why);
}

static enum error parse_vsa(const struct gate_document *document, struct gate *gate,
                            struct reason *why)
{
    static const struct wanted_text texts[] = {
        [VERIFIER_TEXT] = {"verifierIds", "verifier", "VERIFIER_DENIED", NULL},
        {"resourceUri", "resourceUri", "RESOURCE_DENIED", NULL}};
    struct provenance_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = evidence_rule_parse(document, "signers", &settings->rule, why);

    if (error == OK) {
        error = parse_texts(document, texts, sizeof texts / sizeof texts[0], settings, why);
    }
    return error != OK
               ? error
               : document_list(document->object, document->place, "levels",
                               "levels, such as SLSA_BUILD_LEVEL_2", &settings->levels, why);
}

/* --- deciding --------------------------------------------------------------------------------- */

static bool is_provenance(const struct evidence_case *, const struct evidence_fact *fact)
{
    return evidence_type_is_provenance(fact->predicate_type);
}

static bool is_vsa(const struct evidence_case *, const struct evidence_fact *fact)
{
    return bytes_equal_string(fact->predicate_type, EVIDENCE_VSA);
}

static bool is_named(const json_t *names, const char *text)
{
    const json_t *name;
    size_t i;

    if (names == NULL || json_is_string(names)) {
        return names == NULL || wildcard_matches(json_string_value(names), text);
    }
    json_array_foreach(names, i, name)
    {
        if (wildcard_matches(json_string_value(name), text)) {
            return true;
        }
    }
    return false;
}

/* The first text that does not match; NULL if all do. */
static const struct wanted_text *unfit_text(const struct provenance_settings *settings,
                                            const json_t *details)
{
    size_t i;

    for (i = 0; i < settings->n_texts; i++) {
        const struct wanted_text *text = &settings->texts[i];
        const char *is = json_member_string(details, text->key);

        if (!is_named(text->names, is != NULL ? is : "")) {
            return text;
        }
    }
    return NULL;
}

/* The first level that the summary does not have. */
static const char *missing_level(const struct provenance_settings *settings, const json_t *details)
{
    const json_t *has = json_object_get(details, "verifiedLevels"), *wanted, *level;
    size_t i, k;

    json_array_foreach(settings->levels, i, wanted)
    {
        bool is_there = false;

        json_array_foreach(has, k, level)
        {
            is_there = is_there || json_equal(level, wanted);
        }
        if (!is_there) {
            return json_string_value(wanted);
        }
    }
    return NULL;
}

static bool is_as_wanted(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct provenance_settings *settings = one->input->gate->settings;
    json_t *details = fact_details(one, fact);
    bool is_good = details != NULL && unfit_text(settings, details) == NULL &&
                   missing_level(settings, details) == NULL;

    json_decref(details);
    return is_good;
}

/* BuildKit takes the source and the ref from the build context alone, just as they are written
 * there. is: the text in the statement; NULL: it has none. */
static enum message_code remedy_for(const json_t *details, const struct wanted_text *text,
                                    const char *is)
{
    const char *type = json_member_string(details, "buildType");
    bool is_ref = strcmp(text->key, "ref") == 0;

    if (type == NULL || strstr(type, "/buildkit") == NULL) {
        return FIX_BUILD;
    }
    if ((is_ref || strcmp(text->key, "sourceUri") == 0) &&
        json_object_get(details, "sourceUri") == NULL) {
        return FIX_BUILD_FROM_GIT;
    }
    if (is_ref && (is == NULL || strncmp(is, "refs/", 5) != 0)) {
        return FIX_BUILD_FROM_REF;
    }
    return FIX_BUILD;
}

static void refuse_text(struct evidence_case *one, const json_t *details,
                        const struct wanted_text *text)
{
    const char *is = json_member_string(details, text->key);

    evidence_fail(
        one, text->code,
        MESSAGE(is != NULL ? SAY_FIELD_DENIED : SAY_FIELD_MISSING, text->key, is, text->member),
        MESSAGE(remedy_for(details, text, is)));
}

/* Why the first of the statements does not count. */
static void explain(struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct provenance_settings *settings = one->input->gate->settings;
    json_t *details = fact_details(one, fact);
    const struct wanted_text *text = unfit_text(settings, details);
    const char *level = missing_level(settings, details);

    if (details == NULL) {
        evidence_fail(one, "STATEMENT_TOO_LARGE", MESSAGE(SAY_STATEMENT_TOO_LARGE),
                      MESSAGE(FIX_STATEMENT_TOO_LARGE));
    } else if (text != NULL) {
        refuse_text(one, details, text);
    } else if (level != NULL) {
        evidence_fail(one, "LEVEL_MISSING", MESSAGE(SAY_LEVEL_MISSING, level),
                      MESSAGE(FIX_LEVEL_MISSING));
    }
    json_decref(details);
}

static void verifier_of(const struct evidence_case *, const struct evidence_fact *,
                        const json_t *details, struct digest *out)
{
    struct bytes verifier = json_member_bytes(details, "verifier");

    *out = (struct digest){};
    if (verifier.size > 0) {
        digest_of(DIGEST_SHA256, verifier, out);
    }
}

static void check(struct evidence_case *one, evidence_choice is_of_type, enum message_code what,
                  const char *code)
{
    struct evidence_fact first = {};
    bool is_there, is_revoked;

    evidence_keep(one, is_of_type);
    evidence_cite(one);
    is_there = one->findings.n_facts > 0;
    if (is_there) {
        first = one->findings.facts[0];
    }
    evidence_keep(one, is_as_wanted);
    is_revoked = is_of_type == is_vsa && evidence_drop_revoked(one, verifier_of);
    if (evidence_signers(one) >= one->rule->min) {
        gate_say(one->out, MESSAGE(SAY_HAS_STATEMENT, EVIDENCE_NAME(one), MESSAGE(what),
                                   one->findings.facts[0].signer));
    } else if (is_revoked) {
        evidence_fail(one, "VSA_REVOKED", MESSAGE(SAY_SUMMARY_REVOKED),
                      MESSAGE(FIX_SUMMARY_REVOKED));
    } else if (is_there && one->findings.n_facts == 0) {
        explain(one, &first);
        one->is_unfit = one->rule->is_failure != NULL;
    } else {
        evidence_lacks(one, MESSAGE(what), code);
    }
}

static void check_provenance(struct evidence_case *one)
{
    check(one, is_provenance, SAY_PROVENANCE, "PROVENANCE_MISSING");
}

static bool is_failed_vsa(const struct evidence_case *, const struct evidence_fact *fact)
{
    return evidence_fact_is_failure(fact);
}

/* A failure whose verifier was too long to store may be by any. */
static bool is_of_accepted_verifier(const struct evidence_case *one,
                                    const struct evidence_fact *fact)
{
    const struct provenance_settings *settings = one->input->gate->settings;
    json_t *details = is_vsa(one, fact) ? fact_details(one, fact) : NULL;
    const char *verifier = json_member_string(details, "verifier");
    bool is_accepted = verifier != NULL ? is_named(settings->texts[VERIFIER_TEXT].names, verifier)
                                        : evidence_fact_is_failure(fact);

    json_decref(details);
    return is_accepted;
}

static void check_vsa(struct evidence_case *one)
{
    if (one->rule->is_failure != NULL &&
        evidence_has_failure(one, is_of_accepted_verifier, verifier_of)) {
        evidence_keep(one, is_vsa);
        evidence_cite(one);
        one->is_cause_named = true;
        evidence_fail(one, "VSA_REVOKED", MESSAGE(SAY_SUMMARY_FAILED),
                      MESSAGE(FIX_SUMMARY_REVOKED));
        return;
    }
    check(one, is_vsa, SAY_A_SUMMARY, "VSA_MISSING");
}

static void decide_provenance(const struct gate_input *input, struct gate_outcome *out)
{
    const struct provenance_settings *settings = input->gate->settings;

    evidence_decide(input, &settings->rule, check_provenance, out);
}

static void decide_vsa(const struct gate_input *input, struct gate_outcome *out)
{
    const struct provenance_settings *settings = input->gate->settings;

    evidence_decide_verdicts(input, &settings->rule, is_failed_vsa, check_vsa, out);
}

static const char *const provenance_members[] = {
    "signers", "builderIds", "buildTypes", "sourceUri", "ref", EVIDENCE_MEMBERS, NULL};
static const char *const vsa_members[] = {"signers", "verifierIds",    "resourceUri",
                                          "levels",  EVIDENCE_MEMBERS, NULL};

const struct gate_kind gate_kind_provenance = {.name = "provenance",
                                               .members = provenance_members,
                                               .is_about_evidence = true,
                                               .judges_each_image = true,
                                               .parse = parse_provenance,
                                               .decide = decide_provenance};
const struct gate_kind gate_kind_vsa = {.name = "vsa",
                                        .members = vsa_members,
                                        .is_about_evidence = true,
                                        .judges_each_image = true,
                                        .parse = parse_vsa,
                                        .decide = decide_vsa};
