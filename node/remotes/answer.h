#ifndef NODE_REMOTES_ANSWER_H
#define NODE_REMOTES_ANSWER_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <stdatomic.h>
#include <stdint.h>

/* The answer to a lookup about a remote repository (node/remotes/ask.h). All callers share it, on
 * any thread, so it never changes after it was given. */

constexpr int REMOTE_TYPE_MAX = 255;
constexpr int REMOTE_WARNING_MAX = 256;
/* Size of an answer between members, including its content. */
constexpr unsigned REMOTE_ANSWER_MAX = 9 * 1024 * 1024;

struct remote_answer {
    enum error error; /* As in node/remotes/tags.h. */
    struct reason why;
    unsigned retry_s;
    struct digest digest; /* algorithm 0: none. */
    uint64_t size;
    char media_type[REMOTE_TYPE_MAX + 1];
    char warning[REMOTE_WARNING_MAX]; /* The value of a Warning header; "": none. */
    bool is_gone;                     /* The upstream has deleted it, and the cache keeps it. */
    /* The failure, or the lack of a confirmation, may be the trouble of the member that answered.
     * It does not count for the cluster while another member can be asked. */
    bool is_local;
    uint64_t fresh_for_ms; /* How long it is valid, from its arrival. */
    struct buffer content; /* A manifest, or a list as JSON. */
    /* Private. */
    atomic_uint references;
};

/* An empty answer, held once: OK, and not valid for later lookups. */
struct remote_answer *remote_answer_make(void);
struct remote_answer *remote_answer_fail(enum error error, const struct reason *why,
                                         unsigned retry_s);
void remote_answer_hold(struct remote_answer *answer);
void remote_answer_release(struct remote_answer *answer); /* Accepts NULL. */

/* Set the warning: 299 - "text", without characters that would end the quotes. */
[[gnu::format(printf, 2, 3)]]
void remote_answer_warn(struct remote_answer *answer, const char *format, ...);
/* The text of such a warning. */
void remote_warning_read(const char *header, struct reason *out);

/* Carries is_gone and is_local between members. */
#define REMOTE_STANDING_HEADER "X-Caisson-Standing"
/* The value of that header, as a literal. */
const char *remote_answer_standing(const struct remote_answer *answer);
void remote_answer_set_standing(struct remote_answer *answer, const char *standing);

/* Serialize for another member. age_ms: its current age. */
void remote_answer_write(struct buffer *out, const struct remote_answer *answer, uint64_t age_ms);
/* ERROR_INVALID: malformed. */
enum error remote_answer_read(struct bytes bytes, struct remote_answer **out);

#endif
