#ifndef BASE_REASON_CODE_H
#define BASE_REASON_CODE_H

#include "base/bytes.h"
#include "base/error.h"

/* Stable codes that tell a program why a request failed, so that it need not parse a sentence
 * (docs/decisions/0070-reason-codes.md). docs/reference/errors.md explains each. The names are a
 * public interface; the numbers never leave the process. */

#define REASON_CODE_LIST(X)                                                                        \
    X(BLOB_UNKNOWN)                                                                                \
    X(BLOB_UPLOAD_INVALID)                                                                         \
    X(BLOB_UPLOAD_UNKNOWN)                                                                         \
    X(BUSY)                                                                                        \
    X(CONFLICT)                                                                                    \
    X(CROSS_SITE)                                                                                  \
    X(CURSOR_UNKNOWN)                                                                              \
    X(DENIED)                                                                                      \
    X(DIGEST_INVALID)                                                                              \
    X(EXISTS)                                                                                      \
    X(FETCHING)                                                                                    \
    X(FIELD_UNKNOWN)                                                                               \
    X(FOREIGN)                                                                                     \
    X(GATE_FAILED)                                                                                 \
    X(IDEMPOTENCY_MISMATCH)                                                                        \
    X(INVALID)                                                                                     \
    X(MANIFEST_BLOB_UNKNOWN)                                                                       \
    X(MANIFEST_INVALID)                                                                            \
    X(MANIFEST_UNKNOWN)                                                                            \
    X(NAME_INVALID)                                                                                \
    X(NAME_TAKEN)                                                                                  \
    X(NAME_UNKNOWN)                                                                                \
    X(NOT_ELIGIBLE)                                                                                \
    X(NOT_FOUND)                                                                                   \
    X(NO_QUORUM)                                                                                   \
    X(NO_SPACE)                                                                                    \
    X(PROMOTION_ONLY)                                                                              \
    X(QUARANTINED)                                                                                 \
    X(RANGE)                                                                                       \
    X(REFERENCED)                                                                                  \
    X(ROUTE_UNKNOWN)                                                                               \
    X(SETTINGS_CHANGED)                                                                            \
    X(SIZE_INVALID)                                                                                \
    X(TOOMANYREQUESTS)                                                                             \
    X(TOO_LARGE)                                                                                   \
    X(UNAUTHORIZED)                                                                                \
    X(UNAVAILABLE)                                                                                 \
    X(UNKNOWN)                                                                                     \
    X(UNKNOWN_OR_HIDDEN)                                                                           \
    X(UNSUPPORTED)

enum reason_code {
    REASON_NONE,
#define X(name) REASON_##name,
    REASON_CODE_LIST(X)
#undef X
        REASON_CODE_N
};

/* "QUARANTINED", a static string. code must not be REASON_NONE. */
const char *reason_code_name(enum reason_code code);
/* The reverse. Returns REASON_NONE for a name that this version does not know. */
enum reason_code reason_code_parse(struct bytes name);

/* Set the code of why, which may be NULL. Call it after fail(), which resets the code. */
void reason_set_code(struct reason *why, enum reason_code code);
/* The code of why. Returns otherwise if why is NULL, is empty or has no code. */
enum reason_code reason_code_or(const struct reason *why, enum reason_code otherwise);

#endif
