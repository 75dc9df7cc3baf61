#include "raft/exclusion.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/log.h"
#include "raft/core.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

/* The name of the file is the exclusion. Its content is only a more exact finding, so an empty
 * file, which even a full disk takes, is enough. */
static const struct {
    const char *file, *finding;
} kinds[EXCLUSION_N] = {
    [EXCLUSION_CONTRADICTED] = {"log/contradicted",
                                "the other nodes lack changes that the cluster had acknowledged, "
                                "so the disk of one of them was probably restored from an old "
                                "image"},
    [EXCLUSION_DELETED] = {"log/deleted", "this node was removed from the cluster"},
    [EXCLUSION_CLONED] = {"log/cloned", "this data directory is a copy: another process runs as "
                                        "the same node"},
    [EXCLUSION_REVERTED] = {"log/reverted", "this data directory was rolled back"},
    [EXCLUSION_DAMAGED] = {"log/damaged", "the log of this node is damaged"},
    [EXCLUSION_SHUT_OUT] = {"log/shut-out",
                            "this node is shut out: the other nodes have certificates that it does "
                            "not trust, as after `caisson ca forget --force` or a recovery"},
    [EXCLUSION_STRANDED] = {"log/stranded", "this node is stranded: an unrelated cluster runs at "
                                            "the addresses of the other nodes"},
};

static void path_of(const char *directory, const char *name, char path[PATH_MAX])
{
    CHECK(snprintf(path, PATH_MAX, "%s/%s", directory, name) < PATH_MAX);
}

bool exclusion_is_provisional(enum exclusion kind)
{
    return kind == EXCLUSION_DAMAGED || kind == EXCLUSION_SHUT_OUT || kind == EXCLUSION_STRANDED;
}

static void read_finding(const char *path, enum exclusion kind, struct reason *finding)
{
    struct buffer text;
    /* The file of a contradiction may hold outdated advice, so its text is not used. */
    bool is_read = durable_read("", path, sizeof finding->text, &text, NULL) == OK &&
                   text.size > 0 && kind != EXCLUSION_CONTRADICTED;

    reason_set(finding, "%s", is_read ? buffer_string(&text) : kinds[kind].finding);
    buffer_release(&text);
}

enum exclusion exclusion_read(const char *directory, struct reason *finding)
{
    char path[PATH_MAX];

    for (enum exclusion kind = EXCLUSION_NONE + 1; kind < EXCLUSION_N; kind++) {
        path_of(directory, kinds[kind].file, path);
        if (access(path, F_OK) == 0) {
            read_finding(path, kind, finding);
            return kind;
        }
    }
    return EXCLUSION_NONE;
}

enum error exclusion_store(const char *directory, enum exclusion kind, const char *finding,
                           struct reason *why)
{
    char log[PATH_MAX], path[PATH_MAX];
    enum error error;
    int file;

    PRE(kind > EXCLUSION_NONE && kind < EXCLUSION_N);
    path_of(directory, "log", log);
    path_of(directory, kinds[kind].file, path);
    error = durable_make_directory(log, why);
    if (error != OK) {
        return error;
    }
    file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (file < 0) {
        return fail_errno(why, errno, "create %s", path);
    }
    if (finding != NULL && durable_write_at(file, bytes_of_string(finding), 0, NULL) == OK) {
        (void)fsync(file);
    }
    close(file);
    return durable_sync_directory(log, why);
}

void exclusion_lift(const char *directory, enum exclusion kind)
{
    char path[PATH_MAX];

    PRE(exclusion_is_provisional(kind));
    path_of(directory, kinds[kind].file, path);
    (void)unlink(path); /* If it stays or returns, the next start lifts it again. */
}

[[noreturn]] void exclusion_stop(const struct consensus *consensus, enum exclusion kind,
                                 const char *format, ...)
{
    struct reason finding, advice = {""}, why;
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(finding.text, sizeof finding.text, format, arguments);
    va_end(arguments);
    if (exclusion_store(consensus->directory, kind, finding.text, &why) != OK) {
        LOG_ERROR("do not start this node again, because it cannot record why it stops: %s",
                  why.text);
    }
    if (consensus->advise != NULL) {
        consensus->advise(consensus->data, kind, &advice);
    }
    fail_stop("%s. %s", finding.text, advice.text);
}

[[noreturn]] void exclusion_stop_contradicted(const struct consensus *consensus)
{
    exclusion_stop(consensus, EXCLUSION_CONTRADICTED, "%s", kinds[EXCLUSION_CONTRADICTED].finding);
}
