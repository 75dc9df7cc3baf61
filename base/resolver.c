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
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <resolv.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

constexpr int NAMES_MAX = 256;
constexpr int NAME_MAX_SIZE = 256;
constexpr unsigned FRESH_MS = 5000;
constexpr unsigned OLD_MS = 30000; /* A newer answer is then worth ASKING_MS. */
constexpr unsigned REFRESH_MS = 20000;
constexpr unsigned UNUSED_MS = 24 * 3600 * 1000; /* A name is then no longer refreshed. */
constexpr unsigned AGAIN_MS = 1000;              /* After a failure or a resolver_expire(). */
constexpr unsigned ASKING_MS = 500;
constexpr unsigned FIRST_MS =
    60000; /* glibc waits for a dead name server once for each search domain. */
constexpr unsigned PREFERRED_MS = 60000;
constexpr unsigned WAIT_STEP_US = 2000;

struct name {
    char text[NAME_MAX_SIZE]; /* "": free. */
    struct resolved found;    /* Without ports. */
    size_t chosen;
    bool is_looking, is_answered;
    bool is_silent; /* The last lookup timed out. */
    uint64_t asked_ms, answered_ms, due_ms, used_ms;
    int code; /* The result of the last getaddrinfo(). */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct name names[NAMES_MAX];
/* The line of resolv.conf whose name server is asked first. */
static _Atomic unsigned preferred;
static _Atomic uint64_t preferred_until_ms;

static void table_lock(void)
{
    CHECK(pthread_mutex_lock(&lock) == 0);
}

static void table_unlock(void)
{
    CHECK(pthread_mutex_unlock(&lock) == 0);
}

socklen_t ip_address_size(const union ip_address *address)
{
    return address->any.sa_family == AF_INET ? sizeof address->four : sizeof address->six;
}

/* --- asking the system ------------------------------------------------------------------------ */

/* Each thread has its own _res, which getaddrinfo() uses. An IPv6 server is in the second array. */
static bool prefer_server(unsigned line)
{
    struct sockaddr_in6 *six;
    struct sockaddr_in four;

    if (line == 0 || res_init() != 0 || line >= (unsigned)_res.nscount) {
        return false;
    }
    four = _res.nsaddr_list[0];
    six = _res._u._ext.nsaddrs[0];
    _res.nsaddr_list[0] = _res.nsaddr_list[line];
    _res._u._ext.nsaddrs[0] = _res._u._ext.nsaddrs[line];
    _res.nsaddr_list[line] = four;
    _res._u._ext.nsaddrs[line] = six;
    return true;
}

/* glibc waits for a dead name server in every lookup. After such a wait, lookups that somebody is
 * waiting for ask the next server first. That one may have other answers, so its failures do not
 * count, and the next refresh of the name uses the usual order. */
static int ask_system(const char *text, bool is_awaited, struct addrinfo **list)
{
    static const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    uint64_t began_ms = clock_monotonic_ms();
    unsigned line = is_awaited && began_ms < preferred_until_ms ? preferred : 0;
    bool is_reordered = prefer_server(line);
    int code = getaddrinfo(text, NULL, &hints, list);

    if (code != 0) {
        return is_reordered && res_init() == 0 ? getaddrinfo(text, NULL, &hints, list) : code;
    }
    if (_res.retrans > 0 && clock_monotonic_ms() - began_ms >= (uint64_t)_res.retrans * 1000) {
        preferred = is_reordered ? line + 1 : 1;
        preferred_until_ms = clock_monotonic_ms() + PREFERRED_MS;
    }
    return 0;
}

/* --- the table -------------------------------------------------------------------------------- */

static struct name *find_entry(const char *text)
{
    for (size_t i = 0; i < NAMES_MAX; i++) {
        if (strcmp(names[i].text, text) == 0) {
            return &names[i];
        }
    }
    return NULL;
}

/* Compares addresses without their ports. */
static bool is_same_host(const union ip_address *a, const union ip_address *b)
{
    if (a->any.sa_family != b->any.sa_family) {
        return false;
    }
    return a->any.sa_family == AF_INET ? a->four.sin_addr.s_addr == b->four.sin_addr.s_addr
                                       : IN6_ARE_ADDR_EQUAL(&a->six.sin6_addr, &b->six.sin6_addr);
}

/* Connecting a UDP socket sends nothing. */
static bool has_route(const struct addrinfo *address)
{
    int fd = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_connected = fd >= 0 && connect(fd, address->ai_addr, address->ai_addrlen) == 0;

    if (fd >= 0) {
        close(fd);
    }
    return is_connected;
}

static void read_list(const struct addrinfo *list, bool needs_route, struct resolved *out)
{
    for (; list != NULL && out->n < RESOLVER_FOUND_MAX; list = list->ai_next) {
        if ((list->ai_family == AF_INET || list->ai_family == AF_INET6) &&
            (!needs_route || has_route(list))) {
            memcpy(&out->all[out->n++], list->ai_addr, list->ai_addrlen);
        }
    }
}

/* Keep the chosen address as long as the name has it. */
static void take_addresses(struct name *name, const struct resolved *found)
{
    const union ip_address chosen = name->found.all[name->chosen];

    name->found = *found;
    name->chosen = 0;
    for (size_t i = 0; i < found->n; i++) {
        name->chosen = is_same_host(&found->all[i], &chosen) ? i : name->chosen;
    }
}

static void note_answer(struct name *name, int code)
{
    name->is_looking = false;
    name->is_answered = true;
    name->code = code;
    name->answered_ms = clock_monotonic_ms();
    name->is_silent = code == EAI_AGAIN && name->answered_ms - name->asked_ms >= AGAIN_MS;
    name->due_ms = name->answered_ms + (code == 0 ? FRESH_MS : AGAIN_MS);
}

static void *look_up(void *text)
{
    struct resolved found = {.n = 0};
    struct addrinfo *list = NULL;
    struct name *name;
    bool is_awaited;
    int code;

    table_lock();
    name = find_entry(text);
    CHECK(name != NULL && name->is_looking); /* reusable_entry() keeps such an entry. */
    is_awaited = name->found.n == 0;
    table_unlock();
    code = ask_system(text, is_awaited, &list);
    if (code == 0) { /* The error of an address without a route would hide that of the others. */
        read_list(list, true, &found);
        read_list(found.n == 0 ? list : NULL, false, &found);
        freeaddrinfo(list);
    }
    table_lock();
    note_answer(name, code);
    if (code == 0) {
        take_addresses(name, &found);
    }
    table_unlock();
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
        note_answer(name, EAI_MEMORY);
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

static bool is_asking(const struct name *name)
{
    return name->is_looking && clock_monotonic_ms() - name->asked_ms < ASKING_MS;
}

/* Why the entry, which may be NULL, has no address to offer. */
static enum error explain(const struct name *name, const char *host, struct reason *why)
{
    if (name != NULL && !name->is_answered && clock_monotonic_ms() - name->asked_ms < FIRST_MS) {
        return fail(why, ERROR_BUSY, "the name %s is being looked up", host);
    }
    if (name == NULL || !name->is_answered || name->is_silent) {
        return fail(why, ERROR_TIMEOUT,
                    "the name %s cannot be looked up in DNS: no name server responds", host);
    }
    return fail(why, ERROR_UNAVAILABLE, "the name %s cannot be looked up in DNS: %s", host,
                name->code != 0 ? gai_strerror(name->code) : "it has no IP address");
}

void resolver_refresh(void)
{
    uint64_t now;

    table_lock();
    now = clock_monotonic_ms();
    for (struct name *name = names; name < names + NAMES_MAX; name++) {
        if (name->found.n > 0 && !name->is_looking && now - name->answered_ms >= REFRESH_MS &&
            now - name->used_ms < UNUSED_MS) {
            start_lookup(name);
        }
    }
    table_unlock();
}

/* --- all addresses ---------------------------------------------------------------------------- */

static bool read_literal(const char *host, union ip_address *out)
{
    char bare[INET6_ADDRSTRLEN];

    memset(out, 0, sizeof *out);
    host += host[0] == '[';
    if (snprintf(bare, sizeof bare, "%.*s", (int)strcspn(host, "]"), host) >= (int)sizeof bare) {
        return false;
    }
    out->any.sa_family = strchr(bare, ':') != NULL ? AF_INET6 : AF_INET;
    return out->any.sa_family == AF_INET ? inet_pton(AF_INET, bare, &out->four.sin_addr) == 1
                                         : inet_pton(AF_INET6, bare, &out->six.sin6_addr) == 1;
}

/* Someone else may get the address of a name that was deleted. */
static bool has_usable_answer(const struct name *name)
{
    return name->found.n > 0 && name->code != EAI_NONAME && name->code != EAI_NODATA;
}

static enum error find_name(const char *host, struct resolved *out, struct reason *why)
{
    const struct name *name;
    enum error error = OK;

    table_lock();
    name = use_entry(host);
    if (name != NULL && is_asking(name) &&
        (!has_usable_answer(name) || name->asked_ms - name->answered_ms >= OLD_MS)) {
        error = fail(why, ERROR_BUSY, "the name %s is being looked up", host);
    } else if (name != NULL && has_usable_answer(name)) {
        *out = name->found;
    } else {
        error = explain(name, host, why);
    }
    table_unlock();
    return error;
}

enum error resolver_find(const char *host, unsigned port, struct resolved *out, struct reason *why)
{
    enum error error = OK;

    out->n = 0;
    if (host[0] == '\0' || strlen(host) >= NAME_MAX_SIZE) {
        return fail(why, ERROR_UNAVAILABLE, "\"%.60s\" is not a valid host name", host);
    }
    if (read_literal(host, &out->all[0])) {
        out->n = 1;
    } else {
        error = find_name(host, out, why);
    }
    for (size_t i = 0; i < out->n; i++) {
        out->all[i].four.sin_port = htons((uint16_t)port); /* Both families have it there. */
    }
    return error;
}

enum error resolver_find_waiting(const char *host, unsigned port, struct resolved *out,
                                 struct reason *why)
{
    enum error error;

    while ((error = resolver_find(host, port, out, why)) == ERROR_BUSY) {
        usleep(WAIT_STEP_US);
    }
    return error;
}

/* --- one address at a time -------------------------------------------------------------------- */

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

static void print_found(const union ip_address *found, const char *port, char out[RESOLVED_MAX])
{
    char host[INET6_ADDRSTRLEN] = "";

    CHECK(uv_ip_name(&found->any, host, sizeof host) == 0);
    snprintf(out, RESOLVED_MAX, found->any.sa_family == AF_INET ? "%s:%.5s" : "[%s]:%.5s", host,
             port);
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
    if (name != NULL && name->found.n > 0) {
        print_found(&name->found.all[name->chosen], port, out);
    } else {
        error = explain(name, host, why);
    }
    table_unlock();
    return error;
}

enum error resolver_wait(const char *address, char out[RESOLVED_MAX], struct reason *why)
{
    enum error error;

    while ((error = resolver_get(address, out, why)) == ERROR_BUSY) {
        usleep(WAIT_STEP_US);
    }
    return error;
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
    if (name != NULL && name->found.n > 0) {
        name->chosen = (name->chosen + 1) % name->found.n;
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
    bool is_so;

    if (!split(address, host, &port)) {
        return false;
    }
    table_lock();
    name = find_entry(host);
    is_so = name != NULL && is_asking(name);
    table_unlock();
    return is_so;
}

/* Copy an address; ::ffff:10.0.0.1 becomes 10.0.0.1. False: another address family. */
static bool take_plain(const struct sockaddr *from, union ip_address *out, unsigned *port)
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

void resolver_prepare(const char *address)
{
    char host[NAME_MAX_SIZE];
    const char *port;

    if (split(address, host, &port)) {
        table_lock();
        if (find_entry(host) == NULL) {
            (void)use_entry(host);
        }
        table_unlock();
    }
}

bool resolver_may_be(const char *address, const struct sockaddr *wanted)
{
    union ip_address plain;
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
    for (size_t i = 0; !may_be && i < name->found.n; i++) {
        may_be = is_same_host(&name->found.all[i], &plain);
    }
    table_unlock();
    return may_be;
}
