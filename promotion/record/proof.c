#include "promotion/record/proof.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/apply.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/keys.h"
#include "store/catalog/members.h"
#include "store/catalog/name.h"
#include "store/catalog/record_size.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* TABLE_PROOFS: "a" id -> the request; "s" id member -> a statement. */

constexpr unsigned STATEMENT_BEFORE = 16 * 1024; /* The limit below LEVEL_7. */
constexpr size_t DIGESTS_SIZE_MAX = (size_t)CLOSURE_DIGESTS_MAX * (DIGEST_RAW_MAX + 1);
constexpr size_t ASK_SIZE_MAX = DIGESTS_SIZE_MAX + 1024;
constexpr int ASK_FIELDS = 10;

static_assert(ASK_SIZE_MAX + TABLE_KEY_MAX < RECORD_SIZE_MAX, "a record holds each request");

/* --- records ---------------------------------------------------------------------------------- */

static struct table_key ask_key(struct bytes id)
{
    return key_of_names(BYTES_LITERAL("a"), id);
}

static struct table_key statement_key(struct bytes id, uint64_t member)
{
    struct table_key key = key_of_names(BYTES_LITERAL("s"), id);

    table_key_add_uint(&key, member);
    return key;
}

static void ask_read(struct bytes id, struct bytes value, struct proof *out)
{
    struct unpacker in;
    bool is_whole;

    *out = (struct proof){.id = id};
    unpack_start(&in, value);
    unpack_array_of(&in, ASK_FIELDS);
    out->actor = unpack_string(&in, ACTOR_MAX);
    out->request = unpack_string(&in, LOG_ORIGIN_MAX);
    out->repository = unpack_string(&in, NAME_MAX_SIZE);
    out->challenge = unpack_bin(&in, PROOF_CHALLENGE_SIZE);
    unpack_digest(&in, &out->root);
    unpack_digest(&in, &out->closure);
    out->time_ms = unpack_uint(&in);
    out->bytes = unpack_uint(&in);
    out->n = unpack_uint(&in);
    out->digests = unpack_bin(&in, DIGESTS_SIZE_MAX);
    is_whole = unpack_end(&in) == OK && out->n <= CLOSURE_DIGESTS_MAX;
    CHECK(is_whole);
}

enum error proof_find(struct catalog_txn *txn, struct bytes id, struct proof *out)
{
    struct table_key key;
    struct bytes value;
    enum error error;

    if (id.size != PROMOTION_ID_SIZE) {
        return ERROR_NOT_FOUND;
    }
    key = ask_key(id);
    error = table_get(txn, TABLE_PROOFS, table_key_view(&key), &value);
    if (error == OK) {
        ask_read(id, value, out);
    }
    return error;
}

void proof_digests(const struct proof *proof, struct digest *out)
{
    struct bytes rest = proof->digests;

    for (size_t i = 0; i < proof->n; i++) {
        size_t size = rest.size > 0 && rest.data[0] == DIGEST_SHA512 ? 65 : 33;
        enum error error = digest_unpack(bytes_slice(rest, 0, size), &out[i]);

        CHECK(error == OK);
        rest = bytes_slice(rest, size, rest.size);
    }
}

bool proof_next(struct table_cursor *cursor, struct proof *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    ask_read(table_cursor_rest(cursor), cursor->value, out);
    return true;
}

struct table_cursor proof_statement_cursor(struct catalog_txn *txn, struct bytes id)
{
    struct table_key prefix = key_of_names(BYTES_LITERAL("s"), id);

    return table_cursor_under(txn, TABLE_PROOFS, table_key_view(&prefix));
}

/* A statement: [time, document, signature]. */
bool proof_statement_next(struct table_cursor *cursor, struct proof_statement *out)
{
    struct unpacker in;

    if (!table_cursor_next(cursor)) {
        return false;
    }
    out->member = key_number(cursor->key, cursor->key.size - KEY_NUMBER_SIZE);
    unpack_start(&in, cursor->value);
    unpack_array_of(&in, 3);
    out->time_ms = unpack_uint(&in);
    out->document = unpack_string(&in, PROOF_STATEMENT_MAX);
    out->signature = unpack_bin(&in, SIGNATURE_SIZE);
    record_check(&in, TABLE_PROOFS);
    return true;
}

bool proof_is_answered(struct catalog_txn *txn, struct bytes id, uint64_t member)
{
    struct table_key key = statement_key(id, member);
    struct bytes value;

    return table_get(txn, TABLE_PROOFS, table_key_view(&key), &value) == OK;
}

size_t proof_copies(struct catalog_txn *txn, const struct proof *proof, uint64_t since_ms)
{
    struct digest *digests = memory_zero_array(proof->n, sizeof *digests);
    size_t least = proof->n == 0 ? 0 : MEMBERS_MAX;

    proof_digests(proof, digests);
    for (size_t i = 0; i < proof->n; i++) {
        size_t copies = catalog_proven_copies(txn, &digests[i], since_ms);

        least = copies < least ? copies : least;
    }
    free(digests);
    return least;
}

/* --- proof.ask: [id, repository, root, challenge] --------------------------------------------- */

void command_proof_ask(struct buffer *out, const struct command_id *id, struct bytes actor,
                       struct bytes proof, struct bytes repository, const struct digest *root,
                       struct bytes challenge)
{
    command_begin(out, COMMAND_PROOF_ASK, id, actor);
    pack_array(out, 4);
    pack_string(out, proof);
    pack_string(out, repository);
    pack_digest(out, root);
    pack_bin(out, challenge);
}

/* Delete the oldest proof and its statements if there are too many. */
static void forget_oldest(struct catalog_txn *txn)
{
    char oldest[PROMOTION_ID_SIZE] = {};
    struct bytes id = bytes_of(oldest, sizeof oldest);
    struct table_key key;
    struct proof proof;
    size_t n = 0;

    PROOF_FOR_EACH (proof, txn) {
        if (n++ == 0) {
            memcpy(oldest, proof.id.data, sizeof oldest);
        }
    }
    if (n <= PROOFS_KEPT) {
        return;
    }
    while (table_first_key(proof_statement_cursor(txn, id), &key)) {
        CHECK(table_delete(txn, TABLE_PROOFS, table_key_view(&key)) == OK);
    }
    key = ask_key(id);
    CHECK(table_delete(txn, TABLE_PROOFS, table_key_view(&key)) == OK);
}

static void ask_store(const struct command_context *context, const struct proof *proof,
                      const struct closure *closure)
{
    struct table_key key = ask_key(proof->id);
    struct buffer value, digests;

    buffer_init(&digests, DIGESTS_SIZE_MAX);
    for (size_t i = 0; i < closure->n; i++) {
        uint8_t packed[DIGEST_RAW_MAX + 1];

        buffer_append(&digests, bytes_of(packed, digest_pack(&closure->entries[i].digest, packed)));
    }
    buffer_init(&value, ASK_SIZE_MAX);
    pack_array(&value, ASK_FIELDS);
    pack_string(&value, context->actor);
    pack_string(&value, context->request);
    pack_string(&value, proof->repository);
    pack_bin(&value, proof->challenge);
    pack_digest(&value, &proof->root);
    pack_digest(&value, &closure->hash);
    pack_uint(&value, context->stamp_ms);
    pack_uint(&value, closure->bytes);
    pack_uint(&value, closure->n);
    pack_bin(&value, buffer_view(&digests));
    CHECK(buffer_status(&digests) == OK && buffer_status(&value) == OK);
    table_put(context->txn, TABLE_PROOFS, table_key_view(&key), buffer_view(&value));
    buffer_release(&digests);
    buffer_release(&value);
}

void apply_proof_ask(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct closure closure;
    struct proof proof = {.n = 0}, old;
    struct reason why = {""};
    enum error error;

    unpack_array_of(body, 4);
    proof.id = unpack_string(body, PROMOTION_ID_SIZE);
    proof.repository = unpack_string(body, NAME_MAX_SIZE);
    unpack_digest(body, &proof.root);
    proof.challenge = unpack_bin(body, PROOF_CHALLENGE_SIZE);
    if (unpack_end(body) != OK || proof.id.size != PROMOTION_ID_SIZE ||
        proof.challenge.size != PROOF_CHALLENGE_SIZE || proof.root.algorithm == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "proof.ask: malformed command");
        return;
    }
    if (proof_find(context->txn, proof.id, &old) == OK) {
        (void)outcome_fail(outcome, ERROR_EXISTS, "a proof with this id was already requested");
        return;
    }
    error = closure_find(context->txn, proof.repository, &proof.root, &closure, &why);
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
        return;
    }
    ask_store(context, &proof, &closure);
    closure_release(&closure);
    forget_oldest(context->txn);
    audit_append(context, "proof.asked", BYTES_NONE, proof.id,
                 json_pack("{s:s%}", "repository", proof.repository.data, proof.repository.size));
}

/* --- proof.answer: [id, member, document, signature] ------------------------------------------ */

void command_proof_answer(struct buffer *out, const struct command_id *id, uint64_t member,
                          struct bytes proof, struct bytes document, struct bytes signature)
{
    char actor[32];

    snprintf(actor, sizeof actor, "node/%" PRIu64, member);
    command_begin(out, COMMAND_PROOF_ANSWER, id, bytes_of_string(actor));
    pack_array(out, 4);
    pack_string(out, proof);
    pack_uint(out, member);
    pack_string(out, document);
    pack_bin(out, signature);
}

static bool is_challenge(const char *text, struct bytes challenge)
{
    char expected[2 * PROOF_CHALLENGE_SIZE + 1];

    hex_format(challenge, expected);
    return text != NULL && strcmp(text, expected) == 0;
}

/* Read the bits of "verified". Returns false unless there is exactly one for each digest. */
static bool bits_read(const char *text, size_t n, uint8_t bits[PROOF_BITS_MAX])
{
    return text != NULL && hex_parse(bytes_of_string(text), bits, (n + 7) / 8);
}

/* Check that the document answers the request, for this member. */
static enum error statement_read(struct bytes document, const struct proof *proof, uint64_t member,
                                 uint8_t bits[PROOF_BITS_MAX], struct reason *why)
{
    char node[17], closure[DIGEST_TEXT_MAX];
    json_t *json = NULL;
    enum error error = json_parse(document, PROOF_STATEMENT_MAX, &json, why);

    if (error != OK) {
        return error;
    }
    snprintf(node, sizeof node, "%016" PRIx64, member);
    digest_format(&proof->closure, closure);
    if (!bytes_equal(json_member_bytes(json, "proof"), proof->id) ||
        !bytes_equal_string(json_member_bytes(json, "node"), node) ||
        !bytes_equal_string(json_member_bytes(json, "closure"), closure) ||
        !is_challenge(json_member_string(json, "challenge"), proof->challenge) ||
        !bits_read(json_member_string(json, "verified"), proof->n, bits)) {
        error = fail(why, ERROR_INVALID,
                     "the statement does not match the request: proof, node, closure, challenge "
                     "and verified must be those of this proof");
    }
    json_decref(json);
    return error;
}

static void statement_store(const struct command_context *context, struct bytes id, uint64_t member,
                            struct bytes document, struct bytes signature)
{
    struct table_key key = statement_key(id, member);
    struct buffer value;

    buffer_init(&value, 2 * PROOF_STATEMENT_MAX);
    pack_array(&value, 3);
    pack_uint(&value, context->stamp_ms);
    pack_string(&value, document);
    pack_bin(&value, signature);
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_PROOFS, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

static void copies_note(const struct command_context *context, const struct proof *proof,
                        uint64_t member, const uint8_t *bits)
{
    struct digest *digests = memory_zero_array(proof->n, sizeof *digests);

    proof_digests(proof, digests);
    for (size_t i = 0; i < proof->n; i++) {
        if ((bits[i / 8] & (0x80 >> (i % 8))) != 0) {
            catalog_note_proof(context->txn, &digests[i], member, context->stamp_ms);
        }
    }
    free(digests);
}

void apply_proof_answer(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    uint8_t bits[PROOF_BITS_MAX] = {};
    struct bytes id, document, signature;
    struct reason why = {""};
    struct proof proof;
    uint64_t member;
    enum error error = OK;

    unpack_array_of(body, 4);
    id = unpack_string(body, PROMOTION_ID_SIZE);
    member = unpack_uint(body);
    document = unpack_string(body, replays_below(context->txn, LEVEL_7) ? STATEMENT_BEFORE
                                                                        : PROOF_STATEMENT_MAX);
    signature = unpack_bin(body, SIGNATURE_SIZE);
    if (unpack_end(body) != OK || proof_find(context->txn, id, &proof) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "proof.answer does not match any requested proof");
        return;
    }
    if (!catalog_holder_is_live(context->txn, member)) {
        error = fail(&why, ERROR_DENIED, "no node has this id");
    } else if (signing_key_signer(context->txn, document, signature).size == 0) {
        /* A node that is behind may have signed with a forgotten key. It must try again, but would
         * take ERROR_DENIED to mean that it has left the cluster. */
        error = fail(&why, signing_key_rotated(context->txn) > 0 ? ERROR_CONFLICT : ERROR_DENIED,
                     "the statement is not signed with the cluster's key");
    } else if (proof_is_answered(context->txn, id, member)) {
        error = fail(&why, ERROR_EXISTS, "this node has already responded");
    } else {
        error = statement_read(document, &proof, member, bits, &why);
    }
    if (error != OK) {
        (void)outcome_fail(outcome, error, "%s", why.text);
        return;
    }
    /* Note the copies first: the bytes that proof borrows from the table move when it changes. */
    copies_note(context, &proof, member, bits);
    statement_store(context, id, member, document, signature);
}
