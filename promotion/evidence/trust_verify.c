#include "promotion/evidence/trust_verify.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/field_name.h"
#include "promotion/evidence/authority.h"
#include "promotion/evidence/certificate.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/key.h"
#include "promotion/evidence/log.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/timestamp.h"
#include "promotion/evidence/trust.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>

/* --- keys ------------------------------------------------------------------------------------- */

static enum error open_key(const char *id, const json_t *entry, struct trust_key *key,
                           struct reason *why)
{
    BIO *input = BIO_new_mem_buf(json_member_string(entry, "pem"), -1);
    EVP_PKEY *raw;
    enum error error;

    CHECK(input != NULL);
    key->id = id;
    key->entry = entry;
    key->validity = VALIDITY_ALWAYS;
    raw = PEM_read_bio_PUBKEY(input, NULL, NULL, NULL);
    BIO_free(input);
    ERR_clear_error();
    error = raw == NULL ? fail(why, ERROR_INVALID, "pem holds no public key")
                        : public_key_open(raw, json_member_string(entry, "hash"), &key->key, why);
    if (error != OK) {
        reason_prefix(why, "key %s", id);
    }
    return error;
}

static bool lacks_start(const json_t *owner)
{
    const json_t *range = json_object_get(owner, "validFor");

    return range != NULL && json_member_string(range, "start") == NULL;
}

static enum error check_starts(const char *id, json_t *trusted_root, struct reason *why)
{
    const char *member;
    json_t *list, *entry;
    size_t i;

    json_object_foreach(trusted_root, member, list)
    {
        json_array_foreach(list, i, entry)
        {
            if (lacks_start(entry) || lacks_start(json_object_get(entry, "publicKey"))) {
                return fail(why, ERROR_INVALID,
                            "root %s, %s: validFor of %.40s[%zu] has no start; add the time from "
                            "which it is valid",
                            id, field_name("trustedRoot"), member, i);
            }
        }
    }
    return OK;
}

enum error trust_check_pems(const json_t *document, struct reason *why)
{
    static const char begin[] = "-----BEGIN PUBLIC KEY-----";
    static const char *const members[] = {"keys", "logs"};
    json_t *entry;
    const char *id;

    for (size_t i = 0; i < sizeof members / sizeof members[0]; i++) {
        json_object_foreach(json_object_get(document, members[i]), id, entry)
        {
            const char *pem = json_member_string(entry, "pem");
            const char *first = pem != NULL ? strstr(pem, begin) : NULL;

            if (first != NULL && strstr(first + 1, begin) != NULL) {
                return fail(why, ERROR_INVALID,
                            "key %s: pem holds several keys, of which only the first would count; "
                            "give each an id of its own",
                            id);
            }
        }
    }
    json_object_foreach(json_object_get(document, "roots"), id, entry)
    {
        if (check_starts(id, json_object_get(entry, "trustedRoot"), why) != OK) {
            return ERROR_INVALID;
        }
    }
    return OK;
}

/* The last key must differ from the others: a key with two ids could be revoked under just one of
 * them. */
static enum error check_distinct(const struct trust_key *keys, size_t n, struct reason *why)
{
    const struct trust_key *last = &keys[n - 1];

    for (const struct trust_key *key = keys; key < last; key++) {
        if (digest_equal(&key->key.spki, &last->key.spki)) {
            return fail(why, ERROR_INVALID, "the keys %s and %s are the same key", key->id,
                        last->id);
        }
    }
    return OK;
}

static enum error open_keys(const struct trust *trust, const char *member, struct trust_key **out,
                            size_t *n, struct reason *why)
{
    json_t *keys = json_object_get(trust->document, member), *entry;
    enum error error = OK;
    const char *id;

    *out = memory_zero_array(json_object_size(keys) + 1, sizeof **out);
    json_object_foreach(keys, id, entry)
    {
        if (json_object_get(entry, "scanner") != NULL) {
            continue;
        }
        error = open_key(id, entry, &(*out)[(*n)++], why);
        if (error == OK) {
            error = check_distinct(*out, *n, why);
        }
        if (error != OK) {
            break;
        }
    }
    return error;
}

/* --- Sigstore's trusted_root.json (TrustedRoot of its protobuf-specs) ------------------------- */

constexpr int ENTRIES_MAX = 64; /* The most entries in each list. */

static bool is_trusted_root(struct bytes type)
{
    return bytes_equal_string(type, "application/vnd.dev.sigstore.trustedroot+json;version=0.1") ||
           bytes_equal_string(type, "application/vnd.dev.sigstore.trustedroot.v0.1+json") ||
           bytes_equal_string(type, "application/vnd.dev.sigstore.trustedroot.v0.2+json");
}

/* A time that is left out stays as it is. */
static bool read_time(const json_t *range, const char *key, uint64_t *ms)
{
    const json_t *value = json_object_get(range, key);

    return value == NULL || json_is_null(value) ||
           clock_parse(json_member_bytes(range, key), ms) == OK;
}

static enum error read_validity(const json_t *owner, struct validity *out, struct reason *why)
{
    const json_t *range = json_object_get(owner, "validFor");

    *out = VALIDITY_ALWAYS;
    if (lacks_start(owner)) {
        out->from_ms = UINT64_MAX;
    }
    return (range == NULL || json_is_object(range)) && read_time(range, "start", &out->from_ms) &&
                   read_time(range, "end", &out->until_ms)
               ? OK
               : fail(why, ERROR_INVALID,
                      "validFor must have times as start and end, such as 2099-01-01T00:00:00Z");
}

static enum error read_der(const json_t *owner, struct buffer *out, struct reason *why)
{
    buffer_clear(out);
    return base64_decode(json_member_bytes(owner, "rawBytes"), BASE64_EITHER, out) == OK &&
                   out->size > 0
               ? OK
               : fail(why, ERROR_INVALID, "rawBytes must be base64 of at most %d bytes",
                      MATERIAL_SIZE_MAX);
}

static enum error open_chain(const json_t *entry, struct authority *out, struct reason *why)
{
    const json_t *chain = json_object_get(json_object_get(entry, "certChain"), "certificates");
    enum error error = read_validity(entry, &out->validity, why);
    struct buffer der;

    out->entry = entry;
    buffer_init(&der, MATERIAL_SIZE_MAX);
    for (size_t i = 0; i < json_array_size(chain) && error == OK; i++) {
        error = read_der(json_array_get(chain, i), &der, why);
        if (error == OK) {
            error = authority_add(out, buffer_view(&der), why);
        }
    }
    buffer_release(&der);
    if (error == OK && json_array_size(chain) == 0) {
        error = fail(why, ERROR_INVALID, "certChain has no certificates");
    }
    if (error == OK) {
        authority_end_chain(out);
    }
    return error;
}

static enum error add_root(const char *id, const json_t *entry, struct trust *trust,
                           struct reason *why)
{
    return open_chain(entry, authority_append(id, &trust->roots, &trust->n_roots), why);
}

static enum error add_timestamps(const char *id, const json_t *entry, struct trust *trust,
                                 struct reason *why)
{
    return open_chain(entry, authority_append(id, &trust->timestamps, &trust->n_timestamps), why);
}

/* From a name such as "PKIX_ECDSA_P384_SHA_384"; NULL: SHA-256, or none to choose. */
static const char *hash_of(struct bytes details)
{
    return bytes_ends_with(details, BYTES_LITERAL("_SHA_384"))   ? "sha384"
           : bytes_ends_with(details, BYTES_LITERAL("_SHA_512")) ? "sha512"
                                                                 : NULL;
}

static enum error open_log_key(const json_t *entry, struct bytes der, struct trust_key *out,
                               struct reason *why)
{
    struct bytes details = json_member_bytes(entry, "keyDetails");
    const uint8_t *end = der.data;
    EVP_PKEY *raw = bytes_starts_with(details, BYTES_LITERAL("PKCS1_"))
                        ? d2i_PublicKey(EVP_PKEY_RSA, NULL, &end, (long)der.size)
                        : NULL;

    if (raw == NULL) {
        end = der.data;
        raw = d2i_PUBKEY(NULL, &end, (long)der.size);
    }
    return raw == NULL ? fail(why, ERROR_INVALID, "publicKey cannot be read")
                       : public_key_open(raw, hash_of(details), &out->key, why);
}

/* Add a log to a list of n, which may move. After an error, the log is there without a key. */
static enum error append_log(const char *id, const json_t *entry, struct trust_key **list,
                             size_t *n, struct reason *why)
{
    const json_t *key = json_object_get(entry, "publicKey");
    struct trust_key *log;
    struct buffer der;
    enum error error;

    *list = memory_resize_array(*list, *n + 1, sizeof **list);
    log = &(*list)[(*n)++];
    *log = (struct trust_key){.id = id, .entry = entry};
    buffer_init(&der, MATERIAL_SIZE_MAX);
    error = read_validity(key, &log->validity, why);
    if (error == OK) {
        error = read_der(key, &der, why);
    }
    if (error == OK) {
        error = open_log_key(key, buffer_view(&der), log, why);
    }
    buffer_release(&der);
    return error;
}

static enum error add_log(const char *id, const json_t *entry, struct trust *trust,
                          struct reason *why)
{
    return append_log(id, entry, &trust->logs, &trust->n_logs, why);
}

static const struct list {
    const char *member;
    size_t least;
    enum error (*add)(const char *id, const json_t *entry, struct trust *trust, struct reason *why);
} lists[] = {{"certificateAuthorities", 1, add_root},
             {"timestampAuthorities", 0, add_timestamps},
             {"tlogs", 0, add_log}};

static enum error add_list(const char *id, const json_t *document, const struct list *list,
                           struct trust *trust, struct reason *why)
{
    const json_t *entries = json_object_get(document, list->member), *entry;
    size_t i;

    if ((entries != NULL && !json_is_null(entries) && !json_is_array(entries)) ||
        json_array_size(entries) < list->least || json_array_size(entries) > ENTRIES_MAX) {
        return fail(why, ERROR_INVALID, "%s must be a list of %zu to %d entries", list->member,
                    list->least, ENTRIES_MAX);
    }
    json_array_foreach(entries, i, entry)
    {
        enum error error = list->add(id, entry, trust, why);

        if (error != OK) {
            reason_prefix(why, "%s[%zu]", list->member, i);
            return error;
        }
    }
    return OK;
}

/* Old versions stored ctlogs unread, so an entry that cannot be used is no error. It verifies
 * nothing. */
static void add_ct_logs(const char *id, const json_t *document, struct trust *trust)
{
    const json_t *entries = json_object_get(document, "ctlogs");
    struct reason why;

    for (size_t i = 0; i < json_array_size(entries) && i < ENTRIES_MAX; i++) {
        (void)append_log(id, json_array_get(entries, i), &trust->ct_logs, &trust->n_ct_logs, &why);
    }
}

/* Add its certificate authorities to the trust's roots, all under this id, and its timestamp
 * authorities and transparency logs to those of the trust; each counts only for the time in its
 * validFor. Its CT logs count only for its own certificate authorities. */
static enum error open_trusted_root(const char *id, const json_t *document, struct trust *trust,
                                    struct reason *why)
{
    enum error error = OK;

    if (!is_trusted_root(json_member_bytes(document, "mediaType"))) {
        error = fail(why, ERROR_INVALID,
                     "its mediaType is not that of a trusted_root.json of version 0.1 or 0.2");
    }
    for (size_t i = 0; i < sizeof lists / sizeof lists[0] && error == OK; i++) {
        error = add_list(id, document, &lists[i], trust, why);
    }
    add_ct_logs(id, document, trust);
    ERR_clear_error();
    if (error != OK) {
        reason_prefix(why, "root %s, %s", id, field_name("trustedRoot"));
    }
    return error;
}

/* The last two labels of the host in an address, which may lack a scheme. */
static struct bytes domain_of(const json_t *entry, const char *key)
{
    const char *address = json_member_string(entry, key), *host, *scheme;
    size_t start, end;
    int n_dots = 0;

    if (address == NULL) {
        return BYTES_LITERAL("");
    }
    scheme = strstr(address, "://");
    host = scheme == NULL ? address : scheme + 3;
    start = end = strcspn(host, ":/");
    while (start > 0 && (host[start - 1] != '.' || ++n_dots < 2)) {
        start--;
    }
    return bytes_of(host + start, end - start);
}

static bool has_ca_in(const json_t *document, struct bytes domain)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(json_object_get(document, "certificateAuthorities"), i, entry)
    {
        if (bytes_equal(domain_of(entry, "uri"), domain)) {
            return true;
        }
    }
    return false;
}

bool trusted_root_has_log(const struct trust *trust, const struct authority *ca, const char *list)
{
    const json_t *root = json_object_get(json_object_get(trust->document, "roots"), ca->id), *log;
    const json_t *document = json_object_get(root, "trustedRoot");
    size_t i;

    json_array_foreach(json_object_get(document, list), i, log)
    {
        struct bytes domain = domain_of(log, "baseUrl");

        if (bytes_equal(domain, domain_of(ca->entry, "uri")) || !has_ca_in(document, domain)) {
            return true;
        }
    }
    return false;
}

enum error trusted_root_refuse(const char *root, const char *code, const char *what,
                               struct refusal *refusal)
{
    return evidence_refuse(refusal, code,
                           "%s " REFUSAL_STALE_ROOT " of %s for the time of signing; if that file "
                           "is out of date, update trusted_root_file and apply the pipeline again",
                           what, root);
}

/* --- the whole trust -------------------------------------------------------------------------- */

static bool share_anchor(const struct authority *a, const struct authority *b)
{
    for (int i = 0; i < sk_X509_num(a->anchors); i++) {
        for (int k = 0; k < sk_X509_num(b->anchors); k++) {
            if (EVP_PKEY_eq(X509_get0_pubkey(sk_X509_value(a->anchors, i)),
                            X509_get0_pubkey(sk_X509_value(b->anchors, k))) == 1) {
                return true;
            }
        }
    }
    return false;
}

/* Refuse one CA under two ids: it would be unclear which identities count. */
static enum error check_anchors(const struct authority *all, size_t n, struct reason *why)
{
    for (size_t k = 1; k < n; k++) {
        for (size_t i = 0; i < k; i++) {
            if (strcmp(all[i].id, all[k].id) != 0 && share_anchor(&all[i], &all[k])) {
                return fail(why, ERROR_INVALID,
                            "%s and %s are the same authority: put the certificates of all its "
                            "chains under one id",
                            all[i].id, all[k].id);
            }
        }
    }
    return OK;
}

static enum error open_authorities(struct trust *trust, const char *member, struct authority **out,
                                   size_t *n, struct reason *why)
{
    json_t *entries = json_object_get(trust->document, member), *entry;
    const char *id;

    json_object_foreach(entries, id, entry)
    {
        const json_t *trusted_root = json_object_get(entry, "trustedRoot");
        enum error error = trusted_root != NULL
                               ? open_trusted_root(id, trusted_root, trust, why)
                               : authority_read(authority_append(id, out, n), entry, why);

        if (error != OK) {
            return error;
        }
    }
    return check_anchors(*out, *n, why);
}

enum error trust_open(const json_t *document, uint64_t revision, struct trust **out,
                      struct reason *why)
{
    struct trust *trust;
    enum error error = document != NULL ? trust_check(document, "trust", why) : OK;

    *out = NULL;
    if (error != OK) {
        return error;
    }
    trust = memory_zero(sizeof *trust);
    /* A copy: jansson counts references without locks, and this goes to other threads. */
    trust->document = document != NULL ? json_deep_copy(document) : json_object();
    CHECK(trust->document != NULL);
    trust->identities = json_object_get(trust->document, "identities");
    trust->revision = revision;
    trust->verifier_revision = EVIDENCE_VERIFIER_REVISION;
    error = open_keys(trust, "keys", &trust->keys, &trust->n_keys, why);
    if (error == OK) {
        error = open_keys(trust, "logs", &trust->logs, &trust->n_logs, why);
    }
    if (error == OK) {
        error =
            open_authorities(trust, "timestamps", &trust->timestamps, &trust->n_timestamps, why);
    }
    if (error == OK) { /* Last: a trustedRoot adds to the logs and the timestamps. */
        error = open_authorities(trust, "roots", &trust->roots, &trust->n_roots, why);
    }
    if (error != OK) {
        trust_free(trust);
        return error;
    }
    *out = trust;
    return OK;
}

void trust_free(struct trust *trust)
{
    if (trust == NULL) {
        return;
    }
    for (size_t i = 0; i < trust->n_keys; i++) {
        public_key_release(&trust->keys[i].key);
    }
    for (size_t i = 0; i < trust->n_logs; i++) {
        public_key_release(&trust->logs[i].key);
    }
    for (size_t i = 0; i < trust->n_ct_logs; i++) {
        public_key_release(&trust->ct_logs[i].key);
    }
    for (size_t i = 0; i < trust->n_roots; i++) {
        authority_release(&trust->roots[i]);
    }
    for (size_t i = 0; i < trust->n_timestamps; i++) {
        authority_release(&trust->timestamps[i]);
    }
    free(trust->keys);
    free(trust->logs);
    free(trust->ct_logs);
    free(trust->roots);
    free(trust->timestamps);
    json_decref(trust->document);
    free(trust);
}

uint64_t trust_revision(const struct trust *trust)
{
    return trust->revision;
}

enum error trust_verify(const struct trust *trust, const struct signature_claim *claim,
                        uint64_t now_ms, struct signer *out, struct refusal *refusal)
{
    const struct verification_material *verification = claim->verification;
    bool has_certificate = verification != NULL && verification->n_certificates > 0;
    bool has_material = has_certificate ||
                        (verification != NULL && verification->n_timestamps > 0) ||
                        json_array_size(claim->entries) > 0;
    enum error error;

    *out = (struct signer){.kind = SIGNER_KEY};
    for (size_t i = 0; i < trust->n_keys; i++) {
        const struct trust_key *key = &trust->keys[i];

        bool has_hash = json_object_get(key->entry, "hash") != NULL;

        if (has_hash ? public_key_verifies(&key->key, claim)
                     : public_key_verifies_either(&key->key, claim)) {
            out->id = key->id;
            out->grant = key->entry;
            out->key = key->key.spki;
            out->has_unread_material = has_material;
            /* A key needs no entry and no time, but any that can be checked must be right. */
            error = log_verify(trust, claim, BYTES_NONE, now_ms, &(struct proven){}, refusal);
            if (error == OK && verification != NULL &&
                trust->verifier_revision >= EVIDENCE_LEVEL_12_VERIFIER) {
                error = timestamp_verify(trust, claim, now_ms, &(struct proven){}, refusal);
            }
            return error == OK ? signer_check_time(out, now_ms, refusal) : error;
        }
    }
    if (has_certificate && trust->n_roots > 0) {
        return certificate_verify(trust, claim, now_ms, out, refusal);
    }
    if (trust->n_keys == 0 && !has_certificate) {
        return evidence_refuse(refusal, "SIGNATURE_UNTRUSTED",
                               "it is signed with a key, but the pipeline trusts none; add the key "
                               "to keys if it may sign");
    }
    return evidence_refuse(
        refusal, "SIGNATURE_UNTRUSTED",
        "none of the %zu trusted keys verifies the signature%s; was it changed, or signed "
        "with another key?",
        trust->n_keys,
        has_certificate ? ", and the trust has no root for the certificate beside it" : "");
}
