#include "promotion/evidence/log.h"

#include "base/base64.h"
#include "base/hex.h"
#include "base/json.h"
#include "promotion/evidence/key.h"
#include "promotion/evidence/log_body.h"
#include "promotion/evidence/log_proof.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/timestamp.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"

#include <inttypes.h>

/* A log vouches for an entry with a promise (a signed entry timestamp), with a proof of inclusion,
 * or with both. Whichever is present must verify. Only a promise signs the time, and Rekor 2 makes
 * none. */

constexpr int ENTRIES_MAX = 16;
constexpr size_t BODY_MAX = 1024 * 1024; /* Some entries of the kind "intoto" hold the payload. */
constexpr int LOG_ID_MAX = 64;

/* An entry, read from either format. */
struct log_entry {
    struct bytes body; /* In base64. */
    uint8_t log[LOG_ID_MAX];
    size_t log_size;
    uint64_t time_s, index;
    bool has_numbers;              /* False: the time or the index cannot be read. */
    const json_t *promise, *proof; /* NULL: absent. */
    const json_t *checkpoint;      /* The proof's; NULL: absent. */
};

json_t *entries_of_annotations(const json_t *annotations)
{
    struct bytes text = json_member_bytes(annotations, "dev.sigstore.cosign/bundle");
    struct refusal refusal;
    json_t *entry = NULL;

    if (text.size == 0) {
        return NULL;
    }
    if (evidence_json(text, "the log entry", &entry, &refusal) != OK) {
        entry = json_null();
    }
    return json_pack("[o]", entry);
}

/* In a bundle, null is the same as a member that is left out. */
static const json_t *member_of(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    return json_is_null(value) ? NULL : value;
}

static void read_annotated(const json_t *entry, const json_t *payload, struct log_entry *out)
{
    struct bytes id = json_member_bytes(payload, "logID");
    int64_t time_s = json_member_int(payload, "integratedTime", -1);
    int64_t index = json_member_int(payload, "logIndex", -1);

    *out = (struct log_entry){.body = json_member_bytes(payload, "body"),
                              .time_s = (uint64_t)time_s,
                              .index = (uint64_t)index,
                              .has_numbers = time_s >= 0 && index >= 0,
                              .promise = member_of(entry, "SignedEntryTimestamp")};
    if (id.size / 2 <= LOG_ID_MAX && hex_parse(id, out->log, id.size / 2)) {
        out->log_size = id.size / 2;
    }
}

/* Decode the "logId" of an entry, or of a log in a trusted root. It stays empty if it is wrong. */
static void read_log_id(const json_t *owner, struct buffer *out)
{
    if (base64_decode(json_member_bytes(json_object_get(owner, "logId"), "keyId"), BASE64_EITHER,
                      out) != OK) {
        buffer_clear(out);
    }
}

static void read_entry(const json_t *entry, struct log_entry *out)
{
    const json_t *payload = json_object_get(entry, "Payload");
    struct buffer id;

    if (payload != NULL) {
        read_annotated(entry, payload, out);
        return;
    }
    *out = (struct log_entry){
        .body = json_member_bytes(entry, "canonicalizedBody"),
        .promise = member_of(member_of(entry, "inclusionPromise"), "signedEntryTimestamp"),
        .proof = member_of(entry, "inclusionProof")};
    out->checkpoint = member_of(member_of(out->proof, "checkpoint"), "envelope");
    out->has_numbers = bundle_number(entry, "integratedTime", &out->time_s) &&
                       bundle_number(entry, "logIndex", &out->index);
    buffer_init(&id, LOG_ID_MAX);
    read_log_id(entry, &id);
    if (id.size > 0) {
        memcpy(out->log, id.data, id.size);
        out->log_size = id.size;
    }
    buffer_release(&id);
}

/* The log signs four members in canonical JSON. */
static bool is_promised(const struct log_entry *entry, const struct trust_key *log)
{
    char id[2 * LOG_ID_MAX + 1];
    struct buffer text, signature;
    bool is_valid;

    hex_format(bytes_of(entry->log, entry->log_size), id);
    buffer_init(&text, 2 * BODY_MAX);
    buffer_init(&signature, MATERIAL_SIZE_MAX);
    buffer_append_string(&text, "{\"body\":\"");
    buffer_append(&text, entry->body);
    buffer_print(&text,
                 "\",\"integratedTime\":%" PRIu64 ",\"logID\":\"%s\",\"logIndex\":%" PRIu64 "}",
                 entry->time_s, id, entry->index);
    is_valid = buffer_status(&text) == OK &&
               base64_decode(json_bytes(entry->promise), BASE64_STANDARD, &signature) == OK &&
               public_key_verifies(&log->key,
                                   &(struct signature_claim){.message = buffer_view(&text),
                                                             .signature = buffer_view(&signature)});
    buffer_release(&text);
    buffer_release(&signature);
    return is_valid;
}

static bool read_signed_checkpoint(const struct log_entry *entry, const struct trust_key *log,
                                   struct checkpoint *out)
{
    return checkpoint_read(json_bytes(entry->checkpoint), out) &&
           checkpoint_is_signed(out, bytes_of(entry->log, entry->log_size), &log->key);
}

/* True if the entry names this log, or has its signature. The id of Rekor 2 depends on the log's
 * name, which a key under "logs" does not have. */
static bool is_of_log(const struct log_entry *entry, const struct trust_key *log)
{
    struct bytes id = bytes_of(entry->log, entry->log_size);
    struct checkpoint checkpoint;
    struct buffer listed;
    bool is_named;

    buffer_init(&listed, LOG_ID_MAX);
    read_log_id(log->entry, &listed);
    is_named = bytes_equal(id, bytes_of(log->key.spki.raw, log->key.spki.size)) ||
               (listed.size > 0 && bytes_equal(id, buffer_view(&listed)));
    buffer_release(&listed);
    return is_named || (entry->promise != NULL && is_promised(entry, log)) ||
           read_signed_checkpoint(entry, log, &checkpoint);
}

/* The phrase for what is wrong with the entry's proof; NULL: nothing. */
static const char *fault_of_proof(const struct log_entry *entry, const struct trust_key *log,
                                  struct bytes body)
{
    struct checkpoint checkpoint;
    struct tree_head head;

    if (!log_proof_includes(entry->proof, body, &head)) {
        return "has an inclusion proof that does not lead to its root hash";
    }
    if (entry->checkpoint == NULL) {
        return NULL;
    }
    if (!checkpoint_read(json_bytes(entry->checkpoint), &checkpoint)) {
        return "has a checkpoint that cannot be read";
    }
    if (!read_signed_checkpoint(entry, log, &checkpoint)) {
        return "has a checkpoint that the log did not sign";
    }
    if (checkpoint.head.size != head.size ||
        memcmp(checkpoint.head.root, head.root, sizeof head.root) != 0) {
        return "has a checkpoint of another tree than its inclusion proof";
    }
    return NULL;
}

/* The phrase for what is wrong with an entry of this log; NULL: nothing. */
static const char *fault_of(const struct log_entry *entry, const struct trust_key *log,
                            const struct signature_claim *claim, struct bytes certificate)
{
    /* A log that is only a key, without an address, need not publish checkpoints. */
    bool needs_proof =
        entry->promise == NULL ||
        (claim->verification->needs_proofs && json_member_bytes(log->entry, "baseUrl").size > 0);
    const char *fault = NULL;
    struct buffer body;

    buffer_init(&body, BODY_MAX);
    if (!entry->has_numbers || base64_decode(entry->body, BASE64_STANDARD, &body) != OK) {
        fault = "has an index, a time or a body that cannot be read";
    } else if (!log_body_is_about(buffer_view(&body), claim, certificate)) {
        fault = "is about another content, signature or certificate, or of an unknown kind";
    } else if (entry->promise != NULL && !is_promised(entry, log)) {
        fault = "has a signed entry timestamp that the log did not sign";
    } else if (entry->proof != NULL) {
        fault = fault_of_proof(entry, log, buffer_view(&body));
    }
    buffer_release(&body);
    if (fault == NULL && needs_proof && entry->checkpoint == NULL) {
        return "has no inclusion proof with a checkpoint";
    }
    return fault;
}

/* stamped_ms: the time of signing, for an entry that has none. */
static enum error verify_entry(const struct trust *trust, const struct signature_claim *claim,
                               const struct log_entry *entry, struct bytes certificate,
                               uint64_t stamped_ms, uint64_t now_ms, struct proven *proven,
                               struct refusal *refusal)
{
    bool has_time = entry->promise != NULL;
    uint64_t at_ms = has_time ? entry->time_s * 1000 : stamped_ms;

    for (size_t i = 0; i < trust->n_logs; i++) {
        const struct trust_key *log = &trust->logs[i];
        const char *fault;

        if (!validity_has(log->validity, at_ms) || !is_of_log(entry, log)) {
            continue;
        }
        fault = fault_of(entry, log, claim, certificate);
        if (fault == NULL && has_time &&
            (entry->time_s == 0 || entry->time_s > (now_ms + CLOCK_SKEW_MS) / 1000)) {
            fault = "has a time that is missing or in the future";
        }
        if (fault != NULL) {
            return evidence_refuse(refusal, "LOG_ENTRY_INVALID",
                                   "its entry in the transparency log of %s %s; sign again",
                                   log->id, fault);
        }
        proven->n_entries++;
        if (has_time) {
            proven_add_time(proven, at_ms);
        }
        return OK;
    }
    proven->n_unknown_entries++;
    return OK;
}

enum error log_verify(const struct trust *trust, const struct signature_claim *claim,
                      struct bytes certificate, uint64_t now_ms, struct proven *proven,
                      struct refusal *refusal)
{
    uint64_t stamped_ms = proven->n_times > 0 ? proven->first_ms : now_ms;
    size_t n = json_array_size(claim->entries);
    enum error error = OK;

    if (n > ENTRIES_MAX) {
        return evidence_refuse(refusal, "PAYLOAD_INVALID",
                               "more than %d log entries are beside the signature", ENTRIES_MAX);
    }
    for (size_t i = 0; i < n && error == OK; i++) {
        struct log_entry entry;

        read_entry(json_array_get(claim->entries, i), &entry);
        error =
            verify_entry(trust, claim, &entry, certificate, stamped_ms, now_ms, proven, refusal);
    }
    return error;
}
