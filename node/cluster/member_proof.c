#include "node/cluster/member_proof.h"

#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/password.h"

#define PROOF_SIZE 32
#define TEXT_MAX   2048

/* Each part ends with a NUL, so no text has two readings. */
static bool add_part(struct buffer *text, const json_t *part)
{
    if (!json_is_string(part) || strlen(json_string_value(part)) != json_string_length(part)) {
        return false;
    }
    buffer_append(text, bytes_of(json_string_value(part), json_string_length(part) + 1));
    return true;
}

static bool proof_of(const json_t *answer, struct bytes key_sha256, struct bytes nonce,
                     uint8_t out[PROOF_SIZE])
{
    const json_t *members = json_object_get(answer, "members");
    struct buffer text;
    bool is_good;

    buffer_init(&text, TEXT_MAX);
    buffer_append_string(&text, "caisson-member-proof-1");
    buffer_append_byte(&text, '\0');
    buffer_append(&text, nonce);
    buffer_append_byte(&text, '\0');
    is_good = json_is_array(members) && add_part(&text, json_object_get(answer, "address"));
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

bool member_proof_add(json_t *answer, struct bytes key_sha256, struct bytes nonce)
{
    uint8_t proof[PROOF_SIZE];
    char text[2 * PROOF_SIZE + 1];

    if (!proof_of(answer, key_sha256, nonce, proof)) {
        return false;
    }
    hex_format(bytes_of(proof, sizeof proof), text);
    return json_object_set_new(answer, "proof", json_string(text)) == 0;
}

bool member_proof_is_right(const json_t *answer, struct bytes key_sha256, struct bytes nonce)
{
    uint8_t given[PROOF_SIZE], wanted[PROOF_SIZE];

    return hex_parse(json_member_bytes(answer, "proof"), given, sizeof given) &&
           proof_of(answer, key_sha256, nonce, wanted) && password_hash_equal(given, wanted);
}
