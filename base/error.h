#ifndef BASE_ERROR_H
#define BASE_ERROR_H

#include <stddef.h>

/* The error type of the whole program. A function that can fail because of a client or the
 * environment returns an enum error, where OK is 0. If an explanation helps, the function also
 * fills the struct reason that its last parameter points to, which may be NULL. Callers keep the
 * first failure and report it once. A bug is not returned as an error, but stops the process
 * (base/assert.h). The compiler refuses a call that ignores an error. Where ignoring it is right,
 * cast the call to void and say why. */

#define ERROR_LIST(X)                                                                              \
    X(OK, "ok")                                                                                    \
    X(ERROR_INVALID, "invalid input")                                                              \
    X(ERROR_UNSUPPORTED, "not supported")                                                          \
    X(ERROR_TOO_LARGE, "over a size limit")                                                        \
    X(ERROR_RANGE, "out of range or out of order")                                                 \
    X(ERROR_NOT_FOUND, "not found")                                                                \
    X(ERROR_EXISTS, "already exists")                                                              \
    X(ERROR_CONFLICT, "changed meanwhile")                                                         \
    X(ERROR_BUSY, "in use")                                                                        \
    X(ERROR_UNAUTHORIZED, "login required")                                                        \
    X(ERROR_DENIED, "denied")                                                                      \
    X(ERROR_REPOSITORY_UNKNOWN, "repository unknown")                                              \
    X(ERROR_MANIFEST_UNKNOWN, "manifest unknown")                                                  \
    X(ERROR_BLOB_UNKNOWN, "blob unknown")                                                          \
    X(ERROR_UPLOAD_UNKNOWN, "upload unknown")                                                      \
    X(ERROR_MANIFEST_BLOB_UNKNOWN, "manifest refers to unknown content")                           \
    X(ERROR_MANIFEST_INVALID, "manifest invalid")                                                  \
    X(ERROR_DIGEST, "digest does not match the content")                                           \
    X(ERROR_PROMOTION_ONLY, "repository takes only promotions")                                    \
    X(ERROR_GATE, "a gate is not passed")                                                          \
    X(ERROR_NOT_ELIGIBLE, "not eligible")                                                          \
    X(ERROR_IDEMPOTENCY, "idempotency key used with another request")                              \
    X(ERROR_UNAVAILABLE, "no quorum or no leader")                                                 \
    X(ERROR_TIMEOUT, "timed out")                                                                  \
    X(ERROR_CANCELED, "canceled")                                                                  \
    X(ERROR_PEER, "a peer failed or misbehaved")                                                   \
    X(ERROR_FULL, "no space left")                                                                 \
    X(ERROR_IO, "input/output error")                                                              \
    X(ERROR_CORRUPT, "stored data is damaged")                                                     \
    X(ERROR_FOREIGN, "belongs to another cluster or node")                                         \
    X(ERROR_NAME_TAKEN, "the name is taken")

enum [[nodiscard]] error {
#define X(code, text) code,
    ERROR_LIST(X)
#undef X
        ERROR_N
};

/* Why something failed. Programs must decide by the code, because the wording may change. */
struct reason {
    char text[512]; /* Tells the user what was wrong and what to do about it. */
    unsigned code;  /* An enum reason_code (base/reason_code.h), or 0. fail() resets it. */
};

/* For a large variable on a hot path, which the hardened build would otherwise fill with zeros.
 * In the standard syntax, gcc and clang have different names for this attribute. */
#define UNCLEARED __attribute__((uninitialized))

/* Returns the name for logs and wire formats, such as "ERROR_IO". */
const char *error_name(enum error error);
/* Returns the description for users, such as "input/output error". */
const char *error_text(enum error error);

/* Fill why (may be NULL) and return error: `return fail(why, ERROR_INVALID, "n is %d", n);`. */
[[gnu::format(printf, 3, 4)]]
enum error fail(struct reason *why, enum error error, const char *format, ...);
/* Like fail(), but for a failed system call. Appends strerror(errnum) and maps errnum to an
 * error. errnum may be negative (libuv) or positive (libc), but must not be 0. */
[[gnu::format(printf, 3, 4)]]
enum error fail_errno(struct reason *why, int errnum, const char *format, ...);
#ifdef __clang_analyzer__
/* The analyzer sees one file at a time: tell it that fail() returns its argument, and that
 * fail_errno() never returns OK. */
static inline enum error not_ok(enum error error)
{
    if (error == OK) {
        unreachable();
    }
    return error;
}
#define fail(why, error, ...)        ((void)fail(why, error, __VA_ARGS__), (error))
#define fail_errno(why, errnum, ...) not_ok(fail_errno(why, errnum, __VA_ARGS__))
#endif
/* Like fail(), for a caller that passes the error on by itself. */
[[gnu::format(printf, 2, 3)]]
void reason_set(struct reason *why, const char *format, ...);
/* Put "prefix: " before the text. */
[[gnu::format(printf, 2, 3)]]
void reason_prefix(struct reason *why, const char *format, ...);

#endif
