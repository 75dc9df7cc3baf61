#include "base/dead_address.h"

#include "base/assert.h"
#include "base/clock.h"

#include <netinet/in.h>
#include <pthread.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

constexpr int ENTRIES_MAX = 64;

struct entry {
    struct sockaddr_in6 address; /* An IPv4 address fills only the start. */
    uint64_t until_ms;           /* Monotonic. */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct entry entries[ENTRIES_MAX];

static size_t size_of(const struct sockaddr *address)
{
    return address->sa_family == AF_INET6  ? sizeof(struct sockaddr_in6)
           : address->sa_family == AF_INET ? offsetof(struct sockaddr_in, sin_zero)
                                           : 0;
}

static struct entry *find(const struct sockaddr *address)
{
    size_t size = size_of(address);

    for (size_t i = 0; size > 0 && i < ENTRIES_MAX; i++) {
        if (memcmp(&entries[i].address, address, size) == 0) {
            return &entries[i];
        }
    }
    return NULL;
}

static struct entry *replace_oldest(const struct sockaddr *address)
{
    struct entry *oldest = &entries[0];

    for (size_t i = 1; i < ENTRIES_MAX; i++) {
        oldest = entries[i].until_ms < oldest->until_ms ? &entries[i] : oldest;
    }
    *oldest = (struct entry){};
    memcpy(&oldest->address, address, size_of(address));
    return oldest;
}

static void pass_over_until(const struct sockaddr *address, uint64_t until_ms)
{
    struct entry *entry;

    CHECK(pthread_mutex_lock(&lock) == 0);
    entry = find(address);
    if (entry == NULL && until_ms > 0) {
        entry = replace_oldest(address);
    }
    if (entry != NULL) {
        entry->until_ms = until_ms;
    }
    CHECK(pthread_mutex_unlock(&lock) == 0);
}

void dead_address_note(const struct sockaddr *address, bool is_dead)
{
    pass_over_until(address, is_dead ? clock_monotonic_ms() + DEAD_ADDRESS_KEPT_MS : 0);
}

void dead_address_avoid(const struct sockaddr *address)
{
    pass_over_until(address, UINT64_MAX);
}

bool dead_address_is_known(const struct sockaddr *address)
{
    const struct entry *entry;
    bool is_known;

    CHECK(pthread_mutex_lock(&lock) == 0);
    entry = find(address);
    is_known = entry != NULL && clock_monotonic_ms() < entry->until_ms;
    CHECK(pthread_mutex_unlock(&lock) == 0);
    return is_known;
}
