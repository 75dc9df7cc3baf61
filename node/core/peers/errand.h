#ifndef NODE_CORE_PEERS_ERRAND_H
#define NODE_CORE_PEERS_ERRAND_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* An errand is one request to an outside service that any member can make: to a webhook, an issuer
 * or a directory. Only the service's own answer counts. If a member gets none, the fault may lie in
 * its network, its CAs or its files, so the next member tries with its own settings.
 *
 * One member tries at a time, and the node that owns the errand keeps all decisions. So a job keeps
 * its order, and needs no second copy. The active site does not ask the standby site. */

struct errand;
struct errand_call;
struct outbound_request;
struct worker;

constexpr size_t ERRAND_TEXT_MAX = 8 * 1024 * 1024; /* Bytes of a question or an answer. */
constexpr int ERRAND_MEMBERS_MAX = 16;

/* Members of other versions read these values. */
enum errand_result {
    ERRAND_ANSWERED, /* The service has answered, whatever it said. */
    ERRAND_UNSENT,   /* The service certainly got nothing. */
    ERRAND_UNCLEAR,  /* There is no answer, but the service may have got the request. */
};

/* Which member tries first. A job keeps this from one errand to the next, so that it does not wait
 * for the same failure each time. Zeros stand for this node. */
struct errand_turn {
    uint64_t member;
    uint64_t until_ms; /* On the steady clock: then it is this node's turn again. 0: no limit. */
};

struct errand_kind {
    const char *path; /* Members get a POST here, and try with is_local. */
    /* Starts this node's attempt, which later ends in errand_tried(). An error means that it could
     * not start. */
    enum error (*try_here)(struct errand *errand, struct reason *why);
    /* Returns a new reference to the body of the POST. */
    json_t *(*question)(struct errand *errand);
    /* The last callback, which may free the errand. answer is borrowed, and is NULL unless another
     * member made the last attempt and reported on it. Unless errand->result is ERRAND_ANSWERED,
     * why has the reasons of all attempts, with the names of the nodes if there are several. */
    void (*end)(struct errand *errand, const json_t *answer, const struct reason *why);
};

/* Embedded in its owner, on one worker's loop. */
struct errand {
    struct worker *worker;
    bool is_local;           /* Only this node tries. */
    bool may_repeat;         /* The next member also tries after ERRAND_UNCLEAR. */
    uint64_t attempt_ms;     /* The longest time that one attempt takes. */
    uint64_t until_ms;       /* No later attempt begins, by the steady clock. 0: no limit. */
    struct errand_turn turn; /* Updated before end(). */
    enum errand_result result;
    /* Private. */
    const struct errand_kind *kind;
    uint64_t members[ERRAND_MEMBERS_MAX];
    size_t n_members, n_tried;
    struct errand_call *call;
    struct reason last, reasons;
};

/* ERROR_UNAVAILABLE: no attempt could start, and there is no callback. Otherwise end() runs later,
 * from the loop. */
enum error errand_start(struct errand *errand, const struct errand_kind *kind, struct reason *why);
/* Ends this node's attempt. end() may run inside this call. */
void errand_tried(struct errand *errand, enum errand_result result, const struct reason *why);
/* Stops waiting for another member, so that end() will not run. False: it is not waiting for one.
 * The owner cancels this node's attempt itself. */
bool errand_cancel(struct errand *errand);

/* In the callback of an outbound request, whose error and why this takes: did the server answer? */
enum errand_result errand_result_of(const struct outbound_request *request, enum error error,
                                    const struct reason *why);

/* --- questions and answers --- */

/* Returns a member's new answer, to which the handler adds what the service said. */
json_t *errand_answer(enum errand_result result, const struct reason *why);
/* Returns a new string for bytes that need not be text. */
json_t *errand_pack(struct bytes bytes);
/* Appends the bytes of such a string. False: it is malformed, or too long for out. */
[[nodiscard]] bool errand_unpack(const json_t *object, const char *key, struct buffer *out);

#endif
