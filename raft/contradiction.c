#include "raft/contradiction.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/log.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define MARK "contradicted"

static const char explanation[] =
    "the other nodes lack changes that the cluster had acknowledged, so the disk of one of them "
    "was probably restored from an old image. Do not empty this node's data directory: it may have "
    "the only copy. Stop the others, and run `caisson cluster recover` here. Keep their "
    "directories, because the recovery discards the changes that they have accepted since";

_Noreturn void contradiction_stop(const char *directory)
{
    char log[PATH_MAX];
    struct reason why;

    snprintf(log, sizeof log, "%s/log", directory);
    if (durable_write(log, MARK, 0600, bytes_of_string(explanation), &why) != OK) {
        LOG_ERROR("do not start this node again, because it cannot record why it stops: %s",
                  why.text);
    }
    fail_stop("%s", explanation);
}

enum error contradiction_check(const char *directory, struct reason *why)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/log/" MARK, directory);
    return access(path, F_OK) == 0 ? fail(why, ERROR_DENIED, "%s", explanation) : OK;
}
