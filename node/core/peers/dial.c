#include "node/core/peers/dial.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/dead_address.h"
#include "base/kept_connection.h"
#include "base/resolver.h"
#include "base/stream/stream.h"
#include "node/core/peers/admin_route.h"
#include "node/core/peers/node_name.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <uv.h>

constexpr unsigned FRESH_STARTS_MAX = 8;
constexpr unsigned STEP_MS =
    25; /* libcurl 7.88 sets no timer for the address after a failed one. */
constexpr unsigned QUICK_STEP_MS =
    1;                      /* For the first STEP_MS of a lookup, in which most of them end. */
constexpr long IDLE_S = 50; /* Many servers close a connection that is idle for a minute. */
constexpr long JUST_WORKED_S = 1;

static _Atomic uint64_t slowness_ms;

/* --- names ------------------------------------------------------------------------------------ */

/* Tells libcurl the addresses of a host. It knows those of localhost and of literals itself. */
static enum error find_addresses(struct dial *dial, const struct url_place *place)
{
    struct resolved found;
    struct buffer entry;
    enum error error;

    if (place->host[0] == '\0' || place->host[0] == '[' || url_place_is_loopback(place)) {
        return OK;
    }
    error = resolver_find(place->host, place->port, &found, &dial->failure);
    if (error != OK) {
        return error;
    }
    dial->has_other_addresses |= found.n > 1;
    buffer_init(&entry, sizeof *place + (size_t)RESOLVER_FOUND_MAX * RESOLVED_MAX);
    buffer_print(&entry, "+%s:%u", place->host, place->port); /* "+": libcurl may forget it. */
    for (size_t i = 0; i < found.n; i++) {
        char text[RESOLVED_MAX];

        CHECK(uv_ip_name(&found.all[i].any, text, sizeof text) == 0);
        buffer_print(&entry, found.all[i].any.sa_family == AF_INET ? "%c%s" : "%c[%s]",
                     i == 0 ? ':' : ',', text);
    }
    dial->addresses = curl_slist_append(dial->addresses, buffer_string(&entry));
    CHECK(dial->addresses != NULL);
    buffer_release(&entry);
    return OK;
}

/* These two kinds of SOCKS are the only proxies that do not resolve names. */
static bool needs_server_address(const struct dial *dial)
{
    return dial->proxy.host[0] == '\0' || strcmp(dial->proxy.scheme, "socks4") == 0 ||
           strcmp(dial->proxy.scheme, "socks5") == 0;
}

static void forget_addresses(struct dial *dial)
{
    curl_easy_setopt(dial->easy, CURLOPT_RESOLVE, NULL);
    curl_slist_free_all(dial->addresses);
    dial->addresses = NULL;
}

static int refuse_lookup_cb(void *resolver, void *reserved, void *data)
{
    (void)resolver, (void)reserved, (void)data;
    return 1;
}

/* Returns false while a lookup is under way. After a failure, libcurl reports the end. */
static bool look_up(struct dial *dial)
{
    enum error error;

    forget_addresses(dial);
    error = find_addresses(dial, &dial->proxy);
    if (error == OK && needs_server_address(dial)) {
        error = find_addresses(dial, &dial->server);
    }
    curl_easy_setopt(dial->easy, CURLOPT_RESOLVE, dial->addresses);
    curl_easy_setopt(dial->easy, CURLOPT_RESOLVER_START_FUNCTION,
                     error == OK ? NULL : refuse_lookup_cb);
    if (error == OK) {
        dial->failure.text[0] = '\0';
    }
    dial->is_lookup_late = error == ERROR_TIMEOUT;
    return error != ERROR_BUSY;
}

/* --- attempts --------------------------------------------------------------------------------- */

static ino_t inode_of(int fd)
{
    struct stat status;

    return fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode) ? status.st_ino : 0;
}

/* A transfer that has sent its request cannot start again, so its addresses get only one try. */
static bool may_pass_over(const struct dial *dial)
{
    return !dial->is_patient && !dial->has_sent;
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
    kept_connection_watch(fd);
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
            dial->accepted_by = attempt->address;
            stop_stepping(dial);
            dial->patient_until_ms = 0;
            dial->is_accepted = true;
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

/* The connection is made and verified, or an earlier one is used. */
static int request_cb(void *data, char *ip, char *local_ip, int port, int local_port)
{
    struct dial *dial = data;

    (void)ip, (void)local_ip, (void)port, (void)local_port;
    (void)notice_connection(dial);
    stop_stepping(dial);
    if (dial->has_sent && dial->sends_once) {
        return CURL_PREREQFUNC_ABORT;
    }
    if (dial->node != NULL) {
        node_name_note(dial->node, dial->uses_login_name);
    }
    dial->has_sent = true;
    return CURL_PREREQFUNC_OK;
}

/* --- the transfer ----------------------------------------------------------------------------- */

CURL *dial_new_handle(void)
{
    CURL *easy = curl_easy_init();

    CHECK(easy != NULL);
    return easy;
}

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
    const char *proxy = options->proxy != NULL ? options->proxy : "";
    bool is_admin = admin_route_applies(options->admin, options->url);

    *dial = (struct dial){.node = is_admin ? NULL : node_name_find(options->url),
                          .code = CURLE_FAILED_INIT,
                          .easy = easy,
                          .attempts = {{.fd = -1}, {.fd = -1}},
                          .connect_ms = stretched(options->connect_ms),
                          .timeout_ms = stretched(options->timeout_ms),
                          .patience_ms = options->patience_ms,
                          .sends_once = options->sends_once,
                          .avoids_hung = options->avoids_hung,
                          .has_alternative = options->has_alternative};
    list_init(&dial->link);
    curl_easy_setopt(easy, CURLOPT_URL, options->url);
    curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, NULL); /* The handle may follow a redirect. */
    curl_easy_setopt(easy, CURLOPT_CONNECT_TO, NULL);
    if (is_admin) {
        admin_route_use(options->admin, easy, options->url);
    } else {
        (void)url_place_read(options->url, &dial->server); /* libcurl reports a bad URL. */
        (void)url_place_read_proxy(proxy, &dial->proxy);
    }
    if (dial->node != NULL && node_name_is_of_login(dial->node)) {
        dial->uses_login_name = true;
        node_name_use(dial->node, easy, options->url, true);
    }
    curl_easy_setopt(easy, CURLOPT_PRIVATE, dial);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, dial->detail);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_PROXY, proxy);
    curl_easy_setopt(easy, CURLOPT_NOPROXY, ""); /* With that, it ignores the environment. */
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)dial->connect_ms);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)dial->timeout_ms);
    curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, dial->sends_once ? JUST_WORKED_S : IDLE_S);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_cb);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, dial);
    curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, request_cb);
    curl_easy_setopt(easy, CURLOPT_PREREQDATA, dial);
}

void dial_set_headers(struct dial *dial, struct curl_slist *headers)
{
    if (dial->node != NULL) {
        dial->host_header = (struct curl_slist){node_name_host_header(dial->node), headers};
        headers = &dial->host_header;
    }
    curl_easy_setopt(dial->easy, CURLOPT_HTTPHEADER, headers);
}

void dial_forbid(struct dial *dial)
{
    dial->server.host[0] = dial->proxy.host[0] = '\0';
    curl_easy_setopt(dial->easy, CURLOPT_URL, "refused://host");
}

/* libcurl counts whole seconds, keeps a connection that is exactly as old as the limit, and takes 0
 * for no limit. */
static void limit_age(const struct dial *dial)
{
    uint64_t most_ms = kept_connection_age_max_ms(dial->server.host, dial->server.port);
    long most_s = (long)(most_ms / 1000) - 1;

    if (most_s > 0) {
        curl_easy_setopt(dial->easy, CURLOPT_MAXLIFETIME_CONN, most_s);
    } else {
        curl_easy_setopt(dial->easy, CURLOPT_FRESH_CONNECT, 1L);
    }
}

static void start_after_lookup(struct dial *dial)
{
    dial->is_looking = !look_up(dial);
    if (!dial->is_looking) {
        stop_stepping(dial);
        limit_age(dial);
        dial->began_ms = clock_monotonic_ms();
        CHECK(curl_multi_add_handle(dial->multi, dial->easy) == CURLM_OK);
    }
}

void dial_start(struct dial *dial, CURLM *multi, struct list *connecting)
{
    dial->multi = multi;
    dial->connecting = connecting;
    dial->began_ms = clock_monotonic_ms();
    list_append(connecting, &dial->link);
    start_after_lookup(dial);
}

unsigned dial_step_ms(const struct list *connecting)
{
    const struct dial *newest = container_of(connecting->previous, struct dial, link);

    PRE(!list_is_empty(connecting));
    return newest->is_looking && clock_monotonic_ms() - newest->began_ms < STEP_MS ? QUICK_STEP_MS
                                                                                   : STEP_MS;
}

void dial_step(struct list *connecting)
{
    for (struct list *item = connecting->next, *next; item != connecting; item = next) {
        struct dial *dial = container_of(item, struct dial, link);

        next = item->next;
        if (dial->is_looking) {
            start_after_lookup(dial);
        } else if (!notice_connection(dial)) {
            end_late_attempts(dial);
        }
    }
}

bool dial_is_looking(const struct dial *dial)
{
    return dial->is_looking;
}

void dial_note_timeout(const struct dial *dial)
{
    kept_connections_doubt(dial->server.host, dial->server.port);
    if (dial->avoids_hung && dial->is_accepted && dial->has_other_addresses) {
        dead_address_note((const struct sockaddr *)&dial->accepted_by, true);
    }
}

void dial_end(struct dial *dial)
{
    if (dial->multi != NULL) {
        curl_multi_remove_handle(dial->multi, dial->easy);
        stop_stepping(dial);
        forget_addresses(dial);
        dial->multi = NULL;
        dial->is_looking = false;
    }
}

/* --- the end ---------------------------------------------------------------------------------- */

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

/* Returns true if the transfer has started again. */
static bool try_again(struct dial *dial, CURLcode code)
{
    uint64_t now_ms = clock_monotonic_ms();
    bool is_unconnected = code == CURLE_COULDNT_CONNECT && may_pass_over(dial);
    bool starts_afresh = is_unconnected && needs_fresh_start(dial);
    bool needs_patience = is_unconnected && dial->has_passed_over && !dial->has_alternative;
    bool needs_other_name = code == CURLE_PEER_FAILED_VERIFICATION && dial->node != NULL &&
                            !dial->has_changed_name && !dial->has_sent;
    uint64_t used_ms = starts_afresh ? 0 : now_ms - dial->began_ms;

    if ((!starts_afresh && !needs_patience && !needs_other_name) ||
        !is_within(dial->connect_ms, used_ms) || !is_within(dial->timeout_ms, used_ms)) {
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
    shorten(dial->easy, CURLOPT_CONNECTTIMEOUT_MS, dial->connect_ms, used_ms);
    shorten(dial->easy, CURLOPT_TIMEOUT_MS, dial->timeout_ms, used_ms);
    CHECK(curl_multi_add_handle(dial->multi, dial->easy) == CURLM_OK);
    return true;
}

/* libcurl names no cause for a failed connect(), and nothing helpful for a silent TLS handshake.
 * Its texts also have measured times, so that the same fault would never look the same twice. */
static void explain(struct dial *dial)
{
    const struct url_place *next = dial->proxy.host[0] != '\0' ? &dial->proxy : &dial->server;
    bool is_late = dial->code == CURLE_OPERATION_TIMEDOUT && !dial->has_sent;
    bool is_unconnected = dial->code == CURLE_COULDNT_CONNECT || (is_late && !dial->is_accepted);
    struct reason *why = &dial->failure;
    long system_error = 0;

    if (dial->code == CURLE_COULDNT_RESOLVE_HOST || dial->code == CURLE_COULDNT_RESOLVE_PROXY) {
        dial->code = dial->is_lookup_late ? CURLE_OPERATION_TIMEDOUT : dial->code;
        return; /* The resolver has given the reason. */
    }
    curl_easy_getinfo(dial->easy, CURLINFO_OS_ERRNO, &system_error);
    why->text[0] = '\0';
    if (is_unconnected && next->host[0] != '\0') {
        /* An attempt that was passed over has no error, and one that was ended looks reset. */
        bool is_silent = is_late || system_error == 0 || system_error == ECONNRESET;

        (void)fail_errno(why, is_silent ? ETIMEDOUT : (int)system_error,
                         "could not connect to %s:%u", next->host, next->port);
    } else if (is_late && url_place_has_tls(next)) {
        reason_set(why, "the TLS handshake with %s:%u timed out: " STREAM_STALLED, next->host,
                   next->port);
    } else if (dial->code == CURLE_OPERATION_TIMEDOUT && dial->has_sent && dial->timeout_ms > 0) {
        reason_set(why, "the request timed out after %g s", (double)dial->timeout_ms / 1000);
    } else if (dial->code == CURLE_ABORTED_BY_CALLBACK && dial->sends_once) {
        reason_set(why, "the connection was closed without a response");
    }
}

struct dial *dial_next_ended(CURLM *multi)
{
    const CURLMsg *message;
    int left;

    while ((message = curl_multi_info_read(multi, &left)) != NULL) {
        CURLcode code = message->data.result;
        char *data = NULL;
        struct dial *dial;

        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &data);
        dial = (void *)data;
        if (message->msg == CURLMSG_DONE && !try_again(dial, code)) {
            dial->code = code;
            explain(dial);
            if (code == CURLE_OPERATION_TIMEDOUT) {
                dial_note_timeout(dial);
            }
            return dial;
        }
    }
    return NULL;
}

const char *dial_error(const struct dial *dial)
{
    return dial->failure.text[0] != '\0' ? dial->failure.text
           : dial->detail[0] != '\0'     ? dial->detail
                                         : curl_easy_strerror(dial->code);
}
