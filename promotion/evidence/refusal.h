#ifndef PROMOTION_EVIDENCE_REFUSAL_H
#define PROMOTION_EVIDENCE_REFUSAL_H

#include "base/bytes.h"
#include "base/error.h"

/* The reason for refusing a piece of evidence: a stable code for programs, a sentence for
 * people. */
struct refusal {
    const char *code; /* "SIGNATURE_INVALID"; a string constant. */
    struct reason why;
};

/* Words of each refusal that a newer trusted root may end. Gates and `caisson doctor` look for
 * them in stored texts, so they cannot change. */
#define REFUSAL_STALE_ROOT "is not in the trusted_root"

/* True if the text of a refusal has those words. */
bool refusal_is_of_stale_root(struct bytes text);

/* Fill it and return ERROR_DENIED. */
[[gnu::format(printf, 3, 4)]]
enum error evidence_refuse(struct refusal *refusal, const char *code, const char *format, ...);
#ifdef __clang_analyzer__
/* As for fail(): the analyzer sees one file at a time. */
#define evidence_refuse(refusal, code, ...)                                                        \
    ((void)evidence_refuse(refusal, code, __VA_ARGS__), ERROR_DENIED)
#endif

#endif
