#include "node/access/robot_key.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/random.h"
#include "base/sha256.h"

#include <stdio.h>
#include <string.h>

#define START "cai_"
constexpr size_t START_SIZE = sizeof START - 1;
constexpr size_t BODY_SIZE = START_SIZE + 64; /* Everything except the check digits. */

static void check_digits(struct bytes body, char digits[9])
{
    uint8_t hash[SHA256_SIZE];

    sha256_of(&body, 1, hash);
    snprintf(digits, 9, "%02x%02x%02x%02x", hash[0], hash[1], hash[2], hash[3]);
}

void robot_key_make(char text[ROBOT_KEY_TEXT + 1])
{
    memcpy(text, START, START_SIZE);
    random_hex(text + START_SIZE, 32);
    check_digits(bytes_of(text, BODY_SIZE), text + BODY_SIZE);
    CHECK(strlen(text) == ROBOT_KEY_TEXT);
}

bool robot_key_is_one(struct bytes text)
{
    char digits[9];

    if (text.size != ROBOT_KEY_TEXT || !bytes_starts_with(text, BYTES_LITERAL(START))) {
        return false;
    }
    check_digits(bytes_slice(text, 0, BODY_SIZE), digits);
    return memcmp(text.data + BODY_SIZE, digits, 8) == 0;
}

void robot_key_hash(struct bytes text, uint8_t hash[32])
{
    sha256_of(&text, 1, hash);
}
