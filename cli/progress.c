#include "cli/progress.h"

#include "base/assert.h"
#include "base/clock.h"
#include "cli/quantity.h"
#include "cli/terminal.h"

#include <stdarg.h>
#include <stdio.h>

constexpr unsigned DRAWN_NS = 250000000;
constexpr int SAMPLES = 20; /* The rate is that of so many drawings: five seconds. */

bool progress_is_shown(void)
{
    return terminal_has_status();
}

void progress_format(const struct progress *progress, uint64_t rate, char text[PROGRESS_TEXT_MAX])
{
    uint64_t done = progress->done, all = progress->all;
    bool has_total = all > 0 && done <= all;
    int at = snprintf(text, PROGRESS_TEXT_MAX, "%.40s  %s", progress->what, CLI_SIZE(done));

    if (has_total && progress->is_growing) {
        at += snprintf(text + at, PROGRESS_TEXT_MAX - (size_t)at, " of %s so far", CLI_SIZE(all));
    } else if (has_total) {
        at += snprintf(text + at, PROGRESS_TEXT_MAX - (size_t)at, " of %s  %d%%", CLI_SIZE(all),
                       (int)(100.0 * (double)done / (double)all));
    }
    if (rate > 0) {
        at += snprintf(text + at, PROGRESS_TEXT_MAX - (size_t)at, "  %s/s", CLI_SIZE(rate));
    }
    if (rate > 0 && has_total && done < all && (all - done) / rate < UINT32_MAX) {
        snprintf(text + at, PROGRESS_TEXT_MAX - (size_t)at, "  %s left",
                 CLI_DURATION(((all - done - 1) / rate + 1) * 1000));
    }
}

static void draw(struct progress *progress, uint64_t rate)
{
    char text[PROGRESS_TEXT_MAX];

    progress_format(progress, rate, text);
    terminal_status(text);
}

static void keep_drawing(void *argument)
{
    struct progress *progress = argument;
    struct sample {
        uint64_t ms, moved;
    } samples[SAMPLES] = {{clock_monotonic_ms(), 0}};

    uv_mutex_lock(&progress->lock);
    for (size_t n = 1; !progress->is_over; n++) {
        struct sample old = samples[n < SAMPLES ? 0 : n % SAMPLES], *now = &samples[n % SAMPLES];

        (void)uv_cond_timedwait(&progress->ended, &progress->lock, DRAWN_NS);
        *now = (struct sample){clock_monotonic_ms(), progress->moved};
        draw(progress, now->ms > old.ms ? (now->moved - old.moved) * 1000 / (now->ms - old.ms) : 0);
    }
    uv_mutex_unlock(&progress->lock);
}

void progress_begin(struct progress *progress, const char *what, uint64_t all)
{
    *progress = (struct progress){.all = all, .what = what, .is_shown = progress_is_shown()};
    if (progress->is_shown) {
        draw(progress, 0);
        CHECK(uv_mutex_init(&progress->lock) == 0);
        CHECK(uv_cond_init(&progress->ended) == 0);
        CHECK(uv_thread_create(&progress->thread, keep_drawing, progress) == 0);
    }
}

void progress_end(struct progress *progress)
{
    if (!progress->is_shown) {
        return;
    }
    uv_mutex_lock(&progress->lock);
    progress->is_over = true;
    uv_cond_signal(&progress->ended);
    uv_mutex_unlock(&progress->lock);
    CHECK(uv_thread_join(&progress->thread) == 0);
    uv_cond_destroy(&progress->ended);
    uv_mutex_destroy(&progress->lock);
    progress->is_shown = false;
    terminal_status("");
}

uint64_t progress_add(struct progress *progress, uint64_t bytes)
{
    progress->done += bytes;
    return progress->moved += bytes;
}

void progress_take_back(struct progress *progress, uint64_t bytes)
{
    progress->done -= bytes;
}

void progress_expect(struct progress *progress, uint64_t bytes)
{
    progress->all += bytes;
    progress->is_growing = true;
}

void progress_item_add(struct progress_item *item, uint64_t bytes)
{
    item->at += bytes;
    (void)progress_add(item->progress, bytes);
}

void progress_item_seek(struct progress_item *item, uint64_t at)
{
    if (at < item->at) {
        progress_take_back(item->progress, item->at - at);
    } else {
        item->progress->done += at - item->at;
    }
    item->at = at;
}

void progress_wait(uint64_t began_ms, const char *format, ...)
{
    char text[TERMINAL_STATUS_MAX];
    uint64_t seconds = (clock_monotonic_ms() - began_ms) / 1000;
    int at = snprintf(text, sizeof text, "%s  ", CLI_DURATION(seconds * 1000));
    va_list args;

    va_start(args, format);
    vsnprintf(text + at, sizeof text - (size_t)at, format, args);
    va_end(args);
    terminal_status(text);
}

void progress_wait_end(void)
{
    terminal_status("");
}
