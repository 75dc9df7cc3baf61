/* Unlike EVP, the functions below it have a plain context. See also base/sha256.c. */
#define OPENSSL_SUPPRESS_DEPRECATED

#include "base/digest.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/hex.h"

#include <openssl/sha.h>

static const struct {
    enum digest_algorithm algorithm;
    const char *name;
    uint8_t size;
} algorithms[] = {{DIGEST_SHA256, "sha256", 32}, {DIGEST_SHA512, "sha512", 64}};

static bool is_algorithm_text(struct bytes text)
{
    bool separator = true;
    size_t i;

    for (i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        bool is_word = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');

        if (!is_word && (separator || (c != '+' && c != '.' && c != '_' && c != '-'))) {
            return false;
        }
        separator = !is_word;
    }
    return !separator;
}

static bool is_encoded_text(struct bytes text)
{
    size_t i;

    for (i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];

        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
              c == '=' || c == '_' || c == '-')) {
            return false;
        }
    }
    return text.size > 0;
}

enum error digest_parse(struct bytes text, struct digest *out)
{
    ptrdiff_t colon = bytes_find(text, ':');
    struct bytes name, rest;
    size_t i;

    *out = (struct digest){};
    if (colon < 0) {
        return ERROR_INVALID;
    }
    name = bytes_slice(text, 0, (size_t)colon);
    rest = bytes_slice(text, (size_t)colon + 1, text.size);
    for (i = 0; i < sizeof algorithms / sizeof algorithms[0]; i++) {
        if (bytes_equal_string(name, algorithms[i].name)) {
            struct digest digest = {.algorithm = algorithms[i].algorithm,
                                    .size = algorithms[i].size};

            if (!hex_parse(rest, digest.raw, digest.size)) {
                return ERROR_INVALID;
            }
            *out = digest;
            return OK;
        }
    }
    return is_algorithm_text(name) && is_encoded_text(rest) ? ERROR_UNSUPPORTED : ERROR_INVALID;
}

enum error digest_unpack(struct bytes packed, struct digest *out)
{
    size_t i;

    *out = (struct digest){};
    for (i = 0; i < sizeof algorithms / sizeof algorithms[0]; i++) {
        if (packed.size == algorithms[i].size + 1u && packed.data[0] == algorithms[i].algorithm) {
            out->algorithm = packed.data[0];
            out->size = algorithms[i].size;
            memcpy(out->raw, packed.data + 1, out->size);
            return OK;
        }
    }
    return ERROR_INVALID;
}

size_t digest_pack(const struct digest *digest, uint8_t packed[DIGEST_RAW_MAX + 1])
{
    PRE(digest->algorithm != 0);
    packed[0] = digest->algorithm;
    memcpy(packed + 1, digest->raw, digest->size);
    return digest->size + 1u;
}

const char *digest_algorithm_name(enum digest_algorithm algorithm)
{
    return algorithm == DIGEST_SHA512 ? "sha512" : "sha256";
}

void digest_format_hex(const struct digest *digest, char text[DIGEST_HEX_MAX])
{
    hex_format(bytes_of(digest->raw, digest->size), text);
}

void digest_format(const struct digest *digest, char text[DIGEST_TEXT_MAX])
{
    PRE(digest->algorithm != 0);
    memcpy(text, digest_algorithm_name(digest->algorithm), 6);
    text[6] = ':';
    digest_format_hex(digest, text + 7);
}

int digest_compare(const void *left, const void *right)
{
    const struct digest *a = left, *b = right;

    return a->algorithm != b->algorithm ? (int)a->algorithm - (int)b->algorithm
                                        : memcmp(a->raw, b->raw, a->size);
}

bool digest_equal(const struct digest *a, const struct digest *b)
{
    return a->algorithm == b->algorithm && memcmp(a->raw, b->raw, a->size) == 0;
}

void digest_of(enum digest_algorithm algorithm, struct bytes content, struct digest *out)
{
    struct hasher hasher;

    hasher_init(&hasher, algorithm);
    hasher_update(&hasher, content);
    hasher_peek(&hasher, out);
}

/* --- hashers ---------------------------------------------------------------------------------- */

union context {
    SHA256_CTX sha256;
    SHA512_CTX sha512;
};

static_assert(sizeof((struct hasher){}.context) == sizeof(union context), "it holds the context");

void hasher_init(struct hasher *hasher, enum digest_algorithm algorithm)
{
    void *context = hasher->context;

    hasher->algorithm = algorithm;
    CHECK((algorithm == DIGEST_SHA512 ? SHA512_Init(context) : SHA256_Init(context)) == 1);
}

void hasher_update(struct hasher *hasher, struct bytes bytes)
{
    void *context = hasher->context;

    CHECK((hasher->algorithm == DIGEST_SHA512
               ? SHA512_Update(context, bytes.data, bytes.size)
               : SHA256_Update(context, bytes.data, bytes.size)) == 1);
}

void hasher_peek(const struct hasher *hasher, struct digest *out)
{
    bool is_long = hasher->algorithm == DIGEST_SHA512;
    union context copy;

    memcpy(&copy, hasher->context, sizeof copy);
    *out = (struct digest){.algorithm = (enum digest_algorithm)hasher->algorithm,
                           .size = is_long ? SHA512_DIGEST_LENGTH : SHA256_DIGEST_LENGTH};
    CHECK((is_long ? SHA512_Final(out->raw, &copy.sha512) : SHA256_Final(out->raw, &copy.sha256)) ==
          1);
}

bool hasher_is_usable(const struct hasher *hasher, uint64_t size)
{
    union context copy;

    memcpy(&copy, hasher->context, sizeof copy);
    return hasher->algorithm == DIGEST_SHA512
               ? copy.sha512.num == size % SHA512_CBLOCK &&
                     copy.sha512.md_len == SHA512_DIGEST_LENGTH
               : hasher->algorithm == DIGEST_SHA256 && copy.sha256.num == size % SHA256_CBLOCK &&
                     copy.sha256.md_len == SHA256_DIGEST_LENGTH;
}
