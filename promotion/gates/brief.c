#include "promotion/gates/brief.h"

#include "base/bytes.h"
#include "base/json.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scope.h"
#include "promotion/policy/pipeline.h"
#include "promotion/wording/sentence.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Short text for each code. Codes not listed are shown in lower case: "label missing". The texts of
 * STATUS_ codes follow the name of the check. */
static const struct {
    const char *code, *words;
} words[] = {
    {"ANNOTATION_DENIED", "an annotation is denied"},
    {"ANNOTATION_MISSING", "an annotation is missing"},
    {"ANSWER_DENIED", "an answer does not match"},
    {"ANSWER_MISSING", "a question is not answered"},
    {"ARTIFACT_TYPE_DENIED", "wrong type of artifact"},
    {"ATTACHMENT_CONFLICT", "attachments are being merged"},
    {"ATTACHMENT_UNREAD", "attachments are being checked"},
    {"ATTESTATION_DENIED", "an attestation does not match"},
    {"ATTESTATION_MISSING", "an attestation is missing"},
    {"AUTOMATIC_HELD", "held after a rollback"},
    {"BASE_OUTDATED", "its base image is outdated"},
    {"BASE_UNKNOWN", "its base image is not known"},
    {"BLOB_LOST", "a part of it is lost"},
    {"BUILDER_DENIED", "built by another builder"},
    {"BUILD_TYPE_DENIED", "wrong build type"},
    {"CHART_IMAGES_UNDECLARED", "the chart declares no images"},
    {"CHART_IMAGES_UNREADABLE", "the chart's list of images cannot be read"},
    {"CHART_IMAGE_FOREIGN", "the chart uses an image from outside the pipeline"},
    {"CHART_IMAGE_MISSING", "waits for an image of the chart"},
    {"CLOSURE_CHANGED", "a new attachment was added"},
    {"COPIES_UNCONFIRMED", "no node has confirmed a readable copy"},
    {"DRILL_FAILED", "the last drill failed"},
    {"DRILL_MISSING", "no drill yet"},
    {"DRILL_TOO_OLD", "the last drill is too old"},
    {"DRILL_TOO_SLOW", "the last drill took too long"},
    {"DRILL_UNPROVEN", "the last drill has no proof"},
    {"EVIDENCE_TOO_MUCH", "too many attachments"},
    {"EVIDENCE_UNVERIFIED", "attachments are being verified"},
    {"FOREIGN_LAYER", "a layer is on another server"},
    {"IMAGE_GREW", "it grew too much"},
    {"IMAGE_INCOMPLETE", "a part of it is missing"},
    {"IMAGE_TOO_LARGE", "too large"},
    {"IMAGE_TOO_OLD", "too old"},
    {"IMAGE_TOO_YOUNG", "too young"},
    {"LAYERS_FETCHING", "layers must be fetched from the bucket"},
    {"LAYER_TOO_LARGE", "a layer is too large"},
    {"LEVEL_MISSING", "a verification level is missing"},
    {"LICENSE_DENIED", "a license is denied"},
    {"MEDIA_TYPE_DENIED", "wrong type of artifact"},
    {"NOT_TOP_LEVEL", "one platform of a larger image"},
    {"ORIGIN_DENIED", "pushed by another job"},
    {"ORIGIN_MISSING", "not pushed by a known job"},
    {"NOT_FIRST", "another promotion goes first"},
    {"OLDER_RELEASE", "older than what the stage has"},
    {"OVERTAKEN", "overtaken or withdrawn"},
    {"PACKAGE_DENIED", "a package is denied"},
    {"PLAN_IMPOSSIBLE", "it cannot be planned"},
    {"PLATFORM_DENIED", "an unlisted platform is included"},
    {"PLATFORM_MISSING", "a platform is missing"},
    {"POLICY_CHANGED", "the pipeline was changed"},
    {"PROVENANCE_MISSING", "its provenance is missing"},
    {"REPLICAS_MISSING", "copies are missing"},
    {"REPLICAS_UNPROVEN", "copies are not proven"},
    {"SITE_BEHIND", "not yet at the site"},
    {"SITE_KEEPS_NO_COPY", "the site would not keep it"},
    {"REQUESTER_NOT_ELIGIBLE", "its requester lost the permission"},
    {"REQUESTER_UNCONFIRMED", "its requester's directory is unreachable"},
    {"RESOURCE_DENIED", "verified for another resource"},
    {"REVIEW_MISSING", "a review is missing"},
    {"REVIEW_REJECTED", "a reviewer rejected it"},
    {"SBOM_MISSING", "an SBOM is missing"},
    {"SBOM_TOO_LARGE", "its SBOM is too large"},
    {"SCAN_DATABASE_OLD", "scanned with an old database"},
    {"SCAN_EMPTY", "the scanner found no packages"},
    {"SCAN_FAILED", "the scan failed"},
    {"SCAN_INCOMPLETE", "the scan is incomplete"},
    {"SCAN_MISSING", "not scanned"},
    {"SCAN_OUTDATED", "scanned too long ago"},
    {"SCAN_OVERDUE", "its scan is overdue"},
    {"SCAN_REFUSED", "its newest report is not accepted"},
    {"SCAN_TOO_LARGE", "its scan report is too large"},
    {"SCAN_WAITING", "waits for its scan"},
    {"SIGNATURE_MISSING", "a signature is missing"},
    {"SOAK_NOT_CURRENT", "no longer in the source stage"},
    {"SOURCE_DENIED", "from another source"},
    {"SOURCE_REF_DENIED", "from another branch"},
    {"STAGE_MISSING", "not in all previous stages"},
    {"STATEMENT_TOO_LARGE", "a statement is too large"},
    {"STATUS_FAILED", "failed"},
    {"STATUS_MISSING", "has not reported"},
    {"STATUS_OUTDATED", "reported too long ago"},
    {"STATUS_PENDING", "is running"},
    {"RELEASE_CHANGED", "a release has changed"},
    {"TAG_MOVED", "a tag was moved"},
    {"TAG_NOT_ALLOWED", "the stage does not accept the tag"},
    {"TEST_RESULT_MISSING", "test results are missing"},
    {"TRUSTED_ROOT_OUTDATED", "the trusted root is out of date"},
    {"VERIFIER_DENIED", "verified by another verifier"},
    {"VERSION_MISSING", "no version"},
    {"VERSION_NOT_LATER", "not a later version"},
    {"VERSION_TAKEN", "the version belongs to another image"},
    {"VSA_MISSING", "its verification summary is missing"},
    {"VSA_REVOKED", "a later verification failed"},
    {"WAS_REJECTED", "it was rejected before"},
    {"WAS_REPLACED", "it was replaced in the stage"},
    {"WAS_WITHDRAWN", "it was rolled back or withdrawn"},
    {"WEBHOOK_ASKED", "a webhook was called"},
    {"WEBHOOK_FAILED", "a webhook does not respond"},
    {"WEBHOOK_REJECTED", "a webhook rejected it"},
    {"WEBHOOK_SILENT", "a webhook has not responded"},
    {"WEBHOOK_WAITING", "waits for a webhook"},
    {"WINDOW_CLOSED", "outside of its window"},
};

static const char *code_words(const char *code, char text[SENTENCE_SIZE])
{
    snprintf(text, SENTENCE_SIZE, "%s", code);
    for (char *c = text; *c != '\0'; c++) {
        *c = (char)(*c == '_' ? ' ' : tolower((unsigned char)*c));
    }
    return text;
}

static bool is_passed_over(const struct gate_outcome *outcome)
{
    return strcmp(outcome->code, GATE_NOT_APPLICABLE) == 0;
}

bool gate_brief_names_findings(struct bytes code)
{
    return bytes_starts_with(code, BYTES_LITERAL("VULNERABILITY_"));
}

static const char *words_of(const struct gate_outcome *outcome, char text[SENTENCE_SIZE])
{
    struct message_clause finding;

    if (outcome->result == GATE_PASS) {
        return is_passed_over(outcome) ? "does not apply" : "passes";
    }
    if (outcome->result == GATE_OVERRIDDEN) {
        return "overridden";
    }
    if (gate_brief_names_findings(bytes_of_string(outcome->code)) &&
        message_find(bytes_of_string(outcome->text), SAY_FINDING, &finding) &&
        finding.n_values == 2) {
        return sentence_write(finding.values[1].text, text, SENTENCE_SIZE);
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(words[i].code, outcome->code) == 0) {
            return words[i].words;
        }
    }
    return code_words(outcome->code, text);
}

void gate_brief(const struct gate_input *input, const struct gate_outcome *outcome, json_t *view)
{
    const struct gate *gate = input->gate;
    char memory[SENTENCE_SIZE];
    const char *said = words_of(outcome, memory);
    bool is_check = outcome->check[0] != '\0' && outcome->result != GATE_PASS &&
                    outcome->result != GATE_OVERRIDDEN;
    json_t *text = is_check ? json_sprintf("%s %s", outcome->check, said) : json_string(said);

    /* A sentence that was cut may end within a character. */
    json_object_set_new(view, "short", text != NULL ? text : json_string("does not pass"));
    if (outcome->tally_at > 0) {
        json_object_set_new(view, "cause",
                            sentence_json(bytes_of(outcome->text, outcome->tally_at)));
    }
    if (gate != NULL && gate->kind->sum_up != NULL && outcome->result != GATE_OVERRIDDEN &&
        !is_passed_over(outcome)) {
        gate->kind->sum_up(input, view);
    }
}
