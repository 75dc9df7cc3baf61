#ifndef TESTS_LIB_EVIDENCE_FIXTURE_H
#define TESTS_LIB_EVIDENCE_FIXTURE_H

/* Evidence created at run time: keys, signatures, envelopes and manifests. */
#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/trust_verify.h"
#include "tests/lib/test.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdio.h>
#include <stdlib.h>

#define SIMPLE   "application/vnd.dev.cosign.simplesigning.v1+json"
#define DSSE     "application/vnd.dsse.envelope.v1+json"
#define BUNDLE   "application/vnd.dev.sigstore.bundle.v0.3+json"
#define IN_TOTO  "application/vnd.in-toto+json"
#define JOSE     "application/jose+json"
#define MANIFEST "application/vnd.oci.image.manifest.v1+json"
constexpr uint64_t NOW_MS = 1800000000000;

struct evidence_fixture {
    struct digest subject;
    char subject_text[DIGEST_TEXT_MAX];
    struct bytes blobs[128]; /* Owned. */
    size_t n_blobs;
    json_t *document, *layers;
    const char *artifact_type; /* The manifest's artifact type; NULL: none. */
    struct trust *opened;      /* Borrowed, replaces the document; may be NULL. */
    struct evidence_facts facts;
    struct reason why;
};

extern const char subject_manifest[];

/* The caller frees the text. */
char *base64_of(struct bytes bytes);

/* cosign's signed payload for a digest, and a statement about one; the caller owns both. */
char *payload_for(const char *digest);

/* An in-toto statement about the digest `hex`. predicate: JSON. The caller frees the text. */
char *statement_for(const char *hex, const char *type, const char *predicate);

/* Store a blob, and return its descriptor for a layer. */
json_t *evidence_blob(struct evidence_fixture *fixture, const char *media_type,
                      struct bytes content);

/* A subject, a trust document without keys, and no evidence yet. */
void evidence_setup(struct evidence_fixture *fixture);
void evidence_teardown(struct evidence_fixture *fixture);

/* Add a key under this id to the trust. Returns its entry, for more settings (borrowed). */
json_t *fixture_trust(struct evidence_fixture *fixture, const char *id, EVP_PKEY *key);

/* hash: OpenSSL's name for it, or NULL for the key's own. The caller frees the text. */
char *sign_base64(EVP_PKEY *key, const char *hash, struct bytes message);

/* Add a layer with simple signing. Returns it, so that the caller can corrupt it (borrowed). */
json_t *fixture_cosign(struct evidence_fixture *fixture, EVP_PKEY *key, const char *hash,
                       const char *payload);

/* An envelope with a statement, signed by n keys. */
json_t *make_envelope(const char *statement, EVP_PKEY *const *keys, size_t n);

/* Add a layer with this JSON; takes ownership of it. */
void fixture_layer(struct evidence_fixture *fixture, const char *media_type, json_t *content);

/* The verifier's callback: reads the blobs of the fixture in `data`. */
enum error fixture_fetch(void *data, const struct digest *digest, size_t max, struct buffer *out,
                         struct reason *why);

/* Verify all layers as one manifest, with the present trust. */
enum error fixture_verify(struct evidence_fixture *fixture);

#endif
