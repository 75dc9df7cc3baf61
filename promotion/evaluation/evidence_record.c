#include "promotion/evaluation/evidence_record.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/predicate.h"
#include "promotion/evidence/scan_statement.h"
#include "promotion/evidence/vex.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/apply.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/layer_forms.h"
#include "promotion/record/signed_results.h"
#include "promotion/record/subcharts.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scan_blob.h"

#include <stdlib.h>

/* evidence.record: [pipeline, keys, subject, evidence, verifier, [fact], [[code, text]]]. From
 * LEVEL_9 on, a list of signed results that only former keys verify may follow. From
 * LEVEL_11 on, the type that refused evidence claims may follow its text. From LEVEL_12 on, a
 * refusal may end with [layer, signers, scanner] (struct refused_report), and the command with the
 * blobs of its reports.
 *
 *   evidence_wanted_find() --> a node verifies (node/promoter/verify.c) --> evidence.record
 *
 * The finding is refused if the pipeline's keys have changed, a newer version has verified the
 * evidence meanwhile, or the image or its evidence is gone. Evidence that is still wanted is then
 * verified again. */

constexpr int SUMMARY_MAX = 512;
constexpr int FACT_RESERVED = 2560; /* For a fact whose details are at most a summary. */
/* The last statement that has room may bring the reports of all its scanners. */
constexpr size_t REPORTS_MAX = EVIDENCE_SIGNATURES_MAX + SCAN_STATEMENT_SCANNERS_MAX;

/* --- proposing -------------------------------------------------------------------------------- */

/* Keep only the scanner and the time, so that a newer report still supersedes it. */
static void summarize(struct bytes details, struct buffer *out)
{
    static const char *const members[] = {"scanner", "time", "nothing"};
    json_t *all = NULL, *some = json_object();

    json_object_set_new(some, "truncated", json_true());
    if (json_parse(details, EVIDENCE_DETAILS_MAX, &all, NULL) == OK) {
        if (json_object_get(all, "report") != NULL) {
            json_object_set_new(some, "isTooLarge", json_true());
        }
        for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
            json_object_set(some, members[i], json_object_get(all, members[i]));
        }
    }
    json_write(out, some);
    json_decref(all);
    json_decref(some);
}

/* The facts that are wanted, which still borrow their bytes. Free only the array. */
static struct evidence_facts select_facts(const struct evidence_facts *found,
                                          bool (*is_wanted)(const struct evidence_fact *fact))
{
    size_t n = found != NULL ? found->n_facts : 0;
    struct evidence_facts out = {.facts = memory_zero_array(n + 1, sizeof *out.facts)};

    for (size_t i = 0; i < n; i++) {
        if (is_wanted == NULL || is_wanted(&found->facts[i])) {
            out.facts[out.n_facts++] = found->facts[i];
        }
    }
    return out;
}

/* The order in which facts get room for their details. The summaries of reports are short. A long
 * OpenVEX document must not displace what other gates need. */
enum rank { RANK_SUMMARY, RANK_OTHER, RANK_LONG_VEX, RANKS };

static enum rank rank_of(const struct evidence_fact *fact)
{
    if (fact->verifier_revision >= EVIDENCE_LEVEL_12_VERIFIER &&
        scan_statement_is_type(fact->predicate_type)) {
        return RANK_SUMMARY;
    }
    return vex_is_type(fact->predicate_type) && fact->details.size > EVIDENCE_DETAILS_MAX
               ? RANK_LONG_VEX
               : RANK_OTHER;
}

/* If the details of all facts need more than this room, drop what only some gates read, starting
 * with the oldest fact. texts: a buffer for each fact, which holds its new details. */
static void shorten_facts(struct evidence_facts *found, size_t room, struct buffer *texts)
{
    size_t size = 0;

    for (size_t i = 0; i < found->n_facts; i++) {
        buffer_init(&texts[i], EVIDENCE_PACKAGES_MAX);
        size += rank_of(&found->facts[i]) != RANK_LONG_VEX ? found->facts[i].details.size : 0;
    }
    for (size_t i = 0; i < found->n_facts && size > room; i++) {
        struct evidence_fact *fact = &found->facts[i];

        if (predicate_shorten(fact, &texts[i])) {
            size = size - fact->details.size + texts[i].size;
            fact->details = buffer_view(&texts[i]);
        }
    }
}

/* Give the room to the last facts of one rank, since tools add new ones at the end. */
static void share_room(const struct evidence_facts *found, enum rank rank, size_t *room,
                       bool *is_whole)
{
    for (size_t i = found->n_facts; i-- > 0;) {
        if (rank_of(&found->facts[i]) != rank) {
            continue;
        }
        if (found->facts[i].details.size > *room) {
            return;
        }
        *room -= found->facts[i].details.size;
        is_whole[i] = true;
    }
}

/* Pack the facts in full while there is room for their details, and the others without them; a gate
 * that needs those does not pass. */
static void pack_facts(struct buffer *out, struct evidence_facts *found, size_t *room)
{
    struct buffer *texts = memory_zero_array(found->n_facts + 1, sizeof *texts);
    bool *is_whole = memory_zero_array(found->n_facts + 1, sizeof *is_whole);
    size_t i;

    shorten_facts(found, *room, texts);
    for (enum rank rank = 0; rank < RANKS; rank++) {
        share_room(found, rank, room, is_whole);
    }
    pack_array(out, found->n_facts);
    for (i = 0; i < found->n_facts; i++) {
        struct evidence_fact fact = found->facts[i];
        struct buffer summary;

        buffer_init(&summary, FACT_RESERVED);
        if ((!is_whole[i] && fact.details.size > SUMMARY_MAX) ||
            fact.details.size > EVIDENCE_PACKAGES_MAX) {
            summarize(fact.details, &summary);
            fact.details = buffer_status(&summary) == OK && summary.size <= SUMMARY_MAX
                               ? buffer_view(&summary)
                               : BYTES_LITERAL("{\"truncated\":true}");
        }
        evidence_fact_pack(out, &fact);
        buffer_release(&summary);
        buffer_release(&texts[i]);
    }
    free(is_whole);
    free(texts);
}

static void pack_refusal(struct buffer *out, const struct evidence_refused *refused, bool is_report)
{
    pack_array(out, is_report ? 4 : refused->claim.is_known ? 3 : 2);
    pack_text(out, refused->refusal.code);
    pack_text(out, refused->refusal.why.text);
    if (refused->claim.is_known) {
        pack_text(out, refused->claim.type);
    } else if (is_report) {
        pack_nil(out);
    }
    if (is_report) {
        pack_array(out, 3);
        pack_digest(out, &refused->report.layer);
        pack_text(out, refused->report.signers);
        pack_text(out, refused->report.scanner);
    }
}

/* Pack the first refusals, but make room for the last refused reports, which can stop an image. The
 * very first always stays, since it may say that some layers were not read. */
static void pack_refusals(struct buffer *out, const struct evidence_facts *found, bool has_reports)
{
    size_t n = found->n_refused < FINDING_REFUSALS_MAX ? found->n_refused : FINDING_REFUSALS_MAX;
    size_t tail = found->n_refused, n_in_tail = 0;

    while (has_reports && tail > n - n_in_tail && n_in_tail + 1 < n) {
        n_in_tail += found->refused[--tail].report.layer.algorithm != 0;
    }
    pack_array(out, n);
    for (size_t i = 0; i < found->n_refused; i++) {
        bool is_report = has_reports && found->refused[i].report.layer.algorithm != 0;

        if (i < n - n_in_tail || (i >= tail && is_report)) {
            pack_refusal(out, &found->refused[i], is_report);
        }
    }
}

void command_evidence_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                             const struct finding_record *record)
{
    const struct evidence_facts *found = record->found;
    struct evidence_facts kept = select_facts(found, NULL);
    struct evidence_facts former = select_facts(record->former, evidence_fact_is_signed_result);
    /* Reserve room for every fact without its details. */
    size_t needed = (kept.n_facts + former.n_facts) * FACT_RESERVED;
    size_t room = needed < FINDING_SIZE_MAX ? FINDING_SIZE_MAX - needed : 0;
    uint64_t revision = record->verifier_revision != 0 ? record->verifier_revision
                                                       : EVIDENCE_VERIFIER_REVISION;
    size_t n_fields = record->n_reports > 0 ? 9 : former.n_facts > 0 ? 8 : 7;

    command_begin(out, COMMAND_EVIDENCE_RECORD, id, actor);
    pack_array(out, n_fields);
    pack_string(out, record->pipeline);
    pack_digest(out, &record->trust);
    pack_digest(out, &record->subject);
    pack_digest(out, &record->evidence);
    pack_uint(out, revision);
    pack_facts(out, &kept, &room);
    pack_refusals(out, found, revision >= EVIDENCE_LEVEL_12_VERIFIER);
    if (n_fields >= 8) {
        pack_facts(out, &former, &room);
    }
    if (n_fields >= 9) {
        pack_array(out, record->n_reports);
        for (size_t i = 0; i < record->n_reports; i++) {
            scan_blob_pack(out, &record->reports[i]);
        }
    }
    free(former.facts);
    free(kept.facts);
}

/* Record one fact about content, which no key has signed. */
static void record_description(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes pipeline, const struct digest *content,
                               struct digest trust, struct bytes description,
                               uint64_t verifier_revision)
{
    struct evidence_fact fact = {.subject = *content,
                                 .evidence = *content,
                                 .format = EVIDENCE_UNSIGNED,
                                 .trust_revision = finding_trust_number(&trust),
                                 .verifier_revision = verifier_revision,
                                 .details = description};
    const struct evidence_facts found = {.facts = &fact, .n_facts = 1};

    command_evidence_record(out, id, actor,
                            &(struct finding_record){.pipeline = pipeline,
                                                     .trust = trust,
                                                     .subject = *content,
                                                     .evidence = *content,
                                                     .found = &found,
                                                     .verifier_revision = verifier_revision});
}

void command_subcharts_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes pipeline, const struct digest *chart,
                              struct bytes description, uint64_t verifier_revision)
{
    record_description(out, id, actor, pipeline, chart, subcharts_trust(), description,
                       verifier_revision);
}

void command_layer_form_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                               struct bytes pipeline, const struct digest *layer, bool is_text)
{
    record_description(out, id, actor, pipeline, layer, layer_forms_trust(),
                       layer_form_details(is_text), EVIDENCE_VERIFIER_REVISION);
}

unsigned evidence_record_level(void)
{
    return LEVEL_9; /* For the subcharts of a chart. */
}

/* --- applying --------------------------------------------------------------------------------- */

/* The fields of the command. */
struct recording {
    struct bytes pipeline;
    struct finding_place place;
    struct evidence_finding finding;
    struct bytes former; /* A packed array of facts; empty: none. */
    struct bytes blobs;  /* A packed array of struct scan_blob; empty: none. */
    bool is_coherent;    /* All facts match the command's subject, evidence and verifier. */
};

/* Returns the packed array. */
static struct bytes read_facts(struct unpacker *body, struct recording *recording, bool are_former)
{
    const struct finding_place *place = &recording->place;
    struct unpacker facts = *body;
    struct bytes packed = unpack_raw(body);
    struct evidence_fact fact;

    for (size_t n = unpack_array(&facts); n > 0 && unpack_status(&facts) == OK; n--) {
        evidence_fact_unpack(&facts, &fact);
        recording->is_coherent =
            recording->is_coherent && digest_equal(&fact.subject, &place->subject) &&
            digest_equal(&fact.evidence, &place->evidence) &&
            (are_former || fact.trust_revision == finding_trust_number(&place->trust)) &&
            fact.verifier_revision == recording->finding.verifier_revision;
    }
    body->error = body->error == OK ? unpack_status(&facts) : body->error;
    return packed;
}

static void read_refusals(struct unpacker *body, unsigned level, struct recording *recording)
{
    struct unpacker refusals = *body;
    size_t n = unpack_array(&refusals);

    recording->finding.refusals = unpack_raw(body);
    recording->is_coherent = recording->is_coherent && n <= FINDING_REFUSALS_MAX;
    for (; n > 0 && unpack_status(&refusals) == OK; n--) {
        struct finding_refusal refusal;

        finding_refusal_unpack(&refusals, &refusal);
        recording->is_coherent = recording->is_coherent &&
                                 (level >= LEVEL_11 || !refusal.has_type) &&
                                 (level >= LEVEL_12 || refusal.report_layer.algorithm == 0);
    }
    body->error = body->error == OK ? unpack_status(&refusals) : body->error;
}

static enum error read_recording(struct unpacker *body, unsigned level, struct recording *out)
{
    struct unpacker head = *body;
    size_t n_fields = unpack_array(&head);
    bool has_blobs = level >= LEVEL_12 && n_fields == 9;
    bool has_former = has_blobs || (level >= LEVEL_9 && n_fields == 8);

    unpack_array_of(body, has_former ? n_fields : 7);
    out->pipeline = unpack_string(body, PIPELINE_NAME_MAX);
    unpack_digest(body, &out->place.trust);
    unpack_digest(body, &out->place.subject);
    unpack_digest(body, &out->place.evidence);
    out->finding.verifier_revision = unpack_uint(body);
    out->is_coherent = true;
    out->finding.facts = read_facts(body, out, false);
    read_refusals(body, level, out);
    out->former = has_former ? read_facts(body, out, true) : BYTES_NONE;
    out->blobs = has_blobs ? unpack_raw(body) : BYTES_NONE;
    return unpack_end(body) == OK && out->is_coherent && out->place.trust.algorithm != 0 &&
                   out->place.subject.algorithm != 0 && out->place.evidence.algorithm != 0 &&
                   out->finding.facts.size + out->finding.refusals.size <=
                       FINDING_SIZE_MAX + (size_t)64 * 1024
               ? OK
               : ERROR_INVALID;
}

/* Check that the pipeline still has these keys, that no newer verifier is in use, and that the
 * subject and the evidence exist. */
static enum error check_recording(struct catalog_txn *txn, const struct recording *recording,
                                  struct reason *why)
{
    const struct digest of_subcharts = subcharts_trust(), of_layers = layer_forms_trust();
    bool needs_keys =
        (replays_below(txn, LEVEL_9) || !digest_equal(&recording->place.trust, &of_subcharts)) &&
        (catalog_level(txn) < LEVEL_12 || !digest_equal(&recording->place.trust, &of_layers));
    struct pipeline *pipeline = NULL;
    struct blob_record blob;
    enum error error = policy_load(txn, recording->pipeline, &pipeline, why);

    if (error == OK && needs_keys &&
        !digest_equal(&pipeline->trust_revision, &recording->place.trust)) {
        error = fail(why, ERROR_CONFLICT, "the keys of pipeline %.*s were changed in the meantime",
                     BYTES_ARG(recording->pipeline));
    }
    if (error == OK && recording->finding.verifier_revision < finding_newest_verifier(txn)) {
        error = fail(why, ERROR_CONFLICT, "a newer version now verifies evidence");
    }
    if (error == OK && (catalog_blob(txn, &recording->place.subject, &blob) != OK ||
                        catalog_blob(txn, &recording->place.evidence, &blob) != OK)) {
        error = fail(why, ERROR_MANIFEST_UNKNOWN, "the image or its evidence does not exist");
    }
    pipeline_release(pipeline);
    return error;
}

/* Keep what must outlast the finding. Kept evidence is no longer needed once it is known to be
 * no signed statement, such as a plain signature. Refused evidence may be one, by another key. */
static void note_facts(struct catalog_txn *txn, const struct recording *recording)
{
    struct evidence_fact fact;
    struct unpacker in;
    bool may_be_result;

    unpack_start(&in, recording->finding.refusals);
    may_be_result = unpack_array(&in) > 0;
    unpack_start(&in, recording->finding.facts);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        evidence_fact_unpack(&in, &fact);
        may_be_result = may_be_result ||
                        (fact.signer_kind != SIGNER_NONE && fact.predicate_type.size > 0);
        signed_result_note(txn, recording->pipeline, &fact);
    }
    unpack_start(&in, recording->former);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        evidence_fact_unpack(&in, &fact);
        signed_result_note(txn, recording->pipeline, &fact);
    }
    if (!may_be_result) {
        kept_evidence_release(txn, &recording->place.subject, &recording->place.evidence);
    }
}

/* Make the records of the blobs, and pack their digests. False: the outcome has failed. */
static bool take_reports(const struct command_context *context, struct bytes blobs,
                         struct buffer *out, struct outcome *outcome)
{
    struct unpacker in;
    struct digest digest;
    size_t n;

    if (blobs.size == 0) {
        return true;
    }
    unpack_start(&in, blobs);
    n = unpack_array(&in);
    if (n == 0 || n > REPORTS_MAX) {
        (void)outcome_fail(outcome, ERROR_INVALID, "evidence.record: malformed command");
        return false;
    }
    pack_array(out, n);
    for (; n > 0; n--) {
        if (!scan_blob_take(context, &in, n == 1, &digest, outcome)) {
            return false;
        }
        pack_digest(out, &digest);
    }
    return true;
}

void apply_evidence_record(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct recording recording = {};
    struct reason why = {""};
    struct buffer reports;
    enum error error;

    if (read_recording(body, catalog_level(context->txn), &recording) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "evidence.record: malformed command");
        return;
    }
    buffer_init(&reports, FINDING_SIZE_MAX);
    error = check_recording(context->txn, &recording, &why);
    if (error == OK && take_reports(context, recording.blobs, &reports, outcome)) {
        recording.finding.reports = buffer_view(&reports);
        error = finding_save(context, &recording.place, &recording.finding, &why);
        if (error == OK) {
            note_facts(context->txn, &recording);
        }
    }
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
    }
    buffer_release(&reports);
}
