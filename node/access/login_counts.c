#include "node/access/login_counts.h"

#include "base/assert.h"
#include "base/memory.h"
#include "store/catalog/access/providers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

struct counter {
    char provider[PROVIDER_NAME_MAX + 1];
    uint64_t n[LOGIN_RESULTS];
};

struct login_counts {
    uv_mutex_t lock;
    struct counter counters[PROVIDERS_MAX];
};

struct login_counts *login_counts_open(void)
{
    struct login_counts *counts = memory_zero(sizeof *counts);

    CHECK(uv_mutex_init(&counts->lock) == 0);
    return counts;
}

void login_counts_close(struct login_counts *counts)
{
    uv_mutex_destroy(&counts->lock);
    free(counts);
}

void login_counts_add(struct login_counts *counts, const char *provider, enum login_result result)
{
    struct counter *counter = counts->counters;

    uv_mutex_lock(&counts->lock);
    while (counter < &counts->counters[PROVIDERS_MAX - 1] && counter->provider[0] != '\0' &&
           strcmp(counter->provider, provider) != 0) {
        counter++;
    }
    if (strcmp(counter->provider, provider) != 0) {
        *counter = (struct counter){.n = {}};
        snprintf(counter->provider, sizeof counter->provider, "%s", provider);
    }
    counter->n[result]++;
    uv_mutex_unlock(&counts->lock);
}

void login_counts_walk(struct login_counts *counts, login_counts_visit visit, void *data)
{
    static const char *const names[LOGIN_RESULTS] = {"right", "wrong", "denied", "silent",
                                                     "too_many"};

    uv_mutex_lock(&counts->lock);
    for (size_t i = 0; i < PROVIDERS_MAX && counts->counters[i].provider[0] != '\0'; i++) {
        for (int result = 0; result < LOGIN_RESULTS; result++) {
            visit(data, counts->counters[i].provider, names[result], counts->counters[i].n[result]);
        }
    }
    uv_mutex_unlock(&counts->lock);
}
