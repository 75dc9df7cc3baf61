/* Bundles of an instance of Sigstore with a CA, a CT log, a transparency log and a timestamp
 * authority. Each row differs in one way from a bundle that counts. */

#include "base/base64.h"
#include "base/json.h"
#include "promotion/evidence/refusal.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/x509_fixture.h"

#include <openssl/ct.h>

#define LOG_ID "the log"
constexpr long NOW_S = NOW_MS / 1000;
#define OLDEST "application/vnd.dev.sigstore.bundle+json;version=0.1"

enum part { RIGHT, ABSENT, UNKNOWN, FORGED, OF_ANOTHER, LATE, EARLY };

struct row {
    const char *name, *code; /* code: NULL if the bundle counts. */
    enum part sct, entry, proof, checkpoint, stamp;
    enum { SAME, CONTENT, SIGNATURE, CERTIFICATE, KIND } other; /* What the entry's body changes. */
    bool is_envelope;                                           /* The entry has the kind "dsse". */
    bool has_promise;                                           /* As in Rekor 1. */
    int n_right_entries; /* The number of right entries that come first. */
    bool has_wrong_hint, is_oldest, is_key;
    const char *list, *member, *value; /* Change the list's entry; without a member, the list. */
};

struct scene {
    struct evidence_fixture fixture;
    struct x509_pair ca, other_ca, tsa, other_tsa, signer;
    EVP_PKEY *log, *ct_log, *stranger;
    struct buffer signature;
};

static json_t *encoded(struct bytes bytes)
{
    char *text = base64_of(bytes);
    json_t *value = json_string(text);

    free(text);
    return value;
}

static void sign_into(EVP_PKEY *key, struct bytes message, struct buffer *out)
{
    char *text = sign_base64(key, "SHA256", message);

    assert_int_equal(base64_decode(bytes_of_string(text), BASE64_STANDARD, out), OK);
    free(text);
}

static void append_key_hash(EVP_PKEY *key, struct buffer *out)
{
    uint8_t *der = NULL;
    int size = i2d_PUBKEY(key, &der);
    struct digest hash;

    digest_of(DIGEST_SHA256, bytes_of(der, (size_t)size), &hash);
    buffer_append(out, bytes_of(hash.raw, hash.size));
    OPENSSL_free(der);
}

static void embed_sct(struct scene *scene, enum part part)
{
    X509 *leaf = scene->signer.certificate;
    STACK_OF(SCT) *list = sk_SCT_new_null();
    SCT *sct = SCT_new();
    uint8_t *content = NULL;
    int size = i2d_re_X509_tbs(leaf, &content);
    struct buffer text, id, signature;

    buffer_init(&text, 4096);
    buffer_init(&id, 32);
    buffer_init(&signature, 128);
    /* The time is 0x1a3185c5000, which is NOW_MS. */
    buffer_append(&text, BYTES_LITERAL("\0\0\0\0\x01\xa3\x18\x5c\x50\0\0\1"));
    append_key_hash(part == OF_ANOTHER ? scene->other_ca.key : scene->ca.key, &text);
    buffer_append(&text, bytes_of((uint8_t[]){0, (uint8_t)(size >> 8), (uint8_t)size}, 3));
    buffer_append(&text, bytes_of(content, (size_t)size));
    buffer_append(&text, BYTES_LITERAL("\0\1x"));
    sign_into(part == FORGED ? scene->stranger : scene->ct_log, buffer_view(&text), &signature);
    append_key_hash(part == UNKNOWN ? scene->stranger : scene->ct_log, &id);
    SCT_set_timestamp(sct, NOW_MS);
    CHECK(SCT_set_version(sct, SCT_VERSION_V1) && SCT_set1_log_id(sct, id.data, id.size) &&
          SCT_set1_extensions(sct, (const uint8_t *)"x", 1) &&
          SCT_set_signature_nid(sct, NID_ecdsa_with_SHA256) &&
          SCT_set1_signature(sct, signature.data, signature.size) && sk_SCT_push(list, sct));
    CHECK(X509_add1_ext_i2d(leaf, NID_ct_precert_scts, list, 0, 0) == 1);
    SCT_LIST_free(list);
    OPENSSL_free(content);
    buffer_release(&text);
    buffer_release(&id);
    buffer_release(&signature);
}

static json_t *raw_bytes(const struct x509_pair *pair)
{
    char *text = x509_base64(pair);
    json_t *value = json_pack("{s:s}", "rawBytes", text);

    free(text);
    return value;
}

static json_t *listed_log(EVP_PKEY *key)
{
    uint8_t *der = NULL;
    int size = i2d_PUBKEY(key, &der);
    json_t *log = json_pack("{s:s, s:{s:o}, s:{s:o}}", "baseUrl", "https://a.log.acme.example/1",
                            "publicKey", "rawBytes", encoded(bytes_of(der, (size_t)size)), "logId",
                            "keyId", encoded(BYTES_LITERAL(LOG_ID)));

    OPENSSL_free(der);
    return log;
}

static json_t *listed_chain(const char *uri, const struct x509_pair *first,
                            const struct x509_pair *second)
{
    return json_pack("{s:s, s:{s:[o,o*]}}", "uri", uri, "certChain", "certificates",
                     raw_bytes(first), second == NULL ? NULL : raw_bytes(second));
}

/* Another log at the address of the list's first. */
static json_t *other_log(const struct scene *scene, const json_t *root, const char *list)
{
    json_t *log = listed_log(scene->other_ca.key);

    json_object_del(log, "logId");
    json_object_set(log, "baseUrl",
                    json_object_get(json_array_get(json_object_get(root, list), 0), "baseUrl"));
    return log;
}

static void make_trust(struct scene *scene, const struct row *row)
{
    json_t *root = json_pack("{s:s, s:[o,o], s:[o], s:[o], s:[o]}", "mediaType",
                             "application/vnd.dev.sigstore.trustedroot.v0.2+json",
                             "certificateAuthorities",
                             listed_chain("https://ca.acme.example", &scene->ca, NULL),
                             listed_chain("old.acme.example:443", &scene->other_ca, NULL),
                             "timestampAuthorities", listed_chain("", &scene->tsa, &scene->ca),
                             "tlogs", listed_log(scene->log), "ctlogs", listed_log(scene->ct_log));
    json_t *entry = row->list == NULL ? NULL : json_array_get(json_object_get(root, row->list), 0);

    if (row->member != NULL) {
        json_t *key = json_object_get(entry, "publicKey");

        json_object_set_new(key != NULL && row->value[0] == '{' ? key : entry, row->member,
                            json_loads(row->value, JSON_DECODE_ANY, NULL));
    } else if (row->list != NULL) {
        json_object_del(root, row->list);
    }
    /* Each kind of log is the second in its list. */
    json_array_insert_new(json_object_get(root, "ctlogs"), 0, other_log(scene, root, "ctlogs"));
    json_array_insert_new(json_object_get(root, "tlogs"), 0, other_log(scene, root, "tlogs"));
    json_object_set_new(scene->fixture.document, "roots",
                        json_pack("{s:{s:o}}", "acme", "trustedRoot", root));
    json_object_set_new(scene->fixture.document, "identities",
                        json_pack("{s:{s:s, s:s}}", "ci", "root", "acme", "subject", "ci@acme"));
    if (row->is_key) {
        fixture_trust(&scene->fixture, "key", scene->signer.key);
    } else {
        json_object_del(scene->fixture.document, "keys");
    }
}

static json_t *hash_output(const char *content)
{
    struct digest hash;

    digest_of(DIGEST_SHA512, bytes_of_string(content), &hash);
    return json_pack("{s:s, s:o}", "algorithm", "SHA2_512", "digest",
                     encoded(bytes_of(hash.raw, hash.size)));
}

/* The body of an entry of Rekor 2; the caller's. */
static char *make_body(const struct scene *scene, const struct row *row)
{
    json_t *hash = hash_output(row->other == CONTENT ? "other" : subject_manifest);
    json_t *signature = json_pack(
        "{s:o, s:{s:o}}", "content",
        encoded(row->other == SIGNATURE ? BYTES_LITERAL("x") : buffer_view(&scene->signature)),
        "verifier", "x509Certificate",
        raw_bytes(row->other == CERTIFICATE ? &scene->ca : &scene->signer));
    json_t *body = row->is_envelope
                       ? json_pack("{s:s, s:{s:{s:o, s:[{},o]}}}", "kind", "dsse", "spec",
                                   "dsseV002", "payloadHash", hash, "signatures", signature)
                       : json_pack("{s:s, s:{s:{s:o, s:o}}}", "kind", "hashedrekord", "spec",
                                   "hashedRekordV002", "data", hash, "signature", signature);
    char *text;

    json_object_set_new(body, "apiVersion", json_string(row->other == KIND ? "0.0.3" : "0.0.2"));
    text = json_dumps(body, JSON_COMPACT);
    json_decref(body);
    return text;
}

static json_t *make_proof(const struct scene *scene, const struct row *row, struct bytes body)
{
    json_t *proof = log_fixture_proof(row->proof == OF_ANOTHER ? BYTES_LITERAL("x") : body, 4, 7);
    json_t *tree = row->checkpoint == OF_ANOTHER ? log_fixture_proof(body, 3, 7) : json_copy(proof);

    if (row->checkpoint == LATE) {
        json_object_set_new(tree, "treeSize", json_string("8"));
    }
    if (row->checkpoint != ABSENT) {
        log_fixture_checkpoint(tree, row->checkpoint == FORGED ? scene->stranger : scene->log,
                               BYTES_LITERAL(LOG_ID));
        json_object_set(proof, "checkpoint", json_object_get(tree, "checkpoint"));
    }
    if (row->checkpoint == UNKNOWN) {
        json_object_set_new(proof, "checkpoint", json_pack("{s:s}", "envelope", "text"));
    }
    json_decref(tree);
    return proof;
}

static void add_promise(const struct scene *scene, const struct row *row, json_t *entry)
{
    long time_s = NOW_S + (row->entry == LATE ? 301 : 0) - (row->entry == EARLY ? 301 : 0);
    struct buffer text, signature;

    buffer_init(&text, 8192);
    buffer_init(&signature, 128);
    buffer_print(&text, "{\"body\":\"%s\",\"integratedTime\":%ld,\"logID\":\"%s\",\"logIndex\":0}",
                 json_member_string(entry, "canonicalizedBody"), time_s, "746865206c6f67");
    sign_into(row->entry == FORGED ? scene->stranger : scene->log, buffer_view(&text), &signature);
    json_object_set_new(entry, "integratedTime", json_sprintf("%ld", time_s));
    json_object_set_new(
        entry, "inclusionPromise",
        json_pack("{s:o}", "signedEntryTimestamp", encoded(buffer_view(&signature))));
    buffer_release(&text);
    buffer_release(&signature);
}

static json_t *make_entry(const struct scene *scene, const struct row *row)
{
    char *body = make_body(scene, row);
    json_t *entry = json_pack("{s:o, s:{s:o}}", "canonicalizedBody", encoded(bytes_of_string(body)),
                              "logId", "keyId",
                              encoded(bytes_of_string(row->entry == UNKNOWN ? "other" : LOG_ID)));

    if (row->proof != ABSENT) {
        json_object_set_new(entry, "inclusionProof", make_proof(scene, row, bytes_of_string(body)));
    }
    if (row->has_promise) {
        add_promise(scene, row, entry);
    }
    free(body);
    return entry;
}

static json_t *make_stamps(const struct scene *scene, enum part part)
{
    struct x509_pair by = part == UNKNOWN ? scene->other_tsa : scene->tsa;
    struct buffer raw;
    json_t *stamps;
    char *text;

    if (part == ABSENT) {
        return json_array();
    }
    text = x509_stamp(&by, EVP_sha256(),
                      part == OF_ANOTHER ? BYTES_LITERAL("x") : buffer_view(&scene->signature),
                      (part == LATE) - (part == EARLY), false);
    buffer_init(&raw, 8192);
    assert_int_equal(base64_decode(bytes_of_string(text), BASE64_STANDARD, &raw), OK);
    raw.data[raw.size - 1] ^= part == FORGED;
    stamps = json_pack("[{s:o}]", "signedTimestamp", encoded(buffer_view(&raw)));
    buffer_release(&raw);
    free(text);
    return stamps;
}

/* The certificate is valid for five minutes before and after now. */
static void sign(struct scene *scene, const struct row *row)
{
    json_t *entries = json_array();

    scene->signer = x509_make(&(struct x509_spec){.san = "critical,email:ci@acme"}, &scene->ca);
    ASN1_TIME_set(X509_getm_notBefore(scene->signer.certificate), NOW_S - 300);
    ASN1_TIME_set(X509_getm_notAfter(scene->signer.certificate), NOW_S + 300);
    if (row->sct != ABSENT) {
        embed_sct(scene, row->sct);
    }
    CHECK(X509_sign(scene->signer.certificate, scene->ca.key, EVP_sha256()) > 0);
    sign_into(scene->signer.key, bytes_of_string(subject_manifest), &scene->signature);
    for (int i = 0; i < row->n_right_entries; i++) {
        json_array_append_new(entries, make_entry(scene, &(struct row){.has_promise = true}));
    }
    if (row->entry != ABSENT) {
        json_array_append_new(entries, make_entry(scene, row));
    }
    fixture_layer(&scene->fixture, BUNDLE,
                  json_pack("{s:s, s:{s:o, s:o, s:{s:o}}, s:{s:o, s:o}}", "mediaType",
                            row->is_oldest ? OLDEST : BUNDLE, "verificationMaterial", "certificate",
                            raw_bytes(&scene->signer), "tlogEntries", entries,
                            "timestampVerificationData", "rfc3161Timestamps",
                            make_stamps(scene, row->stamp), "messageSignature", "signature",
                            encoded(buffer_view(&scene->signature)), "messageDigest",
                            hash_output(row->has_wrong_hint ? "other" : subject_manifest)));
}

#define BAD_ENTRY "LOG_ENTRY_INVALID"
#define ENDED "validFor", "{\"start\":\"2001-01-01T00:00:00Z\",\"end\":\"2002-01-01T00:00:00Z\"}"
#define OPEN  "validFor", "{\"start\":\"2001-01-01T00:00:00Z\"}"

static const struct row rows[] = {
    {"Rekor 2"},
    {"Rekor 2, an envelope", .is_envelope = true},
    {"Rekor 1", .has_promise = true, .stamp = ABSENT},
    {"16 entries", .n_right_entries = 15},
    {"17 entries", "PAYLOAD_INVALID", .n_right_entries = 16},
    {"a wrong hint", "SUBJECT_MISMATCH", .has_wrong_hint = true},

    {"other content", BAD_ENTRY, .other = CONTENT},
    {"other signature", BAD_ENTRY, .other = SIGNATURE},
    {"other certificate", BAD_ENTRY, .other = CERTIFICATE},
    {"other kind", BAD_ENTRY, .other = KIND},
    {"envelope of other content", BAD_ENTRY, .other = CONTENT, .is_envelope = true},
    {"envelope of other signature", BAD_ENTRY, .other = SIGNATURE, .is_envelope = true},
    {"a wrong entry after a right one", BAD_ENTRY, .other = CONTENT, .n_right_entries = 1},
    {"an unknown entry after a right one", .entry = UNKNOWN, .n_right_entries = 1},
    {"forged promise", BAD_ENTRY, .entry = FORGED, .has_promise = true},
    {"promise from the future", BAD_ENTRY, .entry = LATE, .has_promise = true, .stamp = ABSENT},
    {"wrong proof", BAD_ENTRY, .proof = OF_ANOTHER},
    {"wrong proof beside a promise", BAD_ENTRY, .proof = OF_ANOTHER, .has_promise = true,
     .is_oldest = true},
    {"unreadable checkpoint", BAD_ENTRY, .checkpoint = UNKNOWN, .has_promise = true},
    {"forged checkpoint", BAD_ENTRY, .checkpoint = FORGED},
    {"checkpoint of another root", BAD_ENTRY, .checkpoint = OF_ANOTHER},
    {"checkpoint of another size", BAD_ENTRY, .checkpoint = LATE},
    {"no checkpoint or promise", BAD_ENTRY, .checkpoint = ABSENT, .is_oldest = true},
    {"only a promise", BAD_ENTRY, .proof = ABSENT, .has_promise = true},
    {"only a promise in version 0.1", .proof = ABSENT, .has_promise = true, .is_oldest = true},
    {"only a promise of a log without an address", .proof = ABSENT, .has_promise = true,
     .list = "tlogs", "baseUrl", "\"\""},
    {"a log without an id", .list = "tlogs", "logId", "null"},

    {"no entry", "LOG_ENTRY_MISSING", .entry = ABSENT},
    {"no entry and no log", .entry = ABSENT, .list = "tlogs"},
    {"unknown log", "LOG_UNTRUSTED", .entry = UNKNOWN},
    {"unknown log and no time", "LOG_UNTRUSTED", .entry = UNKNOWN, .stamp = ABSENT,
     .list = "tlogs"},
    {"unknown log and a time", .entry = UNKNOWN, .list = "tlogs"},
    {"retired log", "LOG_UNTRUSTED", .list = "tlogs", ENDED},
    {"log without a start", "LOG_UNTRUSTED", .list = "tlogs", "validFor", "{}"},
    {"current log", .list = "tlogs", OPEN},
    {"a key and an unknown log", .is_key = true, .entry = UNKNOWN, .sct = ABSENT},
    {"a key and a right entry", .is_key = true},
    {"a key and a wrong entry", BAD_ENTRY, .is_key = true, .other = SIGNATURE},
    {"a key and a timestamp of another", "TIMESTAMP_INVALID", .is_key = true, .stamp = OF_ANOTHER},
    {"a key and an unknown authority", .is_key = true, .stamp = UNKNOWN},

    {"no SCT", "SCT_MISSING", .sct = ABSENT},
    {"no SCT and no CT log", .sct = ABSENT, .list = "ctlogs"},
    {"unknown CT log", "SCT_UNTRUSTED", .sct = UNKNOWN},
    {"retired CT log", "SCT_UNTRUSTED", .list = "ctlogs", ENDED},
    {"unreadable CT log", "SCT_UNTRUSTED", .list = "ctlogs", "publicKey", "1"},
    {"current CT log", .list = "ctlogs", OPEN},
    {"forged SCT", "SCT_INVALID", .sct = FORGED},
    {"SCT for another CA", "SCT_INVALID", .sct = OF_ANOTHER},
    {"a CT log in no CA's domain", "SCT_MISSING", .sct = ABSENT, .list = "ctlogs", "baseUrl",
     "\"https://ct.other.example\""},
    {"a CA of an instance without logs", .sct = ABSENT, .entry = ABSENT,
     .list = "certificateAuthorities", "uri", "\"ca.other.example\""},
    {"retired CA", "AUTHORITY_NOT_VALID", .list = "certificateAuthorities", ENDED},

    {"no time", "TIMESTAMP_MISSING", .stamp = ABSENT},
    {"unknown authority", "TIMESTAMP_UNTRUSTED", .stamp = UNKNOWN},
    {"unknown authority beside a promise", .stamp = UNKNOWN, .has_promise = true},
    {"forged timestamp", "TIMESTAMP_INVALID", .stamp = FORGED, .has_promise = true},
    {"timestamp of another", "TIMESTAMP_INVALID", .stamp = OF_ANOTHER, .has_promise = true},
    {"timestamp from the future", "TIMESTAMP_INVALID", .stamp = LATE, .has_promise = true},
    {"early timestamp", "CERTIFICATE_NOT_YET_VALID", .stamp = EARLY, .has_promise = true},
    {"early promise", "CERTIFICATE_NOT_YET_VALID", .entry = EARLY, .has_promise = true},
};

static void check_row(struct scene *scene, const struct row *row)
{
    const struct evidence_facts *facts = &scene->fixture.facts;
    struct refusal refusal = {.code = ""};
    bool has_start = row->value == NULL || strcmp(row->value, "{}") != 0;

    evidence_setup(&scene->fixture);
    buffer_init(&scene->signature, 128);
    sign(scene, row);
    make_trust(scene, row);
    assert_int_equal(trust_check_pems(scene->fixture.document, NULL) == OK, has_start);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    if (facts->n_refused > 0) {
        refusal = facts->refused[0].refusal;
    }
    if (strcmp(refusal.code, row->code == NULL ? "" : row->code) != 0) {
        fail_msg("%s: %s: %s", row->name, refusal.code, refusal.why.text);
    }
    assert_int_equal(facts->n_facts, row->code == NULL);
    if (strstr(refusal.code, "UNTRUSTED") != NULL) {
        assert_non_null(strstr(refusal.why.text, REFUSAL_STALE_ROOT " of acme"));
    }
    x509_release(&scene->signer);
    buffer_release(&scene->signature);
    evidence_teardown(&scene->fixture);
}

static void test_sigstore__everything_that_the_instance_has_must_verify(void **)
{
    const struct x509_spec tsa = {.name = "tsa", .extended = "critical,timeStamping"};
    struct scene scene = {
        .ca = x509_make(&(struct x509_spec){.name = "ca", .is_ca = true}, NULL),
        .other_ca = x509_make(&(struct x509_spec){.name = "other", .is_ca = true}, NULL),
        .log = EVP_EC_gen("P-256"),
        .ct_log = EVP_EC_gen("P-256"),
        .stranger = EVP_EC_gen("P-256")};

    scene.tsa = x509_make(&tsa, &scene.ca);
    scene.other_tsa = x509_make(&tsa, &scene.other_ca);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(&scene, &rows[i]);
    }
    x509_release(&scene.ca);
    x509_release(&scene.other_ca);
    x509_release(&scene.tsa);
    x509_release(&scene.other_tsa);
    EVP_PKEY_free(scene.log);
    EVP_PKEY_free(scene.ct_log);
    EVP_PKEY_free(scene.stranger);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sigstore__everything_that_the_instance_has_must_verify),
    };

    return cmocka_run_group_tests_name("promotion/sigstore", tests, NULL, NULL);
}
