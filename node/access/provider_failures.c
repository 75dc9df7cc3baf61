#include "node/access/provider_failures.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/log.h"
#include "base/memory.h"
#include "store/catalog/access/providers.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr unsigned REPEAT_MS = 60000;

struct slot {
    char provider[PROVIDER_NAME_MAX + 1]; /* "": free. */
    uint64_t used_ms;
    uint64_t logged_ms[FAILURE_KINDS];
    struct provider_failure kinds[FAILURE_KINDS];
};

struct provider_failures {
    uv_mutex_t lock;
    struct slot slots[PROVIDERS_MAX];
};

struct provider_failures *provider_failures_open(void)
{
    struct provider_failures *failures = memory_zero(sizeof *failures);

    CHECK(uv_mutex_init(&failures->lock) == 0);
    return failures;
}

void provider_failures_close(struct provider_failures *failures)
{
    uv_mutex_destroy(&failures->lock);
    free(failures);
}

/* The provider's slot, with used_ms set to now. A new provider takes the least recently used one.
 */
static struct slot *use_slot(struct provider_failures *failures, const char *provider)
{
    struct slot *slot = failures->slots;
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = 1; i < PROVIDERS_MAX && strcmp(slot->provider, provider) != 0; i++) {
        struct slot *other = &failures->slots[i];

        if (other->used_ms < slot->used_ms || strcmp(other->provider, provider) == 0) {
            slot = other;
        }
    }
    if (strcmp(slot->provider, provider) != 0) {
        *slot = (struct slot){.used_ms = 0};
        snprintf(slot->provider, sizeof slot->provider, "%s", provider);
    }
    slot->used_ms = now_ms > slot->used_ms ? now_ms : slot->used_ms;
    return slot;
}

void provider_failed(struct provider_failures *failures, const char *provider,
                     enum failure_kind kind, const char *format, ...)
{
    struct provider_failure *last;
    struct reason reason = {""};
    struct slot *slot;
    va_list args;
    bool is_news;

    va_start(args, format);
    vsnprintf(reason.text, sizeof reason.text, format, args);
    va_end(args);
    controls_hide(reason.text);
    uv_mutex_lock(&failures->lock);
    slot = use_slot(failures, provider);
    last = &slot->kinds[kind];
    is_news = strcmp(last->reason.text, reason.text) != 0 ||
              slot->used_ms - slot->logged_ms[kind] >= REPEAT_MS;
    if (is_news) {
        slot->logged_ms[kind] = slot->used_ms;
    }
    last->n++;
    last->at_ms = slot->used_ms;
    last->over_ms = 0;
    last->reason = reason;
    uv_mutex_unlock(&failures->lock);
    if (is_news) {
        LOG_WARN("%s", reason.text);
    }
}

void provider_worked(struct provider_failures *failures, const char *provider)
{
    struct slot *slot;

    uv_mutex_lock(&failures->lock);
    slot = use_slot(failures, provider);
    for (enum failure_kind kind = 0; kind < FAILURE_KINDS; kind++) {
        slot->kinds[kind].over_ms = slot->used_ms;
    }
    uv_mutex_unlock(&failures->lock);
}

void provider_answered(struct provider_failures *failures, const char *provider)
{
    struct slot *slot;

    uv_mutex_lock(&failures->lock);
    slot = use_slot(failures, provider);
    slot->kinds[FAILURE_SILENT].over_ms = slot->used_ms;
    uv_mutex_unlock(&failures->lock);
}

void provider_failure_stands(struct provider_failures *failures, const char *provider,
                             bool is_standing)
{
    struct slot *slot;

    uv_mutex_lock(&failures->lock);
    slot = use_slot(failures, provider);
    slot->kinds[FAILURE_SETUP].is_standing = is_standing;
    if (!is_standing) {
        slot->kinds[FAILURE_SETUP].over_ms = slot->used_ms;
    }
    uv_mutex_unlock(&failures->lock);
}

const char *failure_kind_name(enum failure_kind kind)
{
    static const char *const names[FAILURE_KINDS] = {"silent", "setup", "person"};

    return names[kind];
}

void provider_failures_walk(struct provider_failures *failures, provider_failures_visit visit,
                            void *data)
{
    uv_mutex_lock(&failures->lock);
    for (size_t i = 0; i < PROVIDERS_MAX; i++) {
        const struct slot *slot = &failures->slots[i];

        if (slot->provider[0] != '\0') {
            visit(data, slot->provider, slot->kinds);
        }
    }
    uv_mutex_unlock(&failures->lock);
}
