#include "promotion/evidence/common.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"

enum error evidence_check_room(const struct evidence_facts *out, struct refusal *refusal)
{
    /* Limit the facts as well: one signature may cover several reports, and a record has limited
     * room. */
    if (out->n_signatures >= EVIDENCE_SIGNATURES_MAX || out->n_facts >= EVIDENCE_SIGNATURES_MAX) {
        return evidence_refuse(
            refusal, "TOO_MANY_SIGNATURES",
            "more than %d signatures or reports for one digest; remove those that are not needed",
            EVIDENCE_SIGNATURES_MAX);
    }
    return OK;
}

enum error evidence_refuse_large_statement(struct refusal *refusal)
{
    return evidence_refuse(
        refusal, "EVIDENCE_TOO_LARGE",
        "it is too large: a scan report can have %zu MiB, and any other statement %zu MiB",
        EVIDENCE_REPORT_MAX >> 20, EVIDENCE_PAYLOAD_MAX >> 20);
}

enum error evidence_signer(const struct evidence_layer *layer, struct bytes message,
                           struct bytes signature, const char *algorithm, struct signer *out,
                           struct refusal *refusal)
{
    const struct signature_claim claim = {.message = message,
                                          .signature = signature,
                                          .algorithm = algorithm,
                                          .verification = layer->verification,
                                          .stamped = layer->stamped,
                                          .entries = layer->entries,
                                          .logged = layer->logged};

    if (evidence_check_room(layer->out, refusal) != OK) {
        return ERROR_DENIED;
    }
    layer->out->n_signatures++;
    return trust_verify(layer->trust, &claim, layer->source->now_ms, out, refusal);
}

/* Only SBOMs and OpenVEX documents list packages. */
static size_t room_for(const json_t *details, uint64_t revision)
{
    bool is_long_kind =
        json_object_get(details, "packages") != NULL ||
        (json_object_get(details, "vex") != NULL && revision >= EVIDENCE_LEVEL_12_VERIFIER);

    return is_long_kind ? EVIDENCE_PACKAGES_MAX : EVIDENCE_DETAILS_MAX;
}

static void add_fact(const struct evidence_layer *layer, enum evidence_format format,
                     const struct signer *signer, struct bytes predicate_type,
                     const json_t *details)
{
    struct evidence_facts *out = layer->out;
    struct evidence_fact fact = {.subject = layer->source->subject,
                                 .evidence = layer->source->evidence,
                                 .blob = layer->blob,
                                 .statement = layer->statement,
                                 .format = format,
                                 .signer_kind = signer->kind,
                                 .signer = bytes_of_string(signer->id),
                                 .key = signer->key,
                                 .issuer = bytes_of_string(signer->issuer),
                                 .identity = bytes_of_string(signer->identity),
                                 .predicate_type = predicate_type,
                                 .verified_at_ms = layer->source->now_ms,
                                 .valid_until_ms = signer->valid_until_ms,
                                 .trust_revision = trust_revision(layer->trust),
                                 .verifier_revision = layer->trust->verifier_revision,
                                 .has_unverified_extras = signer->has_unread_material};
    struct buffer text, packed;
    struct unpacker in;
    size_t size, n = out->n_facts;

    buffer_init(&text, room_for(details, fact.verifier_revision));
    buffer_init(&packed, EVIDENCE_FACT_MAX);
    json_write(&text, details);
    if (buffer_status(&text) != OK) {
        buffer_clear(&text);
        buffer_append_string(&text, "{\"truncated\":true}");
    }
    fact.details = buffer_view(&text);
    evidence_fact_pack(&packed, &fact);
    CHECK(buffer_status(&packed) == OK);
    out->packed = memory_resize_array(out->packed, n + 1, sizeof *out->packed);
    out->facts = memory_resize_array(out->facts, n + 1, sizeof *out->facts);
    out->packed[n] = buffer_take(&packed, &size);
    unpack_start(&in, bytes_of(out->packed[n], size));
    evidence_fact_unpack(&in, &out->facts[n]);
    CHECK(unpack_end(&in) == OK);
    out->n_facts++;
    buffer_release(&text);
}

void evidence_add(const struct evidence_layer *layer, enum evidence_format format,
                  const struct signer *signer, struct bytes predicate_type, const json_t *details)
{
    struct signer named;

    for (size_t i = 0; i < signer_count_names(signer); i++) {
        signer_take_name(signer, i, &named);
        add_fact(layer, format, &named, predicate_type, details);
    }
}

enum error evidence_fetch(const struct evidence_source *source, const struct digest *digest,
                          size_t max, struct buffer *out, struct refusal *refusal)
{
    struct digest actual;
    char text[DIGEST_TEXT_MAX];
    enum error error = source->fetch(source->data, digest, max, out, &refusal->why);

    digest_format(digest, text);
    if (error == ERROR_BLOB_UNKNOWN) {
        return evidence_refuse(refusal, "BLOB_UNKNOWN", "the blob %s is not here; push it again",
                               text);
    }
    if (error == ERROR_TOO_LARGE || (error == OK && buffer_status(out) != OK)) {
        return evidence_refuse(refusal, "EVIDENCE_TOO_LARGE", "%s is over the limit of %zu bytes",
                               text, max);
    }
    if (error != OK) {
        return error;
    }
    digest_of(digest->algorithm, buffer_view(out), &actual);
    if (!digest_equal(&actual, digest)) {
        return evidence_refuse(refusal, "BLOB_DAMAGED", "the bytes of %s do not fit its digest",
                               text);
    }
    return OK;
}
