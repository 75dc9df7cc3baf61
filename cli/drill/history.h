#ifndef CLI_DRILL_HISTORY_H
#define CLI_DRILL_HISTORY_H

#include <uv.h>

/* The operations of a drill's canary clients, one record each, written by all their threads. A
 * canary tag is a register: each push stores a manifest with a unique number, so that each read
 * identifies the push it saw. */

struct buffer;

constexpr int DRILL_KEYS_MAX = 16;                /* Canary tags. */
constexpr unsigned DRILL_OPERATIONS_MAX = 400000; /* Records; later ones are only counted. */
constexpr unsigned DRILL_VALUE_ABSENT = 0;        /* No such tag. */

enum drill_kind {
    DRILL_PUSH,       /* A tiny manifest under a canary tag. */
    DRILL_SWAP,       /* The same, if the tag still names the image that was read (If-Match). */
    DRILL_READ,       /* The tag, at one node. */
    DRILL_LIST,       /* The tag list, at one node; the result is in keys. */
    DRILL_PUSH_LAYER, /* A new layer and its manifest; value is its number. */
    DRILL_PULL_LAYER, /* A layer, compared with its digest. */
};

enum drill_outcome {
    DRILL_DONE,    /* Acknowledged; a read: answered. */
    DRILL_REFUSED, /* A swap that was refused: nothing changed. */
    DRILL_FAILED,  /* No answer, or an error that leaves the result open. */
};

struct drill_operation {
    enum drill_kind kind;
    enum drill_outcome outcome;
    unsigned client, node, key;
    bool is_final;           /* After all faults were healed: values missing here are lost. */
    bool is_expected;        /* It failed at a node that the drill had broken. */
    uint64_t value;          /* Written, or seen. */
    uint64_t expected;       /* Swap: the value that the tag had to have. */
    uint64_t keys;           /* List: bit i: canary tag i was in it. */
    uint64_t from_us, to_us; /* Since the drill's start. */
    long status;             /* HTTP status; 0: no answer. */
    char error[64];          /* "" if there was none. */
};

struct drill_history {
    struct drill_operation *operations; /* In order of their ends. */
    size_t n;
    uint64_t dropped;
    /* Private. */
    size_t capacity;
    uv_mutex_t lock;
};

void drill_history_init(struct drill_history *history);
void drill_history_release(struct drill_history *history);
/* Add a copy of the operation. Any thread may call it. */
void drill_history_add(struct drill_history *history, const struct drill_operation *operation);
/* True if an operation of this kind began after from_us, and succeeded. Any thread may call it,
 * before the history is sorted. */
bool drill_history_has_done(struct drill_history *history, enum drill_kind kind, uint64_t from_us);

const char *drill_kind_name(enum drill_kind kind);
/* Append one JSON object and a newline. nodes: the names of the nodes. */
void drill_operation_write(const struct drill_operation *operation, const char *const *nodes,
                           struct buffer *out);

#endif
