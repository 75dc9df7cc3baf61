#include "node/cluster/member_proof.h"

#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/password.h"

constexpr int PROOF_SIZE = 32;
constexpr int TEXT_MAX = 2048;

/* Each part ends with a NUL, so no text has two readings. */
static bool add_part(struct buffer *text, const json_t *part)
{
    if (!json_is_string(part) || strlen(json_string_value(part)) != json_string_length(part)) {
        return false;
    }
    buffer_append(text, bytes_of(json_string_value(part), json_string_length(part) + 1));
    return true;
}

/* cluster NULL: the proof that does not cover the cluster's id. */
static bool proof_of(const json_t *answer, const json_t *cluster, struct bytes key_sha256,
                     struct bytes nonce, uint8_t out[PROOF_SIZE])
{
    const json_t *members = json_object_get(answer, "members");
    struct buffer text;
    bool is_good;

    buffer_init(&text, TEXT_MAX);
    buffer_append_string(&text,
                         cluster != NULL ? "caisson-member-proof-2" : "caisson-member-proof-1");
    buffer_append_byte(&text, '\0');
    buffer_append(&text, nonce);
    buffer_append_byte(&text, '\0');
    is_good = json_is_array(members) && (cluster == NULL || add_part(&text, cluster)) &&
              add_part(&text, json_object_get(answer, "address"));
    for (size_t i = 0; is_good && i < json_array_size(members); i++) {
        is_good = add_part(&text, json_array_get(members, i));
    }
    is_good = is_good && buffer_status(&text) == OK;
    if (is_good) {
        password_mac(key_sha256, buffer_view(&text), out);
    }
    buffer_release(&text);
    return is_good;
}

static bool add(json_t *answer, const char *field, const json_t *cluster, struct bytes key_sha256,
                struct bytes nonce)
{
    uint8_t proof[PROOF_SIZE];
    char text[2 * PROOF_SIZE + 1];

    if (!proof_of(answer, cluster, key_sha256, nonce, proof)) {
        return false;
    }
    hex_format(bytes_of(proof, sizeof proof), text);
    return json_object_set_new(answer, field, json_string(text)) == 0;
}

bool member_proof_add(json_t *answer, struct bytes key_sha256, struct bytes nonce)
{
    const json_t *cluster = json_object_get(answer, "cluster");

    return cluster != NULL && add(answer, "proof", NULL, key_sha256, nonce) &&
           add(answer, "cluster_proof", cluster, key_sha256, nonce);
}

bool member_proof_is_right(const json_t *answer, struct bytes key_sha256, struct bytes nonce)
{
    const json_t *cluster = json_object_get(answer, "cluster");
    uint8_t given[PROOF_SIZE], wanted[PROOF_SIZE];

    return cluster != NULL &&
           hex_parse(json_member_bytes(answer, "cluster_proof"), given, sizeof given) &&
           proof_of(answer, cluster, key_sha256, nonce, wanted) &&
           password_hash_equal(given, wanted);
}
