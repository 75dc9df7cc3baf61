#ifndef TESTS_LIB_SCRIPTED_NODE_H
#define TESTS_LIB_SCRIPTED_NODE_H

/* One worker with a real catalog and real blobs, for which the test plays the other members, the
 * repair and the monotonic clock. Nothing happens unless the test calls one of these
 * functions, so it can choose every answer and the order of events.
 *
 * Members have the ids 1 to 9, and a list of them is a string of digits, such as "23".
 * A fake: it defines the functions of node/core/peers/ and libuv's timers (tests/CMakeLists.txt
 * lists its users). scripted_log.h replaces the control thread. A test that calls repair_open() or
 * forgets_open() gets the real module in place of the fake one. */

#include "base/bytes.h"
#include "base/digest.h"
#include "node/content/content.h"
#include "node/content/upload_id.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/directory.h"

constexpr int SCRIPTED_CALLS_MAX = 1100;
#define SCRIPTED_REPOSITORY "dev/a"

/* Answers other than an HTTP status. */
enum { NO_CONNECTION = 1, CUT, TIMED_OUT };

struct member_list {
    char text[32];
};

/* A request to another member. */
struct call {
    struct peer_request *request; /* NULL once it has ended. */
    uint64_t member;
    char line[300];    /* "PUT /path" */
    char headers[200]; /* "Name: value\n" for each. */
    struct buffer body;
    size_t n_taken; /* The bytes of the body that the member has read. */
    bool is_large, is_streamed, is_complete, is_canceled, is_paused;
    const char *answer_headers[4]; /* The test may set names and values, in turns. */
};

struct scripted_node {
    struct catalog_fixture fixture;
    struct worker worker;
    struct content content;
    struct test_directory directory;
    /* The test may change these at any time. */
    struct self self; /* Its id is 1 at first. */
    const char *down; /* The members that seem to be down, or NULL. */
    bool is_closing;  /* The result of peers_is_closing(). */
    /* If set, it is called once, when work has begun in the pool and its callback has not run. */
    void (*interrupt_work)(void);
    /* What the node has done. */
    struct call calls[SCRIPTED_CALLS_MAX];
    size_t n_calls;
    struct member_list noted;     /* The holders that were reported to the repair, */
    struct digest last_noted;     /* and the content of the last report. */
    struct member_list forgotten; /* The members that were told to forget an upload. */
    unsigned n_repairs;           /* Requests to repair the copy here. */
    unsigned n_unwritten;         /* Reports of a file that could not be written, */
    struct digest unwritten;      /* and the last of these files. */
    /* Private. */
    uint64_t now_ms;
};

extern struct scripted_node scripted;

/* --- the cluster ------------------------------------------------------------------------------ */

/* members has one character for each member: '-' for a plain one, 'W' for a witness, 'S' for one in
 * the standby site, and otherwise the name of its zone. The first must not be 'W' or 'S'. */
void scripted_open(const char *members);
/* Fails the test if anything is still in progress. */
void scripted_close(void);
/* From now on, the node has no room for content. */
void scripted_fill_disk(void);

/* Encodes a command from the arguments after its id. The command must succeed. */
#define SCRIPTED_APPLY(encode, ...)                                                                \
    do {                                                                                           \
        struct buffer command_ = fixture_command();                                                \
        const struct command_id id_ = fixture_id(&scripted.fixture);                               \
                                                                                                   \
        encode(&command_, &id_, __VA_ARGS__);                                                      \
        assert_int_equal(fixture_apply(&scripted.fixture, &command_), OK);                         \
    } while (0)

void scripted_set_replication(struct replication_setting setting);

/* Returns the number of ids. list may be NULL. */
size_t scripted_ids(const char *list, uint64_t ids[MEMBERS_MAX]);
/* The list is sorted. */
struct member_list scripted_list(const uint64_t *ids, size_t n);

/* A slot, and the id of an upload, whose ranking of the members begins with this list. */
unsigned scripted_slot(const char *order);
struct upload_id scripted_upload_id(const char *order);

/* --- content ---------------------------------------------------------------------------------- */

/* Content of at least two bytes whose digest has a slot with that order, unless that is NULL. It is
 * valid until the next call. */
struct bytes scripted_content(size_t size, const char *order);
/* Small content that differs for each number, and stays valid. */
constexpr unsigned SCRIPTED_NUMBERS = 4200;
constexpr unsigned SCRIPTED_NUMBERED_SIZE = 20;
struct bytes scripted_numbered(size_t number);
struct digest scripted_digest(struct bytes content);
/* Gives the content a record with exactly these holders. It writes no file. */
void scripted_record(struct bytes content, unsigned slot, const char *holders);
struct member_list scripted_holders(struct bytes content);

void scripted_write_file(struct bytes content);
void scripted_file_path(struct bytes content, char path[256]);
void scripted_damage_file(struct bytes content, size_t offset);
bool scripted_has_good_file(struct bytes content);
/* The number of descriptors that the process has open. */
size_t scripted_count_descriptors(void);

/* --- events ----------------------------------------------------------------------------------- */

/* Runs the loop until the node waits only for the test. Canceled requests end here. */
void scripted_settle(void);
/* Lets this time pass for the timers, and settles before and after each of them. */
void scripted_pass(uint64_t ms);

/* The members whose answer the node waits for, in the order in which it asked them. */
struct member_list scripted_awaited(void);
/* The oldest request that the member has not answered. There must be one. */
struct call *scripted_call(uint64_t member);
/* The member reads what is queued for it, without running the loop. */
void scripted_take(uint64_t member);
/* Ends scripted_call() with a status, or as in the enum above, without running the loop. */
void scripted_answer(uint64_t member, unsigned answer);
/* The same for any call. */
void scripted_end(struct call *call, unsigned answer);
/* Delivers the next bytes of an answer with this status, without running the loop. */
void scripted_send(struct call *call, unsigned status, struct bytes piece);

#endif
