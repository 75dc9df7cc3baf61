#include "tests/lib/evidence_fixture.h"

const char subject_manifest[] = "{\"schemaVersion\":2}";

char *base64_of(struct bytes bytes)
{
    char *text = memory_alloc(bytes.size * 2 + 8);

    EVP_EncodeBlock((unsigned char *)text, bytes.data, (int)bytes.size);
    return text;
}

char *payload_for(const char *digest)
{
    char text[400];

    snprintf(text, sizeof text,
             "{\"critical\":{\"identity\":{\"docker-reference\":\"\"},\"image\":{"
             "\"docker-manifest-digest\":\"%s\"},\"type\":\"cosign container image signature\"},"
             "\"optional\":{\"team\":\"red\"}}",
             digest);
    return memory_string(text);
}

char *statement_for(const char *hex, const char *type, const char *predicate)
{
    size_t size = strlen(predicate) + 600;
    char *text = memory_alloc(size);

    snprintf(text, size,
             "{\"_type\":\"https://in-toto.io/Statement/v1\",\"subject\":[{\"name\":\"a\","
             "\"digest\":{\"sha256\":\"%s\"}}],\"predicateType\":\"%s\",\"predicate\":%s}",
             hex, type, predicate);
    return text;
}

json_t *evidence_blob(struct evidence_fixture *fixture, const char *media_type,
                      struct bytes content)
{
    struct digest digest;
    char text[DIGEST_TEXT_MAX];

    CHECK(fixture->n_blobs < 128);
    fixture->blobs[fixture->n_blobs++] =
        bytes_of(memory_copy(content.data, content.size), content.size);
    digest_of(DIGEST_SHA256, content, &digest);
    digest_format(&digest, text);
    return json_pack("{s:s,s:s,s:I}", "mediaType", media_type, "digest", text, "size",
                     (json_int_t)content.size);
}

void evidence_setup(struct evidence_fixture *fixture)
{
    memset(fixture, 0, sizeof *fixture);
    digest_of(DIGEST_SHA256, bytes_of_string(subject_manifest), &fixture->subject);
    digest_format(&fixture->subject, fixture->subject_text);
    fixture->document = json_pack("{s:{}}", "keys");
    fixture->layers = json_array();
    json_decref(evidence_blob(fixture, "", bytes_of_string(subject_manifest)));
    evidence_facts_init(&fixture->facts);
}

void evidence_teardown(struct evidence_fixture *fixture)
{
    for (size_t i = 0; i < fixture->n_blobs; i++) {
        free((void *)(uintptr_t)fixture->blobs[i].data);
    }
    json_decref(fixture->document);
    json_decref(fixture->layers);
    evidence_facts_release(&fixture->facts);
}

json_t *fixture_trust(struct evidence_fixture *fixture, const char *id, EVP_PKEY *key)
{
    BIO *bio = BIO_new(BIO_s_mem());
    json_t *entry;
    char *pem;
    long size;

    CHECK(PEM_write_bio_PUBKEY(bio, key) == 1);
    size = BIO_get_mem_data(bio, &pem);
    entry = json_pack("{s:s%}", "pem", pem, (size_t)size);
    json_object_set_new(json_object_get(fixture->document, "keys"), id, entry);
    BIO_free(bio);
    return entry;
}

char *sign_base64(EVP_PKEY *key, const char *hash, struct bytes message)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    uint8_t signature[1024];
    size_t size = sizeof signature;

    CHECK(EVP_DigestSignInit_ex(context, NULL, hash, NULL, NULL, key, NULL) == 1);
    CHECK(EVP_DigestSign(context, signature, &size, message.data, message.size) == 1);
    EVP_MD_CTX_free(context);
    return base64_of(bytes_of(signature, size));
}

json_t *fixture_cosign(struct evidence_fixture *fixture, EVP_PKEY *key, const char *hash,
                       const char *payload)
{
    json_t *layer = evidence_blob(fixture, SIMPLE, bytes_of_string(payload));
    char *signature = sign_base64(key, hash, bytes_of_string(payload));

    json_object_set_new(layer, "annotations",
                        json_pack("{s:s}", "dev.cosignproject.cosign/signature", signature));
    json_array_append_new(fixture->layers, layer);
    free(signature);
    return layer;
}

json_t *make_envelope(const char *statement, EVP_PKEY *const *keys, size_t n)
{
    char *payload = base64_of(bytes_of_string(statement));
    json_t *signatures = json_array(), *envelope;
    struct buffer message;

    buffer_init(&message, (size_t)4 * 1024 * 1024);
    buffer_print(&message, "DSSEv1 %zu %s %zu ", strlen(IN_TOTO), IN_TOTO, strlen(statement));
    buffer_append_string(&message, statement);
    for (size_t i = 0; i < n; i++) {
        char *signature = sign_base64(keys[i], "SHA256", buffer_view(&message));

        json_array_append_new(signatures, json_pack("{s:s,s:s}", "keyid", "", "sig", signature));
        free(signature);
    }
    envelope = json_pack("{s:s,s:s,s:o}", "payloadType", IN_TOTO, "payload", payload, "signatures",
                         signatures);
    buffer_release(&message);
    free(payload);
    return envelope;
}

void fixture_layer(struct evidence_fixture *fixture, const char *media_type, json_t *content)
{
    char *text = json_dumps(content, JSON_COMPACT);

    json_array_append_new(fixture->layers,
                          evidence_blob(fixture, media_type, bytes_of_string(text)));
    free(text);
    json_decref(content);
}

enum error fixture_fetch(void *data, const struct digest *digest, size_t max, struct buffer *out,
                         struct reason *)
{
    struct evidence_fixture *fixture = data;
    struct digest actual;

    for (size_t i = 0; i < fixture->n_blobs; i++) {
        digest_of(DIGEST_SHA256, fixture->blobs[i], &actual);
        if (digest_equal(&actual, digest)) {
            if (fixture->blobs[i].size > max) {
                return ERROR_TOO_LARGE;
            }
            buffer_append(out, fixture->blobs[i]);
            return OK;
        }
    }
    return ERROR_BLOB_UNKNOWN;
}

enum error fixture_verify(struct evidence_fixture *fixture)
{
    json_t *manifest = json_pack("{s:i,s:O,s:s*}", "schemaVersion", 2, "layers", fixture->layers,
                                 "artifactType", fixture->artifact_type);
    char *text = json_dumps(manifest, JSON_COMPACT);
    struct evidence_source source = {.data = fixture,
                                     .fetch = fixture_fetch,
                                     .subject = fixture->subject,
                                     .subject_media_type = BYTES_LITERAL(MANIFEST),
                                     .subject_size = sizeof subject_manifest - 1,
                                     .manifest = bytes_of_string(text),
                                     .now_ms = NOW_MS};
    struct trust *trust = NULL;
    enum error error;

    digest_of(DIGEST_SHA256, source.manifest, &source.evidence);
    if (fixture->opened == NULL) {
        CHECK(trust_open(fixture->document, 7, &trust, &fixture->why) == OK);
    }
    error = evidence_verify(&source, fixture->opened == NULL ? trust : fixture->opened,
                            &fixture->facts, &fixture->why);
    trust_free(trust);
    free(text);
    json_decref(manifest);
    return error;
}
