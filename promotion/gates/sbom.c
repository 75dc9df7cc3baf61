#include "promotion/gates/sbom.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/package_url.h"
#include "promotion/evidence/document.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/license.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/answers.h"
#include "promotion/gates/denied_package.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/image_walk.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* "sbom": an SBOM of the image is attached, as SPDX or CycloneDX, signed unless signed is false; no
 * package has a licence of denyLicenses or is one of denyPackages: {"purl": "pkg:npm/event-stream",
 * "versions": ["3.3.6"]}, where '*' stands for any characters and no versions for all. With
 * perPlatform each image of an index needs its own. That is the default of a gate that denies
 * something, since the SBOM of an index usually describes only one of its platforms.
 *
 * Every SBOM that counts is checked, so that a second, different one cannot get around a denial.
 * From LEVEL_12 on, a denial counts even if its SBOM is too old or has too few signers. */

bool sbom_denies(const struct sbom_settings *settings)
{
    return settings->licenses != NULL || settings->n_packages > 0;
}

static enum error parse_package(const json_t *object, const char *place, struct denied_package *out,
                                struct reason *why)
{
    static const char *const members[] = {"purl", "versions", NULL};
    enum error error = document_check_members(object, place, members, NULL, why);

    if (error == OK) {
        error = document_string(object, place, "purl", &out->purl, why);
    }
    if (error == OK && (out->purl == NULL || strchr(out->purl, '@') != NULL)) {
        return fail(why, ERROR_INVALID,
                    "%s: purl must be a package URL without a version, such as "
                    "\"pkg:npm/event-stream\"; the @ of a scope is written as %%40: "
                    "\"pkg:npm/%%40angular/core\"",
                    place);
    }
    if (error != OK) {
        return error;
    }
    denied_package_read(out);
    return document_list(object, place, "versions", "versions", &out->versions, why);
}

static enum error parse_packages(const struct gate_document *document, struct sbom_settings *out,
                                 struct reason *why)
{
    const json_t *list = json_object_get(document->object, "denyPackages");
    char place[320];
    enum error error = OK;

    if (list != NULL && (!json_is_array(list) || json_array_size(list) > DENIED_PACKAGES_MAX)) {
        return fail(why, ERROR_INVALID, "%s: %s must be a list of at most %d", document->place,
                    field_name("denyPackages"), DENIED_PACKAGES_MAX);
    }
    for (; out->n_packages < json_array_size(list) && error == OK; out->n_packages++) {
        snprintf(place, sizeof place, "%s: %s %zu", document->place, field_name("denyPackages"),
                 out->n_packages + 1);
        error = parse_package(json_array_get(list, out->n_packages), place,
                              &out->packages[out->n_packages], why);
    }
    return error;
}

static enum error parse_formats(const struct gate_document *document, struct sbom_settings *out,
                                struct reason *why)
{
    enum error error = document_list(document->object, document->place, "formats",
                                     "formats: spdx, cyclonedx", &out->formats, why);
    const json_t *format;
    size_t i;

    json_array_foreach(out->formats, i, format)
    {
        if (error == OK && strcmp(json_string_value(format), "spdx") != 0 &&
            strcmp(json_string_value(format), "cyclonedx") != 0) {
            error = fail(why, ERROR_INVALID, "%s: formats: use spdx or cyclonedx, not \"%.40s\"",
                         document->place, json_string_value(format));
        }
    }
    return error;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    size_t n = json_array_size(json_object_get(document->object, "denyPackages"));
    struct sbom_settings *settings = gate->settings = memory_zero(
        sizeof *settings + (n <= DENIED_PACKAGES_MAX ? n : 0) * sizeof settings->packages[0]);
    bool is_signed = true, is_every_platform = false;
    enum error error;

    settings->rule.takes_unsigned = json_is_false(json_object_get(document->object, "signed"));
    gate->level = trust_is_in(document->pipeline) ? gate->level : LEVEL_11;
    error = evidence_rule_parse(document, "signers", &settings->rule, why);
    if (error == OK) {
        error = parse_formats(document, settings, why);
    }
    if (error == OK) {
        error = document_list(document->object, document->place, "denyLicenses", "SPDX identifiers",
                              &settings->licenses, why);
    }
    if (error == OK) {
        error = parse_packages(document, settings, why);
    }
    if (error == OK) {
        error = document_bool(document->object, document->place, "signed", &is_signed, why);
    }
    if (error == OK) {
        error = document_bool(document->object, document->place, "perPlatform", &is_every_platform,
                              why);
    }
    if (error == OK && !is_signed && !settings->rule.is_any_signer) {
        return fail(why, ERROR_INVALID, "%s: signers is set, but signed is false", document->place);
    }
    settings->states_per_platform = json_object_get(document->object, "perPlatform") != NULL;
    settings->rule.is_veto = true;
    settings->rule.level = is_every_platform ? EVIDENCE_OF_PLATFORMS : EVIDENCE_OF_ROOT;
    return error;
}

/* --- deciding --------------------------------------------------------------------------------- */

/* True for the types of SBOMs, with any version: "https://spdx.dev/Document/v2.3",
 * "https://cyclonedx.org/bom/v1.6". An unsigned SBOM has its media type instead. */
static bool has_known_type(const struct evidence_fact *fact)
{
    static const char *const types[] = {"https://spdx.dev/Document", "https://cyclonedx.org/bom",
                                        "application/spdx+json", "text/spdx+json",
                                        "application/vnd.cyclonedx+json"};
    size_t i;

    for (i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (bytes_starts_with(fact->predicate_type, bytes_of_string(types[i]))) {
            return true;
        }
    }
    return false;
}

static bool is_sbom(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct sbom_settings *settings = one->input->gate->settings;
    json_t *details;
    const json_t *wanted;
    bool is_one;
    size_t i;

    if (!has_known_type(fact) || settings->formats == NULL) {
        return has_known_type(fact);
    }
    details = fact_details(one, fact);
    /* If an SBOM was too long to store, only the type of its statement tells the format. */
    is_one = details == NULL && replays_below(one->input->txn, LEVEL_8);
    json_array_foreach(settings->formats, i, wanted)
    {
        is_one = is_one ||
                 (details != NULL
                      ? json_equal(json_object_get(details, "format"), wanted)
                      : memmem(fact->predicate_type.data, fact->predicate_type.size,
                               json_string_value(wanted), json_string_length(wanted)) != NULL);
    }
    json_decref(details);
    return is_one;
}

static void check_packages(struct evidence_case *one, const json_t *packages)
{
    const struct sbom_settings *settings = one->input->gate->settings;
    bool in_any_case = !replays_below(one->input->txn, IMAGE_PARTS_LEVEL);
    bool reads_urls = catalog_level(one->input->txn) >= LEVEL_12;

    for (size_t i = 0; i < json_array_size(packages) && settings->n_packages > 0; i++) {
        const char *text = json_string_value(json_array_get(packages, i));
        struct package_url url;
        bool is_url = reads_urls && package_url_read_normal(text, &url);

        for (size_t k = 0; k < settings->n_packages; k++) {
            const struct denied_package *denied = &settings->packages[k];

            if (reads_urls ? denied_package_matches(denied, text, is_url ? &url : NULL)
                           : denied_package_matches_text(denied, text, in_any_case)) {
                evidence_fail(one, "PACKAGE_DENIED", MESSAGE(SAY_PACKAGE_DENIED, text),
                              MESSAGE(FIX_PACKAGE_DENIED));
                return;
            }
        }
    }
}

static void check_licenses(struct evidence_case *one, const json_t *licenses)
{
    const struct sbom_settings *settings = one->input->gate->settings;
    const json_t *denied;
    size_t i;

    json_array_foreach(settings->licenses, i, denied)
    {
        const char *name = json_string_value(denied), *package;

        if (catalog_level(one->input->txn) >= LEVEL_12) {
            name = license_find_any_spelling(licenses, name);
        } else if (!replays_below(one->input->txn, IMAGE_PARTS_LEVEL)) {
            name = license_find(licenses, name);
        }
        package = name == NULL ? NULL : json_member_string(licenses, name);
        if (package != NULL) {
            evidence_fail(one, "LICENSE_DENIED", MESSAGE(SAY_LICENSE_DENIED, package, name),
                          MESSAGE(FIX_LICENSE_DENIED));
            return;
        }
    }
}

static void check_denials(struct evidence_case *one, const json_t *details)
{
    check_licenses(one, json_object_get(details, "licenses"));
    if (one->out->result == GATE_PASS) {
        check_packages(one, json_object_get(details, "packages"));
    }
}

static bool lists_denied(const struct evidence_case *one, const struct evidence_fact *fact)
{
    struct gate_outcome outcome = {.result = GATE_PASS};
    struct evidence_case trial = *one;
    json_t *details = fact_details(one, fact);

    trial.out = &outcome;
    check_denials(&trial, details);
    json_decref(details);
    return outcome.result != GATE_PASS;
}

/* Only a pattern for package URLs is sure to match none of the files that were left out. */
static void check_omitted(struct evidence_case *one)
{
    const struct sbom_settings *settings = one->input->gate->settings;

    for (size_t i = 0; i < settings->n_packages; i++) {
        if (strncasecmp(settings->packages[i].purl, "pkg:", 4) != 0) {
            evidence_fail(one, "SBOM_TOO_LARGE",
                          MESSAGE(SAY_TOO_MANY_FILES, settings->packages[i].purl),
                          MESSAGE(FIX_TOO_MANY_FILES));
            return;
        }
    }
}

/* A statement has a fact for each of its signers, and there may be room for the details of only
 * some. NULL: none has them. */
static json_t *details_of(const struct evidence_case *one, const struct evidence_fact *fact)
{
    json_t *details = fact_details(one, fact);

    if (replays_below(one->input->txn, LEVEL_11)) {
        return details;
    }
    for (size_t i = 0; i < one->findings.n_facts && details == NULL; i++) {
        if (digest_equal(&one->findings.facts[i].blob, &fact->blob)) {
            details = fact_details(one, &one->findings.facts[i]);
        }
    }
    return details;
}

/* Find SBOMs that do not count, to tell users why. */
static void note_others(struct evidence_case *one)
{
    char type[EVIDENCE_PREDICATE_MAX + 1];
    size_t i;

    for (i = 0; i < one->findings.n_facts; i++) {
        const struct evidence_fact *fact = &one->findings.facts[i];

        snprintf(type, sizeof type, "%.*s", BYTES_ARG(fact->predicate_type));
        if (has_known_type(fact) && !is_sbom(one, fact)) {
            evidence_ignore(one, fact, SAY_FORMAT_UNLISTED);
        } else if (!has_known_type(fact) && document_is_sbom(type)) {
            evidence_ignore(one, fact, SAY_FORMAT_UNKNOWN);
        }
    }
}

static void check(struct evidence_case *one)
{
    const struct sbom_settings *settings = one->input->gate->settings;
    bool has_enough;

    note_others(one);
    evidence_keep(one, is_sbom);
    evidence_cite(one);
    has_enough = settings->rule.takes_unsigned ? one->findings.n_facts > 0
                                               : evidence_signers(one) >= one->rule->min;
    /* A lack of SBOMs would not block an index that has its own, but a denial does. */
    for (size_t i = 0; i < one->findings.n_facts && one->out->result == GATE_PASS &&
                       (has_enough || one->rule->is_failure != NULL);
         i++) {
        json_t *details = details_of(one, &one->findings.facts[i]);

        if (details == NULL && sbom_denies(settings)) {
            evidence_fail(one, "SBOM_TOO_LARGE", MESSAGE(SAY_SBOM_TOO_LARGE),
                          MESSAGE(FIX_SBOM_TOO_LARGE));
        } else {
            check_denials(one, details);
            if (one->out->result == GATE_PASS && json_object_get(details, "filesOmitted") != NULL &&
                !replays_below(one->input->txn, LEVEL_11)) {
                check_omitted(one);
            }
        }
        json_decref(details);
    }
    if (one->out->result == GATE_PASS && !has_enough) {
        evidence_lacks(one, MESSAGE(SAY_AN_SBOM), "SBOM_MISSING");
    } else if (one->out->result == GATE_PASS) {
        gate_say(one->out, MESSAGE(SAY_HAS_SBOM, EVIDENCE_NAME(one)));
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct sbom_settings *settings = input->gate->settings;
    struct evidence_rule rule = settings->rule;
    struct gate_outcome of_index = *out;

    if (catalog_level(input->txn) < LEVEL_12 || !sbom_denies(settings)) {
        evidence_decide(input, &rule, check, out);
        return;
    }
    rule.is_failure = lists_denied;
    if (settings->states_per_platform && rule.level == EVIDENCE_OF_ROOT) {
        evidence_decide(input, &rule, check, out);
        return;
    }
    rule.level = EVIDENCE_OF_PLATFORMS;
    evidence_decide(input, &rule, check, out);
    /* The index then needs no SBOM, but what is denied in one still counts. */
    rule.level = EVIDENCE_OF_ROOT;
    rule.min = 1;
    rule.on_missing = EVIDENCE_MISSING_PASSES;
    evidence_decide(input, &rule, check, &of_index);
    if (!gate_result_passes(of_index.result) && strcmp(of_index.code, "SBOM_MISSING") != 0) {
        answer_merge(out, &of_index);
    }
}

static const char *const members[] = {
    "signers",      "formats",      "signed",         "perPlatform",
    "denyLicenses", "denyPackages", EVIDENCE_MEMBERS, NULL};

const struct gate_kind gate_kind_sbom = {.name = "sbom",
                                         .members = members,
                                         .is_about_evidence = true,
                                         .judges_each_image = true,
                                         .parse = parse,
                                         .decide = decide};
