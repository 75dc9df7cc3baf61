#ifndef TESTS_LIB_UPSTREAM_FIXTURE_H
#define TESTS_LIB_UPSTREAM_FIXTURE_H

/* Requests to registries (node/remotes/upstream/), with small servers on the same loop. Connects to
 * nothing else. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/network.h"
#include "node/core/peers/outbound.h"
#include "node/core/worker.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/remotes/remotes.h"
#include "tests/lib/small_server.h"
#include "tests/lib/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define MANIFEST "{\"schemaVersion\":2}"
#define TYPE     "Content-Type: application/vnd.oci.image.manifest.v1+json; charset=utf-8"
#define LAYER    "0123456789abcdefghij"
constexpr int WAIT_MS = 60000; /* Only ends tests that hang. */
constexpr int TEXT_MAX = 2048;

struct asked {
    struct upstream_request request;
    struct reason why;
    enum error error;
    struct buffer content;
    json_t *list;
    unsigned n_headers;
    bool is_done, pauses, cancels;
};

struct fixture {
    struct worker worker;
    struct network network;
    struct outbound_rules rules;
    struct small_server registry, other;
    unsigned own_port; /* "A port of this cluster". */
    char directory[64];
    char settings[TEXT_MAX + 64];
    struct remote_record remote;
    /* Texts and table rows that outlive the function that wrote them. */
    char text[2][TEXT_MAX];
    struct small_reply rows[2][5];
    bool is_closed;
};

/* --- the fixture ------------------------------------------------------------------------------ */

extern const struct small_reply nothing[];

/* more: further members of the settings, each after a comma. */
void set_remote(struct fixture *fixture, const char *more);

/* cmocka's setup and teardown: the state is a struct fixture with two servers. */
int open_fixture(void **state);
int close_fixture(void **state);

/* --- requests --------------------------------------------------------------------------------- */

/* Start a request to the fixture's remote, without waiting. */
void start_ask(struct fixture *fixture, struct asked *asked, const struct upstream_ask *ask);

/* Run the loop until the flag is set, or for most_ms. */
void run(struct fixture *fixture, const bool *until, uint64_t most_ms);

/* Release what a request has received. */
void forget(struct asked *asked);

/* As start_ask(), and wait until it is done. */
void ask_all(struct fixture *fixture, struct asked *asked, const struct upstream_ask *ask);

/* Send a request and return its error; checks that the content matches. */
enum error ask_for(struct fixture *fixture, enum upstream_kind kind, const char *reference,
                   const char *content);

/* The SHA-256 digest of the content, as text. */
void format_digest_of(const char *content, char out[DIGEST_TEXT_MAX]);

/* The server must have logged exactly this; then its log is cleared. */
void check_log(struct small_server *server, const char *log);

/* The number of occurrences of a text in the server's log. */
unsigned count(const struct small_server *server, const char *text);

/* The file "login" in remote_credentials. */
void write_login(const struct fixture *fixture, const char *content, mode_t mode);

#define CASE(test) cmocka_unit_test_setup_teardown(test, open_fixture, close_fixture)

#endif
