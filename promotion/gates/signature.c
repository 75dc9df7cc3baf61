#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/wildcard.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/replay.h"

/* "signature": the image is signed by at least min of the keys, each counted once. annotations:
 * required of the signature (cosign sign -a); format: the tool that made it. The promoted digest
 * must be signed, and with level all-platforms each image in it, too. */

struct signature_settings {
    struct evidence_rule rule;
    const json_t *annotations; /* An object with string values, or NULL. */
    size_t format;
};

enum signature_format { FORMAT_ANY, FORMAT_COSIGN, FORMAT_NOTATION };

static const char *const formats[] = {"any", "cosign", "notation", NULL};

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    static const char *const levels[] = {"root", "all-platforms", NULL};
    struct signature_settings *settings = gate->settings = memory_zero(sizeof *settings);
    size_t level = 0;
    const json_t *value;
    const char *name;
    enum error error = evidence_rule_parse(document, "keys", &settings->rule, why);

    if (error == OK) {
        error = document_choice(document->object, document->place, "level", levels, &level, why);
    }
    if (error == OK) {
        error = document_choice(document->object, document->place, "format", formats,
                                &settings->format, why);
    }
    settings->rule.level = level == 0 ? EVIDENCE_OF_ROOT : EVIDENCE_OF_ALL;
    /* Anyone could combine signed images in an unsigned index. */
    settings->rule.is_of_root_alone = true;
    settings->rule.wants_signatures = true;
    settings->annotations = json_object_get(document->object, "annotations");
    if (error == OK && settings->annotations != NULL && !json_is_object(settings->annotations)) {
        return fail(why, ERROR_INVALID, "%s: annotations must be an object of strings",
                    document->place);
    }
    json_object_foreach((json_t *)(uintptr_t)settings->annotations, name, value)
    {
        if (error == OK && !json_is_string(value)) {
            error = fail(why, ERROR_INVALID, "%s: the annotation \"%.64s\" must be a string",
                         document->place, name);
        }
    }
    return error;
}

static bool is_wanted(const struct evidence_case *one, const struct evidence_fact *fact)
{
    const struct signature_settings *settings = one->input->gate->settings;
    struct evidence_filter signatures = {.predicate_type = ""};
    json_t *details, *said;
    const json_t *value;
    const char *name;
    bool is_said = true, has_patterns = !replays_below(one->input->txn, EVIDENCE_PATTERNS_LEVEL);

    if (!evidence_fact_matches(fact, &signatures) ||
        (settings->format != FORMAT_ANY &&
         (settings->format == FORMAT_NOTATION) != (fact->format == EVIDENCE_NOTATION))) {
        return false;
    }
    details = fact_details(one, fact);
    said = json_object_get(details, "annotations");
    json_object_foreach((json_t *)(uintptr_t)settings->annotations, name, value)
    {
        const json_t *is = json_object_get(said, name);

        is_said = is_said &&
                  (has_patterns && json_is_string(is)
                       ? wildcard_matches(json_string_value(value), json_string_value(is))
                       : json_equal(is, value));
    }
    json_decref(details);
    return is_said;
}

static void check(struct evidence_case *one)
{
    const struct signature_settings *settings = one->input->gate->settings;
    size_t n;

    evidence_keep(one, is_wanted);
    evidence_cite(one);
    n = evidence_signers(one);
    if (n < one->rule->min) {
        evidence_lacks(
            one,
            MESSAGE(settings->annotations == NULL ? SAY_A_SIGNATURE : SAY_AN_ANNOTATED_SIGNATURE),
            "SIGNATURE_MISSING");
        return;
    }
    gate_say(one->out, MESSAGE(n > 1 ? SAY_SIGNED_BY_SEVERAL : SAY_SIGNED, EVIDENCE_NAME(one),
                               one->findings.facts[0].signer));
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct signature_settings *settings = input->gate->settings;

    evidence_decide(input, &settings->rule, check, out);
}

static const char *const members[] = {"keys",   "annotations",    "level",
                                      "format", EVIDENCE_MEMBERS, NULL};

const struct gate_kind gate_kind_signature = {.name = "signature",
                                              .members = members,
                                              .is_about_evidence = true,
                                              .judges_each_image = true,
                                              .parse = parse,
                                              .decide = decide};
