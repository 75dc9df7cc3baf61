#ifndef CLI_TRANSFER_SIGNED_LIST_H
#define CLI_TRANSFER_SIGNED_LIST_H

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/signature.h"
#include "promotion/record/signing_key.h"

#include <jansson.h>

/* The list of images that a cluster signs for an export (node/api/exports/exports.h), as stored in
 * a layout: {"signed": [envelope, ...]}. There can be several envelopes, because each has a limited
 * number of images. */

constexpr size_t SIGNED_LIST_MAX = 1 << 30; /* Bytes. */

struct signed_key {
    uint8_t bytes[SIGNATURE_KEY_SIZE];
};

/* A cluster's current, next and former keys. */
constexpr unsigned SIGNED_KEYS_MAX = FORMER_SIGNING_KEYS_MAX + 2;

struct signed_list {
    json_t *images; /* Maps "repository:tag" or "repository@digest" to "sha256:...". */
    json_t *times;  /* Maps "repository:tag" to the time of its push, as text, if that is known. */
    json_t *platforms; /* Texts: the export has only these. NULL: all. */
};

/* Parse a public key in PEM, as `caisson signing-key show` prints it, or as 64 hex digits.
 * ERROR_INVALID. */
enum error signed_key_parse(struct bytes text, struct signed_key *out, struct reason *why);
/* Reads all keys of a file, as `caisson signing-key show --all` prints them, and sets *n to their
 * number, which is at least 1. Fails like signed_key_parse(), and if the file is unreadable or has
 * too many keys. */
enum error signed_keys_read(const char *path, struct signed_key out[SIGNED_KEYS_MAX], size_t *n,
                            struct reason *why);

/* Read a list that was signed with one of the keys. Call signed_list_release() in any case.
 * ERROR_DENIED: signed with another key; ERROR_CORRUPT: changed after signing, or damaged. */
enum error signed_list_read(struct bytes text, const struct signed_key *keys, size_t n,
                            struct signed_list *out, struct reason *why);
void signed_list_release(struct signed_list *list);

#endif
