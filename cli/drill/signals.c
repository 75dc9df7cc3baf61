#include "cli/drill/signals.h"

#include "base/error.h"

#include <time.h>

void drill_signals(sigset_t *out)
{
    sigemptyset(out);
    sigaddset(out, SIGINT);
    sigaddset(out, SIGTERM);
    sigaddset(out, SIGHUP); /* The terminal is gone. */
}

enum error drill_sleep(uint64_t ms, struct reason *why)
{
    const struct timespec time = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};
    sigset_t wanted;

    drill_signals(&wanted);
    return sigtimedwait(&wanted, NULL, &time) > 0 ? fail(why, ERROR_CANCELED, "interrupted") : OK;
}
