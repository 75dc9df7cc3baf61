/* One table for the process. The life of an entry:
 *
 *   free --use_entry()--> looking up --answer or error--> answered --due, expired --> looking up
 *
 * After an error the old addresses stay. Each lookup has its own thread, at most one per name,
 * because getaddrinfo() may take half a minute and cannot be canceled. Other names may reuse an
 * entry without a lookup under way. */

#include "base/resolver.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define NAMES_MAX     64
#define NAME_MAX_SIZE 80
#define FOUND_MAX     8
#define FRESH_MS      5000u
#define AGAIN_MS      1000u /* After a failure or a resolver_expire(). */
#define ASKING_MS     500u
#define WAIT_STEP_US  10000u

struct name {
    char text[NAME_MAX_SIZE]; /* "": free. */
    struct sockaddr_storage found[FOUND_MAX];
    size_t n_found, chosen;
    bool is_looking, is_answered;
    uint64_t asked_ms, answered_ms, due_ms, used_ms;
    char error[80]; /* Why the last lookup failed; "": it succeeded. */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct name names[NAMES_MAX];

static void table_lock(void)
{
    CHECK(pthread_mutex_lock(&lock) == 0);
}

static void table_unlock(void)
{
    CHECK(pthread_mutex_unlock(&lock) == 0);
}

/* --- looking up ------------------------------------------------------------------------------- */

static struct name *find_entry(const char *text)
{
    for (size_t i = 0; i < NAMES_MAX; i++) {
        if (strcmp(names[i].text, text) == 0) {
            return &names[i];
        }
    }
    return NULL;
}

/* Compares IPv4 or IPv6 addresses without their ports. */
static bool is_same_host(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
    if (a->ss_family != b->ss_family) {
        return false;
    }
    return a->ss_family == AF_INET
               ? ((const struct sockaddr_in *)a)->sin_addr.s_addr ==
                     ((const struct sockaddr_in *)b)->sin_addr.s_addr
               : memcmp(&((const struct sockaddr_in6 *)a)->sin6_addr,
                        &((const struct sockaddr_in6 *)b)->sin6_addr, sizeof(struct in6_addr)) == 0;
}

/* Keep the chosen address as long as the name has it. */
static void take_list(struct name *name, const struct addrinfo *list)
{
    struct sockaddr_storage chosen = name->found[name->chosen];
    bool had_one = name->n_found > 0;

    name->n_found = name->chosen = 0;
    for (; list != NULL && name->n_found < FOUND_MAX; list = list->ai_next) {
        struct sockaddr_storage *found = &name->found[name->n_found];

        if (list->ai_family != AF_INET && list->ai_family != AF_INET6) {
            continue;
        }
        memset(found, 0, sizeof *found);
        memcpy(found, list->ai_addr, list->ai_addrlen);
        if (had_one && is_same_host(found, &chosen)) {
            name->chosen = name->n_found;
        }
        name->n_found++;
    }
}

static void take_answer(const char *text, int code, const struct addrinfo *list)
{
    uint64_t now = clock_monotonic_ms();
    struct name *name;

    table_lock();
    name = find_entry(text);
    CHECK(name != NULL && name->is_looking); /* reusable_entry() keeps such an entry. */
    name->is_looking = false;
    name->is_answered = true;
    name->answered_ms = now;
    if (code == 0 && list != NULL) {
        take_list(name, list);
        name->error[0] = '\0';
    } else {
        snprintf(name->error, sizeof name->error, "%s", gai_strerror(code));
    }
    name->due_ms = now + (code == 0 ? FRESH_MS : AGAIN_MS);
    table_unlock();
}

static void *look_up(void *data)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list = NULL;
    char *text = data;
    int code = getaddrinfo(text, NULL, &hints, &list);

    take_answer(text, code, code == 0 ? list : NULL);
    if (code == 0 && list != NULL) {
        freeaddrinfo(list);
    }
    free(text);
    return NULL;
}

static void start_lookup(struct name *name)
{
    char *text = memory_string(name->text);
    pthread_attr_t attributes;
    pthread_t thread;

    CHECK(pthread_attr_init(&attributes) == 0);
    CHECK(pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED) == 0);
    name->is_looking = true;
    name->asked_ms = clock_monotonic_ms();
    if (pthread_create(&thread, &attributes, look_up, text) != 0) {
        name->is_looking = false;
        name->is_answered = true;
        name->due_ms = clock_monotonic_ms() + AGAIN_MS;
        snprintf(name->error, sizeof name->error, "there are too many threads");
        free(text);
    }
    (void)pthread_attr_destroy(&attributes);
}

/* The least recently used entry without a lookup under way. */
static struct name *reusable_entry(void)
{
    struct name *place = NULL;

    for (size_t i = 0; i < NAMES_MAX; i++) {
        if (!names[i].is_looking && (place == NULL || names[i].used_ms < place->used_ms)) {
            place = &names[i];
        }
    }
    return place;
}

/* The host's entry; starts a lookup if one is due. NULL: lookups that do not end fill the table. */
static struct name *use_entry(const char *text)
{
    uint64_t now = clock_monotonic_ms();
    struct name *name = find_entry(text);

    if (name == NULL) {
        name = reusable_entry();
        if (name == NULL) {
            return NULL;
        }
        *name = (struct name){.due_ms = now};
        snprintf(name->text, sizeof name->text, "%s", text);
    }
    name->used_ms = now;
    if (!name->is_looking && now >= name->due_ms) {
        start_lookup(name);
    }
    return name;
}

/* --- asking ----------------------------------------------------------------------------------- */

/* "node-2.example:5100" -> "node-2.example", "5100". False: it has no name. */
static bool split(const char *address, char host[NAME_MAX_SIZE], const char **port)
{
    const char *colon = strrchr(address, ':');

    if (!address_is_name(address) || colon - address >= NAME_MAX_SIZE) {
        return false;
    }
    snprintf(host, NAME_MAX_SIZE, "%.*s", (int)(colon - address), address);
    *port = colon + 1;
    return true;
}

static void print_found(const struct sockaddr_storage *found, const char *port,
                        char out[RESOLVED_MAX])
{
    char host[INET6_ADDRSTRLEN] = "";
    const void *from = found->ss_family == AF_INET
                           ? (const void *)&((const struct sockaddr_in *)found)->sin_addr
                           : (const void *)&((const struct sockaddr_in6 *)found)->sin6_addr;

    CHECK(inet_ntop(found->ss_family, from, host, sizeof host) != NULL);
    snprintf(out, RESOLVED_MAX, found->ss_family == AF_INET ? "%s:%.5s" : "[%s]:%.5s", host, port);
}

enum error resolver_get(const char *address, char out[RESOLVED_MAX], struct reason *why)
{
    enum error error = OK;
    struct name *name;
    char host[NAME_MAX_SIZE];
    const char *port;

    if (!split(address, host, &port)) {
        error = address_check(address, why);
        if (error == OK && snprintf(out, RESOLVED_MAX, "%s", address) >= RESOLVED_MAX) {
            error = fail(why, ERROR_INVALID, "\"%.60s\" is too long for an address", address);
        }
        return error;
    }
    table_lock();
    name = use_entry(host);
    if (name == NULL) {
        error = fail(
            why, ERROR_UNAVAILABLE,
            "the name %s cannot be looked up: the resolver of this machine does not respond", host);
    } else if (name->n_found > 0) {
        print_found(&name->found[name->chosen], port, out);
    } else if (!name->is_answered) {
        error = fail(why, ERROR_BUSY, "the name %s is being looked up", host);
    } else {
        error = fail(why, ERROR_UNAVAILABLE, "the name %s cannot be looked up: %s", host,
                     name->error[0] != '\0' ? name->error : "it has no IP address");
    }
    table_unlock();
    return error;
}

enum error resolver_wait(const char *address, uint64_t limit_ms, char out[RESOLVED_MAX],
                         struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + limit_ms;
    enum error error = resolver_get(address, out, why);

    while (error == ERROR_BUSY && clock_monotonic_ms() < end_ms) {
        usleep(WAIT_STEP_US);
        error = resolver_get(address, out, why);
    }
    return error != ERROR_BUSY
               ? error
               : fail(why, ERROR_TIMEOUT,
                      "%s cannot be looked up: the resolver of this machine does not respond",
                      address);
}

void resolver_expire(const char *address)
{
    struct name *name;
    char host[NAME_MAX_SIZE];
    const char *port;

    if (!split(address, host, &port)) {
        return;
    }
    table_lock();
    name = find_entry(host);
    if (name != NULL && name->n_found > 0) {
        name->chosen = (name->chosen + 1) % name->n_found;
    }
    if (name != NULL && name->due_ms > name->answered_ms + AGAIN_MS) {
        name->due_ms = name->answered_ms + AGAIN_MS;
    }
    if (name != NULL) {
        (void)use_entry(host); /* Start a lookup: the next call may have the answer. */
    }
    table_unlock();
}

bool resolver_is_asking(const char *address)
{
    const struct name *name;
    char host[NAME_MAX_SIZE];
    const char *port;
    bool is_asking;

    if (!split(address, host, &port)) {
        return false;
    }
    table_lock();
    name = find_entry(host);
    is_asking = name != NULL && name->is_looking &&
                clock_monotonic_ms() - name->asked_ms < ASKING_MS;
    table_unlock();
    return is_asking;
}

/* Copy an address; ::ffff:10.0.0.1 becomes 10.0.0.1. False: another address family. */
static bool take_plain(const struct sockaddr *from, struct sockaddr_storage *out, unsigned *port)
{
    struct sockaddr_in four = {.sin_family = AF_INET};
    struct sockaddr_in6 six;

    memset(out, 0, sizeof *out);
    if (from->sa_family == AF_INET) {
        memcpy(&four, from, sizeof four);
    } else if (from->sa_family == AF_INET6) {
        memcpy(&six, from, sizeof six);
        *port = ntohs(six.sin6_port);
        if (!IN6_IS_ADDR_V4MAPPED(&six.sin6_addr)) {
            memcpy(out, &six, sizeof six);
            return true;
        }
        four.sin_port = six.sin6_port;
        memcpy(&four.sin_addr, six.sin6_addr.s6_addr + 12, sizeof four.sin_addr);
    } else {
        return false;
    }
    *port = ntohs(four.sin_port);
    memcpy(out, &four, sizeof four);
    return true;
}

bool resolver_may_be(const char *address, const struct sockaddr *wanted)
{
    struct sockaddr_storage plain;
    const struct name *name;
    char host[NAME_MAX_SIZE];
    bool may_be = false;
    const char *port;
    unsigned wanted_port;

    if (!take_plain(wanted, &plain, &wanted_port) || !split(address, host, &port) ||
        strtoul(port, NULL, 10) != wanted_port) {
        return false;
    }
    table_lock();
    name = use_entry(host);
    if (name == NULL || !name->is_answered) {
        may_be = true;
    }
    for (size_t i = 0; !may_be && i < name->n_found; i++) {
        may_be = is_same_host(&name->found[i], &plain);
    }
    table_unlock();
    return may_be;
}
