#include "promotion/evidence/log_proof.h"

#include "base/base64.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/key.h"
#include "promotion/evidence/trust.h"

constexpr int HINT_SIZE = 4;
constexpr int SIGNATURE_MAX = HINT_SIZE + 1024;
#define SIGNATURE_MARK "\xe2\x80\x94 " /* An em dash. */

enum { LEAF_PREFIX, NODE_PREFIX };

bool bundle_number(const json_t *object, const char *key, uint64_t *out)
{
    *out = 0;
    return json_object_get(object, key) == NULL ||
           (bytes_to_uint(json_member_bytes(object, key), out) == OK && *out <= INT64_MAX);
}

static bool read_hash(struct bytes text, uint8_t out[TREE_HASH_SIZE])
{
    struct buffer raw;
    bool is_read;

    buffer_init(&raw, 2 * TREE_HASH_SIZE);
    is_read = base64_decode(text, BASE64_STANDARD, &raw) == OK && raw.size == TREE_HASH_SIZE;
    if (is_read) {
        memcpy(out, raw.data, TREE_HASH_SIZE);
    }
    buffer_release(&raw);
    return is_read;
}

/* left and right may be in out. */
static void hash_node(uint8_t prefix, struct bytes left, struct bytes right, struct digest *out)
{
    struct hasher hasher;

    hasher_init(&hasher, DIGEST_SHA256);
    hasher_update(&hasher, bytes_of(&prefix, 1));
    hasher_update(&hasher, left);
    hasher_update(&hasher, right);
    hasher_peek(&hasher, out);
}

bool log_proof_includes(const json_t *proof, struct bytes body, struct tree_head *out)
{
    const json_t *path = json_object_get(proof, "hashes");
    uint8_t raw[TREE_HASH_SIZE];
    struct digest node;
    const struct bytes own = bytes_of(node.raw, TREE_HASH_SIZE), other = bytes_of(raw, sizeof raw);
    uint64_t index;
    size_t n = 0;

    if (!bundle_number(proof, "logIndex", &index) ||
        !bundle_number(proof, "treeSize", &out->size) || index >= out->size ||
        !read_hash(json_member_bytes(proof, "rootHash"), out->root)) {
        return false;
    }
    hash_node(LEAF_PREFIX, body, BYTES_LITERAL(""), &node);
    for (uint64_t last = out->size - 1; last > 0; last /= 2, index /= 2) {
        bool is_right = index % 2 == 1;

        if (index == last && !is_right) {
            continue; /* The last node of this level has no sibling. */
        }
        if (!read_hash(json_bytes(json_array_get(path, n++)), raw)) {
            return false;
        }
        hash_node(NODE_PREFIX, is_right ? other : own, is_right ? own : other, &node);
    }
    return n == json_array_size(path) && memcmp(node.raw, out->root, TREE_HASH_SIZE) == 0;
}

/* Move the bytes before the next separator from rest to out. False if there is no separator. */
static bool take_until(struct bytes *rest, uint8_t separator, struct bytes *out)
{
    ptrdiff_t end = bytes_find(*rest, separator);

    if (end < 0) {
        return false;
    }
    *out = bytes_slice(*rest, 0, (size_t)end);
    *rest = bytes_slice(*rest, (size_t)end + 1, rest->size - (size_t)end - 1);
    return true;
}

bool checkpoint_read(struct bytes text, struct checkpoint *out)
{
    struct bytes rest = text, origin, size, root, line;

    if (!take_until(&rest, '\n', &origin) || !take_until(&rest, '\n', &size) ||
        !take_until(&rest, '\n', &root) || origin.size == 0 ||
        bytes_to_uint(size, &out->head.size) != OK || !read_hash(root, out->head.root)) {
        return false;
    }
    /* A log may sign further lines. An empty one ends them. */
    while (take_until(&rest, '\n', &line)) {
        if (line.size == 0) {
            out->note = bytes_slice(text, 0, text.size - rest.size - 1);
            out->signatures = rest;
            return true;
        }
    }
    return false;
}

/* A line has a mark, the signer's name, and the hint and the signature in base64. The name is not
 * signed, so it is not read. */
static bool read_signature(struct bytes line, struct bytes log_id, struct buffer *out)
{
    struct bytes skipped;

    buffer_clear(out);
    return bytes_starts_with(line, BYTES_LITERAL(SIGNATURE_MARK)) &&
           take_until(&line, ' ', &skipped) && take_until(&line, ' ', &skipped) &&
           base64_decode(line, BASE64_STANDARD, out) == OK && out->size > HINT_SIZE &&
           bytes_starts_with(log_id, bytes_of(out->data, HINT_SIZE));
}

bool checkpoint_is_signed(const struct checkpoint *checkpoint, struct bytes log_id,
                          const struct public_key *key)
{
    struct signature_claim claim = {.message = checkpoint->note};
    struct bytes rest = checkpoint->signatures, line;
    struct buffer raw;
    bool is_signed = false;

    buffer_init(&raw, SIGNATURE_MAX);
    while (take_until(&rest, '\n', &line)) {
        if (read_signature(line, log_id, &raw)) {
            claim.signature = bytes_slice(buffer_view(&raw), HINT_SIZE, raw.size - HINT_SIZE);
            is_signed = public_key_verifies(key, &claim);
            break;
        }
    }
    buffer_release(&raw);
    return is_signed;
}
