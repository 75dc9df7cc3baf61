#include "cli/events/paused.h"

#include "cli/report.h"

#include <inttypes.h>

void cli_paused_webhooks_print(int64_t n)
{
    if (n > 0) {
        cli_line("%" PRId64 " webhook%s paused: no event is sent until you run `caisson webhook "
                 "update NAME --paused no`.",
                 n, n == 1 ? " is" : "s are");
    }
}
