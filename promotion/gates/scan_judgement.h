#ifndef PROMOTION_GATES_SCAN_JUDGEMENT_H
#define PROMOTION_GATES_SCAN_JUDGEMENT_H

#include "base/bytes.h"
#include "promotion/gates/vulnerabilities.h"

#include <jansson.h>

/* What the gate "vulnerabilities" makes of one report, and the excerpt that carries this from a
 * node to apply (scan_judge.h). Private to that gate. Logs of all levels contain excerpts, so their
 * form can only grow. */

struct scan_question;

constexpr size_t JUDGEMENT_NAMES_SIZE = 240;

enum objection : uint8_t { NO_OBJECTION, DENIED, DENY_UNCHECKED, OVER_LIMIT };

/* The first thing that a gate refuses in a report. */
struct judgement {
    enum objection objection;
    size_t severity, kind, n;         /* The details of OVER_LIMIT; kind is an enum fixable. */
    char names[JUDGEMENT_NAMES_SIZE]; /* The denied finding, or the first that were counted. */
    json_t *used; /* The exceptions that applied, by a key that tells them apart. An object. */
};

/* A count of findings that are not exempt, with the names of the first ones. */
struct tally {
    size_t n;
    char names[200];
};

/* Add a name to the tally if it has room. This does not count it. */
void tally_name(struct tally *tally, const char *name);

/* Are n findings of this kind, an enum fixable, and severity too many? */
bool scan_limit_is_exceeded(const struct scan_limits *limits, size_t kind, size_t severity,
                            size_t n);

/* Returns false if there was an objection already, which stays. */
bool judgement_object(struct judgement *judgement, enum objection objection, const char *names);
/* Object if the tally exceeds its limit. */
void judgement_check_limit(struct judgement *judgement, const struct scan_limits *limits,
                           size_t kind, size_t severity, const struct tally *tally);
/* Note an exception that applied. name tells apart those of one kind about one id, and may be NULL.
 * more has further members of the exception, and is borrowed. */
void judgement_note(struct judgement *judgement, const char *kind, const char *id, size_t severity,
                    const char *name, json_t *more);

/* Set the outcome of the case, and note the exceptions in it. */
void judgement_apply(const struct judgement *judgement, struct evidence_case *one);
/* Append the excerpt, at most SCAN_EXCERPT_MAX bytes. Any thread. */
void judgement_pack(const struct judgement *judgement, struct buffer *out);

/* Apply the stored excerpt, which may be empty, or else turn to the asker of the case. Returns
 * false if the case has to wait. */
bool judgement_settle(struct evidence_case *one, const struct scan_question *question,
                      struct bytes stored);
/* Let the case wait for an excerpt. since_ms: from when on a node could have made it. */
void judgement_await(struct evidence_case *one, uint64_t since_ms);

#endif
