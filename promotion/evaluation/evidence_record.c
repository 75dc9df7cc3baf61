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
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/apply.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/findings.h"
#include "promotion/record/signed_results.h"
#include "promotion/record/subcharts.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdlib.h>

/* evidence.record: [pipeline, keys, subject, evidence, verifier, [fact], [[code, text]]]. From
 * LEVEL_9 on, a list of signed results that only former keys verify may follow. From
 * LEVEL_11 on, the type that refused evidence claims may follow its text.
 *
 *   evidence_wanted_find() --> a node verifies (node/promoter/verify.c) --> evidence.record
 *
 * The finding is refused if the pipeline's keys have changed, a newer version has verified the
 * evidence meanwhile, or the image or its evidence is gone. Evidence that is still wanted is then
 * verified again. */

constexpr int SUMMARY_MAX = 512;
constexpr int FACT_RESERVED = 2560; /* For a fact whose details are at most a summary. */

/* --- proposing -------------------------------------------------------------------------------- */

/* Keep only the scanner and the time, so that a newer report still supersedes it. */
static void summarize(struct bytes details, struct buffer *out)
{
    static const char *const members[] = {"scanner", "time", "nothing"};
    json_t *all = NULL, *some = json_object();

    json_object_set_new(some, "truncated", json_true());
    if (json_parse(details, EVIDENCE_DETAILS_MAX, &all, NULL) == OK) {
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

/* If the details of all facts need more than this room, drop what only some gates read, starting
 * with the oldest fact. texts: a buffer for each fact, which holds its new details. */
static void shorten_facts(struct evidence_facts *found, size_t room, struct buffer *texts)
{
    size_t size = 0;

    for (size_t i = 0; i < found->n_facts; i++) {
        buffer_init(&texts[i], EVIDENCE_PACKAGES_MAX);
        size += found->facts[i].details.size;
    }
    for (size_t i = 0; i < found->n_facts && size > room; i++) {
        struct evidence_fact *fact = &found->facts[i];

        if (predicate_shorten(fact, &texts[i])) {
            size = size - fact->details.size + texts[i].size;
            fact->details = buffer_view(&texts[i]);
        }
    }
}

/* Pack the last facts in full while there is room for their details, since tools add new reports at
 * the end, and the others without their details; a gate that needs those does not pass. */
static void pack_facts(struct buffer *out, struct evidence_facts *found, size_t *room)
{
    size_t first = found->n_facts, i;
    struct buffer *texts = memory_zero_array(found->n_facts + 1, sizeof *texts);

    shorten_facts(found, *room, texts);
    while (first > 0 && found->facts[first - 1].details.size <= *room) {
        *room -= found->facts[--first].details.size;
    }
    pack_array(out, found->n_facts);
    for (i = 0; i < found->n_facts; i++) {
        struct evidence_fact fact = found->facts[i];
        struct buffer summary;

        buffer_init(&summary, FACT_RESERVED);
        if ((i < first && fact.details.size > SUMMARY_MAX) ||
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
    free(texts);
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
    size_t n = found->n_refused < FINDING_REFUSALS_MAX ? found->n_refused : FINDING_REFUSALS_MAX;

    command_begin(out, COMMAND_EVIDENCE_RECORD, id, actor);
    pack_array(out, former.n_facts > 0 ? 8 : 7);
    pack_string(out, record->pipeline);
    pack_digest(out, &record->trust);
    pack_digest(out, &record->subject);
    pack_digest(out, &record->evidence);
    pack_uint(out, EVIDENCE_VERIFIER_REVISION);
    pack_facts(out, &kept, &room);
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        bool has_claim = found->refused[i].claim.is_known;

        pack_array(out, has_claim ? 3 : 2);
        pack_text(out, found->refused[i].refusal.code);
        pack_text(out, found->refused[i].refusal.why.text);
        if (has_claim) {
            pack_text(out, found->refused[i].claim.type);
        }
    }
    if (former.n_facts > 0) {
        pack_facts(out, &former, &room);
    }
    free(former.facts);
    free(kept.facts);
}

void command_subcharts_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes pipeline, const struct digest *chart,
                              struct bytes description)
{
    const struct digest trust = subcharts_trust();
    struct evidence_fact fact = {.subject = *chart,
                                 .evidence = *chart,
                                 .format = EVIDENCE_UNSIGNED,
                                 .trust_revision = finding_trust_number(&trust),
                                 .verifier_revision = EVIDENCE_VERIFIER_REVISION,
                                 .details = description};
    const struct evidence_facts found = {.facts = &fact, .n_facts = 1};

    command_evidence_record(out, id, actor,
                            &(struct finding_record){.pipeline = pipeline,
                                                     .trust = trust,
                                                     .subject = *chart,
                                                     .evidence = *chart,
                                                     .found = &found});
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
        recording->is_coherent = recording->is_coherent && (level >= LEVEL_11 || !refusal.has_type);
    }
    body->error = body->error == OK ? unpack_status(&refusals) : body->error;
}

static enum error read_recording(struct unpacker *body, unsigned level, struct recording *out)
{
    struct unpacker head = *body;
    bool has_former = level >= LEVEL_9 && unpack_array(&head) == 8;

    unpack_array_of(body, has_former ? 8 : 7);
    out->pipeline = unpack_string(body, PIPELINE_NAME_MAX);
    unpack_digest(body, &out->place.trust);
    unpack_digest(body, &out->place.subject);
    unpack_digest(body, &out->place.evidence);
    out->finding.verifier_revision = unpack_uint(body);
    out->is_coherent = true;
    out->finding.facts = read_facts(body, out, false);
    read_refusals(body, level, out);
    out->former = has_former ? read_facts(body, out, true) : BYTES_NONE;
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
    const struct digest of_subcharts = subcharts_trust();
    bool needs_keys = replays_below(txn, LEVEL_9) ||
                      !digest_equal(&recording->place.trust, &of_subcharts);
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

void apply_evidence_record(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct recording recording = {};
    struct reason why = {""};
    enum error error;

    if (read_recording(body, catalog_level(context->txn), &recording) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "evidence.record: malformed command");
        return;
    }
    error = check_recording(context->txn, &recording, &why);
    if (error == OK) {
        error = finding_save(context, &recording.place, &recording.finding, &why);
    }
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
        return;
    }
    note_facts(context->txn, &recording);
}
