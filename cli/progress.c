#include "cli/progress.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/text/byte_size.h"
#include "cli/report.h"

#include <unistd.h>

#define SHOWN_MS 200u

void progress_begin(struct progress *progress, uint64_t all)
{
    *progress = (struct progress){.all = all};
    CHECK(uv_mutex_init(&progress->lock) == 0);
}

uint64_t progress_add(struct progress *progress, uint64_t bytes)
{
    char done[BYTE_SIZE_TEXT_MAX], all[BYTE_SIZE_TEXT_MAX];
    uint64_t now_ms = clock_monotonic_ms(), sum;

    uv_mutex_lock(&progress->lock);
    progress->done += bytes;
    sum = progress->done + progress->vain;
    if (now_ms >= progress->shown_ms + SHOWN_MS && isatty(STDERR_FILENO)) {
        progress->shown_ms = now_ms;
        byte_size_format(progress->done, done);
        byte_size_format(progress->all, all);
        cli_progress("%s of %s ", done, all);
    }
    uv_mutex_unlock(&progress->lock);
    return sum;
}

void progress_take_back(struct progress *progress, uint64_t bytes)
{
    uv_mutex_lock(&progress->lock);
    progress->done -= bytes;
    progress->vain += bytes;
    uv_mutex_unlock(&progress->lock);
}

void progress_end(struct progress *progress)
{
    if (progress->shown_ms > 0) {
        cli_progress("%s", "");
    }
    uv_mutex_destroy(&progress->lock);
}
