#include "node/api/content/content.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/text/document.h"
#include "node/api/image_digest.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "promotion/evidence/signature.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/record/promotion.h"
#include "promotion/record/proof.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/members.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

/* --- asking ----------------------------------------------------------------------------------- */

struct proof_request {
    struct bytes repository, tag;
    struct digest digest;
};

static enum error read_request(const json_t *body, struct proof_request *out, struct reason *why)
{
    static const char *const allowed[] = {"repository", "digest", "tag", NULL};
    static const char place[] = "the proof";
    enum error error = document_check_members(body, place, allowed, NULL, why);
    struct bytes digest = BYTES_NONE;

    if (error == OK) {
        error = document_text(body, place, "digest", &digest, why);
    }
    if (error == OK) {
        error = document_text(body, place, "repository", &out->repository, why);
    }
    if (error == OK) {
        error = document_text(body, place, "tag", &out->tag, why);
    }
    if (error == OK && !repository_name_is_valid(out->repository)) {
        return fail(why, ERROR_INVALID, "repository must be a valid repository name");
    }
    if (error == OK && (digest.size > 0) == (out->tag.size > 0)) {
        return fail(why, ERROR_INVALID, "specify the image by digest or tag");
    }
    if (error == OK && digest.size > 0 && digest_parse(digest, &out->digest) != OK) {
        return fail(why, ERROR_INVALID, "digest must be \"sha256:\" and 64 hex digits");
    }
    return error;
}

/* Resolve the tag; the answer has the digest to be proven. */
static enum error find_image(struct api_call *call, struct proof_request *request)
{
    struct tag_record tag;

    if (request->tag.size == 0) {
        return image_digest_check(call->exchange, call->txn, request->repository, &request->digest,
                                  call->why);
    }
    if (!tag_is_valid(request->tag) ||
        catalog_tag(call->txn, request->repository, request->tag, &tag) != OK) {
        return fail(call->why, ERROR_MANIFEST_UNKNOWN, "the repository has no such tag");
    }
    request->digest = tag.digest;
    return OK;
}

static enum error proof_post(struct api_call *call)
{
    struct proof_request request = {.tag = BYTES_NONE};
    uint8_t challenge[PROOF_CHALLENGE_SIZE];
    char proof[PROMOTION_ID_SIZE + 1];
    enum error error = read_request(call->body, &request, call->why);

    if (error != OK) {
        return error;
    }
    request.repository = exchange_repository(call->exchange, request.repository);
    /* A proof reads the whole image on every node, so the right to pull is not enough. */
    if (!exchange_may(call->exchange, ACTION_PUSH, request.repository) &&
        !exchange_may(call->exchange, ACTION_APPROVE, request.repository)) {
        return fail(
            call->why, ERROR_DENIED,
            "a proof requires permission to push to the repository, or to approve its promotions");
    }
    error = find_image(call, &request);
    if (error != OK) {
        return error;
    }
    random_bytes(challenge, sizeof challenge);
    promotion_id_make(agreed_stamp_ms(call->worker), proof);
    command_proof_ask(call->command, call->id, call->actor, bytes_of_string(proof),
                      request.repository, &request.digest, bytes_of(challenge, sizeof challenge));
    exchange_set_header(call->exchange, "Location", "/api/v1/proofs/%s", proof);
    call->answer = json_pack("{s:s, s:o, s:o}", "id", proof, "repository",
                             json_of_text(request.repository), "digest",
                             json_of_digest(&request.digest));
    return OK;
}

/* --- showing ---------------------------------------------------------------------------------- */

static json_t *proof_json(struct catalog_txn *txn, const struct proof *proof)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:I, s:I}", "id", json_of_text(proof->id),
                     "repository", json_of_text(proof->repository), "digest",
                     json_of_digest(&proof->root), "closure", json_of_digest(&proof->closure),
                     "actor", json_of_text(proof->actor), "time", stamp_json(txn, proof->time_ms),
                     "blobs", (json_int_t)proof->n, "bytes", (json_int_t)proof->bytes);
}

static enum error proofs_list(struct api_call *call)
{
    json_t *list = json_array();
    struct proof proof;

    PROOF_FOR_EACH (proof, call->txn) {
        if (exchange_may(call->exchange, ACTION_PULL, proof.repository)) {
            json_array_insert_new(list, 0, proof_json(call->txn, &proof));
        }
    }
    call->answer = json_pack("{s:o}", "proofs", list);
    return OK;
}

static json_t *statement_json(struct catalog_txn *txn, const struct proof_statement *statement)
{
    char key[2 * SIGNATURE_KEY_SIZE + 1], signature[2 * SIGNATURE_SIZE + 1];
    json_t *document = NULL, *object;

    hex_format(signing_key_signer(txn, statement->document, statement->signature), key);
    hex_format(bytes_slice(statement->signature, 0, SIGNATURE_SIZE), signature);
    if (json_parse(statement->document, PROOF_STATEMENT_MAX, &document, NULL) != OK) {
        document = json_object(); /* Never happens: apply has parsed it. */
    }
    object = json_pack(
        "{s:o, s:O, s:O, s:O, s:O, s:O, s:o, s:s, s:s, s:o}", "node",
        json_sprintf("%016" PRIx64, statement->member), "name", json_object_get(document, "name"),
        "blobs", json_object_get(document, "blobs"), "bytes", json_object_get(document, "bytes"),
        "root", json_object_get(document, "root"), "damaged", json_object_get(document, "damaged"),
        "time", stamp_json(txn, statement->time_ms), "key", key, "signature", signature, "document",
        json_of_text(statement->document));
    json_decref(document);
    return object;
}

/* How many of its blobs may leave the disks, so that too few nodes can prove them. */
static size_t count_cold(struct catalog_txn *txn, const struct proof *proof)
{
    struct digest *digests = memory_zero_array(proof->n, sizeof *digests);
    struct blob_record blob;
    size_t n = 0;

    proof_digests(proof, digests);
    for (size_t i = 0; i < proof->n; i++) {
        n += catalog_blob(txn, &digests[i], &blob) == OK && blob_is_cold(&blob);
    }
    free(digests);
    return n;
}

static json_t *proof_whole(struct catalog_txn *txn, const struct proof *proof)
{
    json_t *object = proof_json(txn, proof), *statements = json_array(), *waiting = json_array();
    struct proof_statement statement;
    struct member_record member;
    char key_text[2 * SIGNATURE_KEY_SIZE + 1] = "";
    size_t n_cold = count_cold(txn, proof);
    struct signing_key key;
    const char *signer;

    if (signing_key_find(txn, &key) == OK) {
        hex_format(key.public_key, key_text);
    }
    PROOF_STATEMENT_FOR_EACH (statement, txn, proof->id) {
        json_array_append_new(statements, statement_json(txn, &statement));
    }
    /* Copies in the standby site do not count, so nobody has to wait for its statements. */
    MEMBER_FOR_EACH (member, txn) {
        if (!member.labels.is_standby && !proof_is_answered(txn, proof->id, member.id)) {
            json_array_append_new(waiting, json_of_text(member.name));
        }
    }
    /* A client that verifies all statements with this key needs the one that signed them. */
    signer = json_member_string(json_array_get(statements, 0), "key");
    json_object_set_new(object, "key", json_string(signer != NULL ? signer : key_text));
    json_object_set_new(object, "statements", statements);
    json_object_set_new(object, "waiting", waiting);
    json_object_set_new(object, "copies",
                        json_integer((json_int_t)proof_copies(txn, proof, proof->time_ms)));
    if (n_cold > 0) {
        json_object_set_new(object, "cold_blobs", json_integer((json_int_t)n_cold));
    }
    return object;
}

static enum error proof_get(struct api_call *call)
{
    struct proof proof;

    if (proof_find(call->txn, call->name, &proof) != OK ||
        !exchange_may(call->exchange, ACTION_PULL, proof.repository)) {
        return fail(call->why, ERROR_NOT_FOUND, "there is no such proof; the newest %u are kept",
                    PROOFS_KEPT);
    }
    call->answer = proof_whole(call->txn, &proof);
    return OK;
}

const struct route routes_proofs[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/proofs", ACCESS_LOGIN, .body = API_BODY_JSON,
              .reads_first = true, .change = proof_post, .status = 202),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/proofs", ACCESS_LOGIN, .view = proofs_list,
              .is_long = true),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/proofs/{id}", ACCESS_LOGIN, .view = proof_get),
    {},
};
