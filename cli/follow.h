#ifndef CLI_FOLLOW_H
#define CLI_FOLLOW_H

#include "base/error.h"
#include "cli/client.h"

/* Reads a list that grows, such as the audit trail, once or with --follow. */

struct cli_follow {
    const struct cli_client *client;
    /* A GET with a page_cb, which prints each page. Each round begins at its `after`, so the
     * callback must update the text to which that points. */
    struct cli_call call;
    bool is_endless; /* Keep asking for new items, and wait while the server is down. */
    bool is_over;    /* The callback may set this to end it. */
};

/* Returns an exit code, after a message if it is not CLI_OK. */
[[nodiscard]] int cli_follow(const struct cli_follow *follow);

#endif
