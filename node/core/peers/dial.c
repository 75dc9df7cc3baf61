#include "node/core/peers/dial.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/dead_address.h"
#include "base/memory.h"
#include "node/core/peers/admin_route.h"
#include "node/core/peers/node_name.h"

#include <string.h>
#include <sys/stat.h>

#define FRESH_STARTS_MAX 8u

static _Atomic uint64_t slowness_ms;

/* --- attempts --------------------------------------------------------------------------------- */

static ino_t inode_of(int fd)
{
    struct stat status;

    return fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino : 0;
}

/* A transfer that has sent a change cannot start again, so its addresses get only one try. */
static bool may_pass_over(const struct dial *dial)
{
    return !dial->is_patient && !dial->has_sent_change;
}

/* With a short limit, libcurl would give the next address less than DEAD_ADDRESS_MS. */
static bool needs_fresh_start(const struct dial *dial)
{
    return dial->has_alternative && dial->has_found_dead && dial->n_fresh_starts < FRESH_STARTS_MAX;
}

static bool is_out_of_patience(const struct dial *dial)
{
    return dial->patient_until_ms != 0 && clock_monotonic_ms() >= dial->patient_until_ms;
}

static void stop_stepping(struct dial *dial)
{
    list_remove(&dial->link);
    dial->attempts[0].fd = dial->attempts[1].fd = -1;
}

curl_socket_t dial_socket(struct dial *dial, const struct curl_sockaddr *address)
{
    struct dial_attempt *attempt = &dial->attempts[address->family == AF_INET6];
    int fd;

    if (list_is_empty(&dial->link)) {
        list_append(dial->connecting, &dial->link);
    }
    if (needs_fresh_start(dial) || is_out_of_patience(dial)) {
        return CURL_SOCKET_BAD;
    }
    if (may_pass_over(dial) && dead_address_is_known(&address->addr)) {
        dial->has_passed_over = true;
        return CURL_SOCKET_BAD;
    }
    fd = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    CHECK(address->addrlen <= sizeof attempt->address);
    *attempt =
        (struct dial_attempt){.fd = fd, .inode = inode_of(fd), .began_ms = clock_monotonic_ms()};
    memcpy(&attempt->address, &address->addr, address->addrlen);
    return fd;
}

static curl_socket_t open_cb(void *dial, curlsocktype purpose, struct curl_sockaddr *address)
{
    (void)purpose;
    return dial_socket(dial, address);
}

static bool is_open(const struct dial_attempt *attempt)
{
    return attempt->fd >= 0 && attempt->inode != 0 && inode_of(attempt->fd) == attempt->inode;
}

/* Stops the steps and returns true if an address has accepted the connection. */
static bool notice_connection(struct dial *dial)
{
    for (size_t i = 0; i < 2; i++) {
        const struct dial_attempt *attempt = &dial->attempts[i];
        struct sockaddr_storage peer;
        socklen_t size = sizeof peer;

        if (is_open(attempt) && getpeername(attempt->fd, (struct sockaddr *)&peer, &size) == 0) {
            dead_address_note((const struct sockaddr *)&attempt->address, false);
            stop_stepping(dial);
            dial->patient_until_ms = 0;
            return true;
        }
    }
    return false;
}

static void end_late_attempts(struct dial *dial)
{
    for (size_t i = 0; i < 2; i++) {
        struct dial_attempt *attempt = &dial->attempts[i];
        bool is_late = may_pass_over(dial) ? clock_monotonic_ms() - attempt->began_ms >=
                                                 DEAD_ADDRESS_MS + slowness_ms
                                           : is_out_of_patience(dial);

        if (is_late && is_open(attempt)) {
            dead_address_note((const struct sockaddr *)&attempt->address, true);
            (void)shutdown(attempt->fd, SHUT_RDWR); /* libcurl sees a failed connect(). */
            attempt->fd = -1;
            dial->has_passed_over = dial->has_found_dead = true;
        }
    }
}

void dial_step(struct list *connecting)
{
    for (struct list *item = connecting->next, *next; item != connecting; item = next) {
        struct dial *dial = container_of(item, struct dial, link);

        next = item->next;
        if (!notice_connection(dial)) {
            end_late_attempts(dial);
        }
    }
}

static bool is_read(CURL *easy)
{
    const char *method = NULL;

    curl_easy_getinfo(easy, CURLINFO_EFFECTIVE_METHOD, &method);
    return method != NULL && (strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0);
}

/* The connection is made and verified, or an earlier one is used. */
static int request_cb(void *data, char *ip, char *local_ip, int port, int local_port)
{
    struct dial *dial = data;

    (void)ip, (void)local_ip, (void)port, (void)local_port;
    (void)notice_connection(dial);
    stop_stepping(dial);
    if (dial->node != NULL) {
        node_name_note(dial->node, dial->uses_login_name);
    }
    dial->has_sent = true;
    dial->has_sent_change |= !is_read(dial->easy);
    dial->has_passed_over = dial->has_found_dead = false; /* A redirect leads to other addresses. */
    return CURL_PREREQFUNC_OK;
}

/* --- the transfer ----------------------------------------------------------------------------- */

void dial_note_slowness(uint64_t connect_ms)
{
    slowness_ms = connect_ms;
}

/* If an address is slow to accept the connection, the command's timeouts grow by three times the
 * connection time, because TCP, TLS and the request need one round trip each. */
static uint64_t stretched(uint64_t limit_ms)
{
    return limit_ms > 0 ? limit_ms + 3 * slowness_ms : 0;
}

void dial_init(struct dial *dial, CURL *easy, const struct dial_options *options)
{
    bool is_admin = admin_route_applies(options->url);

    *dial = (struct dial){.node = is_admin ? NULL : node_name_find(options->url),
                          .easy = easy,
                          .attempts = {{.fd = -1}, {.fd = -1}},
                          .connect_ms = stretched(options->connect_ms),
                          .timeout_ms = stretched(options->timeout_ms),
                          .patience_ms = options->patience_ms,
                          .has_alternative = options->has_alternative};
    list_init(&dial->link);
    curl_easy_setopt(easy, CURLOPT_URL, options->url);
    if (is_admin) {
        admin_route_use(easy, options->url);
    } else if (dial->node != NULL && node_name_is_of_login(dial->node)) {
        dial->uses_login_name = true;
        node_name_use(dial->node, easy, options->url, true);
    }
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)dial->connect_ms);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)dial->timeout_ms);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_cb);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, dial);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, request_cb);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, dial);
}

void dial_start(struct dial *dial, CURLM *multi, struct list *connecting)
{
    dial->multi = multi;
    dial->connecting = connecting;
    dial->began_ms = clock_monotonic_ms();
    CHECK(curl_multi_add_handle(multi, dial->easy) == CURLM_OK);
}

void dial_end(struct dial *dial)
{
    if (dial->multi != NULL) {
        curl_multi_remove_handle(dial->multi, dial->easy);
        stop_stepping(dial);
        dial->multi = NULL;
    }
}

static bool is_within(uint64_t limit_ms, uint64_t used_ms)
{
    return limit_ms == 0 || used_ms < limit_ms;
}

static void shorten(CURL *easy, CURLoption option, uint64_t limit_ms, uint64_t used_ms)
{
    if (limit_ms > 0) {
        curl_easy_setopt(easy, option, (long)(limit_ms - used_ms));
    }
}

static void change_name(struct dial *dial)
{
    const char *url = NULL;

    dial->has_changed_name = true;
    dial->uses_login_name = !dial->uses_login_name;
    curl_easy_getinfo(dial->easy, CURLINFO_EFFECTIVE_URL, &url);
    node_name_use(dial->node, dial->easy, url, dial->uses_login_name);
}

bool dial_again(struct dial *dial, CURLcode code)
{
    uint64_t now_ms = clock_monotonic_ms();
    bool is_unconnected = code == CURLE_COULDNT_CONNECT && may_pass_over(dial);
    bool starts_afresh = is_unconnected && needs_fresh_start(dial);
    bool needs_patience = is_unconnected && dial->has_passed_over && !dial->has_alternative;
    bool needs_other_name = code == CURLE_PEER_FAILED_VERIFICATION && dial->node != NULL &&
                            !dial->has_changed_name && !dial->has_sent;
    uint64_t used_ms = starts_afresh ? 0 : now_ms - dial->began_ms;
    /* As in libcurl, the target of a redirect has a connection timeout of its own. */
    uint64_t connecting_ms = dial->has_sent ? 0 : used_ms;

    if ((!starts_afresh && !needs_patience && !needs_other_name) ||
        !is_within(dial->connect_ms, connecting_ms) || !is_within(dial->timeout_ms, used_ms)) {
        return false;
    }
    curl_multi_remove_handle(dial->multi, dial->easy);
    stop_stepping(dial);
    dial->has_found_dead = false;
    if (starts_afresh) {
        dial->n_fresh_starts++;
        dial->began_ms = now_ms;
    } else if (needs_patience) {
        dial->is_patient = true;
        dial->patient_until_ms = dial->patience_ms > 0 ? now_ms + dial->patience_ms : 0;
    } else {
        change_name(dial);
    }
    shorten(dial->easy, CURLOPT_CONNECTTIMEOUT_MS, dial->connect_ms, connecting_ms);
    shorten(dial->easy, CURLOPT_TIMEOUT_MS, dial->timeout_ms, used_ms);
    CHECK(curl_multi_add_handle(dial->multi, dial->easy) == CURLM_OK);
    return true;
}
