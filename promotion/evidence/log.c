#include "promotion/evidence/log.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"

#include <inttypes.h>

/* Entries of a transparency log (Rekor) that came with a signature. The log signs four members, of
 * which the body describes the logged signature. An entry about another signature proves nothing,
 * so the body is compared first (that check was once missing in cosign: GHSA-8gw7-4j42-w388). The
 * trust then checks the log's signature over the entry's text, and the time. Entries of other
 * kinds, and those of newer logs, which sign no time, are skipped. */

#define ENTRY_MAX 65536

/* The signature that the entry must be about. */
struct logged {
    char hash[DIGEST_HEX_MAX]; /* The payload's hash, in hexadecimal. */
    struct bytes signature, certificate;
};

/* An entry, read from either format. */
struct log_entry {
    struct bytes body, log; /* body in base64; log: the log's id in hex. */
    int64_t time_s, index;
    const json_t *signature; /* NULL: newer logs provide none, and no time. */
};

static bool decode(const json_t *text, struct buffer *out)
{
    return json_is_string(text) && base64_decode(json_bytes(text), BASE64_STANDARD, out) == OK;
}

static bool is_equal(const json_t *text, struct bytes expected)
{
    struct buffer decoded;
    bool is_same;

    buffer_init(&decoded, MATERIAL_SIZE_MAX);
    is_same = decode(text, &decoded) && bytes_equal(buffer_view(&decoded), expected);
    buffer_release(&decoded);
    return is_same;
}

/* True if text is the certificate, as PEM in base64. */
static bool is_certificate(const json_t *text, struct bytes expected)
{
    struct refusal refusal;
    struct verification_material verification;
    struct buffer pem;
    bool is_same;

    material_init(&verification);
    buffer_init(&pem, 2 * MATERIAL_SIZE_MAX);
    is_same = decode(text, &pem) &&
              material_add_pem(&verification, buffer_view(&pem), &refusal) == OK &&
              bytes_equal(buffer_view(&verification.certificates[0]), expected);
    buffer_release(&pem);
    material_release(&verification);
    return is_same;
}

static bool has_hash(const json_t *hash, const struct logged *logged)
{
    const char *algorithm = json_member_string(hash, "algorithm");

    return algorithm != NULL && strcmp(algorithm, "sha256") == 0 &&
           bytes_equal_string(json_member_bytes(hash, "value"), logged->hash);
}

static bool is_record_of(const json_t *spec, const struct logged *logged)
{
    const json_t *signature = json_object_get(spec, "signature");

    return has_hash(json_object_get(json_object_get(spec, "data"), "hash"), logged) &&
           is_equal(json_object_get(signature, "content"), logged->signature) &&
           is_certificate(json_object_get(json_object_get(signature, "publicKey"), "content"),
                          logged->certificate);
}

/* Entries of the kind "intoto" encode a signature in base64 twice. */
static bool is_equal_twice(const json_t *text, struct bytes expected)
{
    struct buffer once, twice;
    bool is_same;

    buffer_init(&once, MATERIAL_SIZE_MAX);
    buffer_init(&twice, MATERIAL_SIZE_MAX);
    is_same = decode(text, &once) &&
              base64_decode(buffer_view(&once), BASE64_STANDARD, &twice) == OK &&
              bytes_equal(buffer_view(&twice), expected);
    buffer_release(&once);
    buffer_release(&twice);
    return is_same;
}

static bool is_envelope_of(const json_t *spec, const struct logged *logged)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(json_object_get(spec, "signatures"), i, entry)
    {
        if (is_equal(json_object_get(entry, "signature"), logged->signature) &&
            is_certificate(json_object_get(entry, "verifier"), logged->certificate)) {
            return has_hash(json_object_get(spec, "payloadHash"), logged);
        }
    }
    return false;
}

/* The same for the older kind "intoto". */
static bool is_statement_of(const json_t *spec, const struct logged *logged)
{
    const json_t *content = json_object_get(spec, "content"), *entry;
    size_t i;

    json_array_foreach(json_object_get(json_object_get(content, "envelope"), "signatures"), i,
                       entry)
    {
        if (is_equal_twice(json_object_get(entry, "sig"), logged->signature) &&
            is_certificate(json_object_get(entry, "publicKey"), logged->certificate)) {
            return has_hash(json_object_get(content, "payloadHash"), logged);
        }
    }
    return false;
}

static const struct {
    const char *kind;
    bool (*is_about)(const json_t *spec, const struct logged *logged);
} kinds[] = {{"hashedrekord", is_record_of}, {"dsse", is_envelope_of}, {"intoto", is_statement_of}};

static bool is_about(struct bytes text, const struct logged *logged)
{
    struct refusal refusal;
    json_t *body = NULL;
    struct buffer raw;
    const char *kind;
    bool is_same = false;

    buffer_init(&raw, ENTRY_MAX);
    if (base64_decode(text, BASE64_STANDARD, &raw) == OK &&
        evidence_json(buffer_view(&raw), "the body of the log entry", &body, &refusal) == OK) {
        kind = json_member_string(body, "kind");
        for (size_t i = 0; kind != NULL && i < sizeof kinds / sizeof kinds[0]; i++) {
            is_same |= strcmp(kind, kinds[i].kind) == 0 &&
                       kinds[i].is_about(json_object_get(body, "spec"), logged);
        }
    }
    json_decref(body);
    buffer_release(&raw);
    return is_same;
}

/* Write the members in canonical JSON, as the log signed them. */
static bool write_entry(const struct log_entry *entry, struct paper_entry *out)
{
    buffer_clear(&out->text);
    buffer_clear(&out->signature);
    out->at_ms = (uint64_t)entry->time_s * 1000;
    buffer_print(&out->text, "{\"body\":\"" BYTES_FMT "\",\"integratedTime\":%" PRId64,
                 BYTES_ARG(entry->body), entry->time_s);
    buffer_print(&out->text, ",\"logID\":\"" BYTES_FMT "\",\"logIndex\":%" PRId64 "}",
                 BYTES_ARG(entry->log), entry->index);
    return entry->time_s > 0 && entry->time_s <= UINT32_MAX && entry->index >= 0 &&
           decode(entry->signature, &out->signature) && buffer_status(&out->text) == OK;
}

/* Bundles write 64-bit numbers as strings, and leave a zero out. -1: it is no such number. */
static int64_t number_of(const json_t *object, const char *key)
{
    uint64_t value;

    if (json_object_get(object, key) == NULL) {
        return 0;
    }
    return bytes_to_uint(json_member_bytes(object, key), &value) == OK && value <= INT64_MAX
               ? (int64_t)value
               : -1;
}

/* Read an entry as cosign keeps it in an annotation, or as in a bundle. log holds the id that the
 * result borrows. */
static struct log_entry read_entry(const json_t *entry, struct buffer *log)
{
    const json_t *payload = json_object_get(entry, "Payload");
    char text[2 * DIGEST_HEX_MAX + 1];
    struct buffer id;

    if (payload != NULL) {
        return (struct log_entry){.body = json_member_bytes(payload, "body"),
                                  .log = json_member_bytes(payload, "logID"),
                                  .time_s = json_member_int(payload, "integratedTime", -1),
                                  .index = json_member_int(payload, "logIndex", -1),
                                  .signature = json_object_get(entry, "SignedEntryTimestamp")};
    }
    buffer_init(&id, DIGEST_HEX_MAX);
    (void)decode(json_object_get(json_object_get(entry, "logId"), "keyId"), &id);
    hex_format(buffer_view(&id), text);
    buffer_append_string(log, text);
    buffer_release(&id);
    return (struct log_entry){
        .body = json_member_bytes(entry, "canonicalizedBody"),
        .log = buffer_view(log),
        .time_s = number_of(entry, "integratedTime"),
        .index = number_of(entry, "logIndex"),
        .signature =
            json_object_get(json_object_get(entry, "inclusionPromise"), "signedEntryTimestamp")};
}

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

void material_set_entries(struct verification_material *verification, const json_t *entries,
                          struct bytes payload, struct bytes signature)
{
    struct logged logged = {.signature = signature,
                            .certificate = buffer_view(&verification->certificates[0])};
    struct digest digest;
    const json_t *one;
    size_t i;

    digest_of(DIGEST_SHA256, payload, &digest);
    digest_format_hex(&digest, logged.hash);
    verification->n_entries = verification->n_entries_left = 0;
    json_array_foreach(entries, i, one)
    {
        struct log_entry entry;
        struct buffer log;

        buffer_init(&log, DIGEST_HEX_MAX);
        entry = read_entry(one, &log);
        if (verification->n_entries < MATERIAL_MAX && logged.certificate.size > 0 &&
            is_about(entry.body, &logged) &&
            write_entry(&entry, &verification->entries[verification->n_entries])) {
            verification->n_entries++;
        } else {
            verification->n_entries_left++;
        }
        buffer_release(&log);
    }
}
