#ifndef BASE_DIGEST_H
#define BASE_DIGEST_H

#include "base/bytes.h"
#include "base/error.h"

/* Content digests as in the OCI image specification ("Digests"): algorithm ":" lower-case hex.
 * Supports sha256 and sha512; parsing is strict, so that a parsed digest is a safe file name. */

enum digest_algorithm : uint8_t { DIGEST_SHA256 = 1, DIGEST_SHA512 = 2 };

constexpr int DIGEST_RAW_MAX = 64;
constexpr int DIGEST_HEX_MAX = 129;                 /* 128 and a NUL. */
constexpr int DIGEST_TEXT_MAX = 7 + DIGEST_HEX_MAX; /* "sha512:" before it. */

struct digest {
    enum digest_algorithm algorithm; /* 0: none. */
    uint8_t size;                    /* The number of bytes used in raw: 32 or 64. */
    uint8_t raw[DIGEST_RAW_MAX];
};

/* ERROR_INVALID: not in the grammar; ERROR_UNSUPPORTED: another algorithm. *out is then empty. */
enum error digest_parse(struct bytes text, struct digest *out);
/* From algorithm and raw bytes, as kept in the catalog (one byte of algorithm, then raw). */
enum error digest_unpack(struct bytes packed, struct digest *out);
/* Write the catalog's form into packed and return its size, 33 or 65 bytes. */
size_t digest_pack(const struct digest *digest, uint8_t packed[DIGEST_RAW_MAX + 1]);
void digest_format(const struct digest *digest, char text[DIGEST_TEXT_MAX]);
/* Only the hex part. */
void digest_format_hex(const struct digest *digest, char text[DIGEST_HEX_MAX]);
const char *digest_algorithm_name(enum digest_algorithm algorithm);
bool digest_equal(const struct digest *a, const struct digest *b);
/* Compares two struct digest in the order of their packed forms, as for qsort(). The algorithm 0
 * comes first. */
int digest_compare(const void *left, const void *right);
void digest_of(enum digest_algorithm algorithm, struct bytes content, struct digest *out);

/* Incremental hashing. It is plain data, which may be copied, or saved in a file. */
struct hasher {
    uint32_t algorithm;   /* An enum digest_algorithm, in the four bytes that saved files have. */
    uint64_t context[27]; /* Private. */
};

void hasher_init(struct hasher *hasher, enum digest_algorithm algorithm);
void hasher_update(struct hasher *hasher, struct bytes bytes);
/* The digest of the bytes so far; hashing can continue. */
void hasher_peek(const struct hasher *hasher, struct digest *out);
/* For a hasher of size bytes that was read from a file: are the functions above safe to call? */
bool hasher_is_usable(const struct hasher *hasher, uint64_t size);

#endif
