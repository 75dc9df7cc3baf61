#include "cli/node_search.h"

#include "base/clock.h"
#include "base/dead_address.h"
#include "base/kept_connection.h"
#include "base/resolver.h"
#include "node/core/host.h"
#include "node/core/peers/dial.h"
#include "node/core/peers/environment_proxy.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

constexpr int SEARCH_MS = 5700; /* Three dead nodes cost less than two seconds each. */
constexpr int PAUSE_MS = 200;
constexpr int CANDIDATES_MAX = 64;

struct candidate {
    const char *url;
    union ip_address address;
    socklen_t size; /* 0: the name has no address, or a proxy resolves it. */
    enum member_state state;
    bool was_avoided, is_avoided; /* Before and after the search. */
    bool has_answered;            /* It was asked, and did not seem dead. */
    bool is_due;                  /* It is to be asked, or asked again. */
};

struct search {
    node_search_ask *ask;
    const void *data;
    struct candidate all[CANDIDATES_MAX];
    struct pollfd sockets[CANDIDATES_MAX]; /* These candidates have not accepted yet. */
    size_t n;
    bool has_asked, is_patient; /* See limit_ms(). */
    uint64_t began_ms;          /* When the wait for the first silent address began. */
};

/* An address that several URLs lead to is a candidate only once. */
static void add(struct search *search, const char *url, const union ip_address *at)
{
    struct candidate new = {.url = url, .state = MEMBER_SILENT};
    bool is_new = search->n < CANDIDATES_MAX;

    if (at != NULL) {
        new.size = ip_address_size(at);
        new.address = *at;
        new.was_avoided = new.is_avoided = dead_address_is_known(&at->any);
    }
    for (size_t i = 0; i < search->n; i++) {
        is_new &= at != NULL ? memcmp(&search->all[i].address, at, new.size) != 0
                             : strcmp(search->all[i].url, url) != 0;
    }
    if (is_new) {
        search->sockets[search->n].fd = -1;
        search->all[search->n++] = new;
    }
}

/* *found stays empty if the name has no address, or a proxy resolves it. */
static void look_up(const char *url, bool waits, struct resolved *found)
{
    struct url_place server;

    found->n = 0;
    if (url_place_read(url, &server) && environment_proxy(url, NULL) == NULL) {
        /* libcurl does not ask the resolver for localhost and the names below it. */
        const char *host = host_name_is_loopback(bytes_of_string(server.host)) ? "127.0.0.1"
                                                                               : server.host;

        if ((waits ? resolver_find_waiting : resolver_find)(host, server.port, found, NULL) != OK) {
            found->n = 0;
        }
    }
}

static void add_addresses(struct search *search, const char *url)
{
    struct resolved found;
    size_t n = search->n;

    look_up(url, true, &found);
    add(search, url, found.n > 0 ? &found.all[0] : NULL);
    for (size_t i = 1; i < found.n; i++) {
        add(search, url, &found.all[i]);
    }
    /* One IPv4 and one IPv6 address are taken for one machine. */
    search->n -= search->n == n + 2 && search->all[n].size != search->all[n + 1].size;
}

static void avoid(const struct candidate *candidate, bool is_avoided)
{
    if (candidate->size > 0 && is_avoided) {
        dead_address_avoid(&candidate->address.any);
    } else {
        dead_address_note(&candidate->address.any, false);
    }
}

/* Returns true if the candidate is usable. */
static bool try_out(struct search *search, struct candidate *candidate)
{
    struct url_place server;

    for (const struct candidate *other = search->all; other < search->all + search->n; other++) {
        if (other->url == candidate->url) {
            avoid(other, other != candidate);
        }
    }
    candidate->state = search->ask(candidate->url, search->data);
    candidate->has_answered = !dead_address_is_known(&candidate->address.any);
    candidate->is_avoided = candidate->state != MEMBER_PROVEN;
    avoid(candidate, candidate->is_avoided);
    if (candidate->is_avoided && url_place_read(candidate->url, &server)) {
        kept_connections_doubt(server.host, server.port); /* They lead to this address. */
    }
    search->is_patient &= search->has_asked || candidate->state != MEMBER_NOT_READY;
    search->has_asked = true;
    candidate->is_due = search->is_patient &&
                        (candidate->state == MEMBER_NOT_READY || candidate->state == MEMBER_SLOW);
    return !candidate->is_avoided;
}

/* Returns the URL of the usable candidate, or NULL. Then all urls have their candidates. */
static const char *ask_in_turn(struct search *search, const json_t *urls)
{
    bool has_dead = false;

    for (size_t i = 0, next = 0; i < json_array_size(urls); i++) {
        for (size_t k = 1; i == 1 && k < json_array_size(urls); k++) { /* All at once. */
            look_up(json_string_value(json_array_get(urls, k)), false, &(struct resolved){});
        }
        add_addresses(search, json_string_value(json_array_get(urls, i)));
        if (json_array_size(urls) == 1 && search->n == 1) {
            return search->all[0].url;
        }
        for (; next < search->n; next++) {
            struct candidate *candidate = &search->all[next];

            /* Once an address seems dead, the search connects to all remaining ones at once. */
            if (candidate->was_avoided || (has_dead && candidate->size > 0)) {
                continue;
            }
            if (try_out(search, candidate)) {
                return candidate->url;
            }
            has_dead |= !candidate->has_answered;
            search->began_ms = has_dead ? search->began_ms : clock_monotonic_ms();
        }
    }
    return NULL;
}

/* Returns a socket that is connecting to the candidate, or -1 if that has failed already. */
static int begin_connection(const struct candidate *candidate)
{
    int fd =
        socket(candidate->address.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (fd >= 0 && connect(fd, &candidate->address.any, candidate->size) != 0 &&
        errno != EINPROGRESS) {
        close(fd);
        return -1;
    }
    return fd;
}

/* Returns true if any candidate has accepted its connection, which makes it due. */
static bool collect(struct search *search, int wait_ms)
{
    bool has_accepted = false;

    (void)poll(search->sockets, search->n, wait_ms);
    for (size_t i = 0; i < search->n; i++) {
        if (search->sockets[i].revents == POLLOUT) {
            search->all[i].is_due = has_accepted = true;
            search->all[i].is_avoided = search->all[i].was_avoided;
        }
        if (search->sockets[i].revents != 0) {
            close(search->sockets[i].fd);
            search->sockets[i] = (struct pollfd){.fd = -1};
        }
    }
    return has_accepted;
}

/* The search waits up to 5.7 seconds for slow addresses, or for the election after the loss of the
 * first node. The wait is shorter if the first node that the command asks does respond, but reports
 * that it is not ready. The search then allows only 1.9 seconds for each address that has not
 * responded, and no time for one that was already avoided before the search. */
static uint64_t limit_ms(const struct search *search)
{
    uint64_t sum_ms = 0;

    for (size_t i = 0; i < search->n; i++) {
        if (search->all[i].is_due || search->sockets[i].fd >= 0) {
            sum_ms += search->is_patient           ? SEARCH_MS
                      : search->all[i].was_avoided ? 0
                                                   : SEARCH_MS / 3;
        }
    }
    return sum_ms < SEARCH_MS ? sum_ms : SEARCH_MS;
}

/* Returns the URL of the usable candidate, or NULL. */
static const char *ask_as_they_accept(struct search *search)
{
    uint64_t opened_ms = clock_monotonic_ms();

    for (size_t i = 0; i < search->n; i++) {
        struct candidate *candidate = &search->all[i];

        if (!candidate->has_answered) {
            search->sockets[i] =
                (struct pollfd){.fd = begin_connection(candidate), .events = POLLOUT};
            candidate->is_avoided = true;
        }
    }
    for (;;) {
        uint64_t now_ms, end_ms;

        for (size_t i = 0; i < search->n; i++) {
            if (search->all[i].is_due && try_out(search, &search->all[i])) {
                return search->all[i].url;
            }
        }
        if (collect(search, 0)) { /* It is unknown how long these took. */
            continue;
        }
        now_ms = clock_monotonic_ms();
        end_ms = search->began_ms + limit_ms(search);
        if (now_ms >= end_ms) {
            return NULL;
        }
        if (collect(search, end_ms - now_ms < PAUSE_MS ? (int)(end_ms - now_ms) : PAUSE_MS)) {
            dial_note_slowness(clock_monotonic_ms() - opened_ms);
        }
    }
}

struct node_search_result node_search(const json_t *urls, node_search_ask *ask, const void *data)
{
    struct search search = {
        .ask = ask, .data = data, .is_patient = true, .began_ms = clock_monotonic_ms()};
    const char *found = ask_in_turn(&search, urls);
    bool has_silent = false;

    found = found != NULL ? found : ask_as_they_accept(&search);
    for (size_t i = 0; i < search.n; i++) {
        const struct candidate *candidate = &search.all[i];

        avoid(candidate,
              candidate->is_avoided && (found != NULL || candidate->state == MEMBER_SILENT));
        if (search.sockets[i].fd >= 0) {
            has_silent = true;
            close(search.sockets[i].fd);
        }
    }
    return (struct node_search_result){found, search.all[0].state, found == NULL && has_silent};
}
