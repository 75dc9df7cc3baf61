#include "cli/installed_service.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "cli/installed.h"
#include "cli/start_check.h"
#include "node/cluster/data_path.h"
#include "node/cluster/data_state.h"
#include "node/core/local_url.h"
#include "node/core/peers/blocking.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SERVICE    "caisson.service"
#define POLL_US    (100 * 1000)
#define REQUEST_MS 3000
#define ANSWER_MAX 1024

/* Run systemctl VERB caisson.service, which may block. */
static enum error run_systemctl(const char *verb, const char *option, struct reason *why)
{
    char program[] = "systemctl", service[] = SERVICE, words[2][16];
    char *const arguments[] = {program, words[0], words[1], service, NULL};
    int status = 0, rv;
    pid_t pid;

    snprintf(words[0], sizeof words[0], "%s", verb);
    snprintf(words[1], sizeof words[1], "%s", option);
    rv = posix_spawnp(&pid, program, NULL, NULL, arguments, environ);
    if (rv != 0) {
        return fail_errno(why, rv, "systemctl");
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == 0
               ? OK
               : fail(why, ERROR_UNAVAILABLE,
                      "systemctl %s " SERVICE " failed; run journalctl -u caisson to see why",
                      verb);
}

/* --- waiting ---------------------------------------------------------------------------------- */

/* Returns ERROR_UNAVAILABLE with what the node waits for, or ERROR_TIMEOUT if it does not answer.
 * The request has no secret, so any certificate will do. */
static enum error ask_ready(const char *server, struct reason *why)
{
    char url[LOCAL_URL_MAX + sizeof "/readyz"];
    struct blocking *http = blocking_new();
    struct buffer answer;
    const char *text;
    enum error error;

    snprintf(url, sizeof url, "%s/readyz", server);
    buffer_init(&answer, ANSWER_MAX);
    blocking_begin(http, &(struct blocking_request){.url = url,
                                                    .trusts_anybody = true,
                                                    .is_direct = true,
                                                    .connect_ms = REQUEST_MS,
                                                    .timeout_ms = REQUEST_MS});
    text = blocking_run(http, &answer) ? buffer_string(&answer) : blocking_error(http);
    error = http->status == 200 ? OK
                                : fail(why, http->status != 0 ? ERROR_UNAVAILABLE : ERROR_TIMEOUT,
                                       "%.*s", (int)strcspn(text, "\r\n"), text);
    buffer_release(&answer);
    blocking_free(http);
    return error;
}

/* data_state_read() would try the lock, and could make a start fail. */
static enum error check_not_excluded(const struct config *config, struct reason *why)
{
    struct data_state data_state = {.directory = config->data_dir};
    struct reason finding;
    enum exclusion kind = exclusion_read(data_state.directory, &finding);

    if (kind == EXCLUSION_NONE) {
        return OK;
    }
    data_state_exclude(&data_state, kind, finding.text);
    return data_state_fail(&data_state, config->file, why);
}

enum error installed_wait_ready(const struct config *config, uint64_t ready_ms, struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + ready_ms;
    char server[LOCAL_URL_MAX];
    struct reason missing;
    enum error error = OK, answer;

    local_url(config, server);
    while (error == OK && (answer = ask_ready(server, &missing)) != OK) {
        error = check_not_excluded(config, why);
        if (error == OK && clock_monotonic_ms() >= end_ms) {
            error = fail(why, answer,
                         "the service is not ready after %u s (%.200s); run journalctl -u caisson "
                         "to see why",
                         (unsigned)(ready_ms / 1000), missing.text);
        }
        usleep(POLL_US);
    }
    return error;
}

/* systemd restarts a failing node forever, so `systemctl start` might never return. */
static enum error wait_until_active(struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + INSTALLED_READY_MS;

    while (run_systemctl("is-active", "--quiet", why) != OK) {
        if (clock_monotonic_ms() >= end_ms) {
            return fail(why, ERROR_UNAVAILABLE,
                        "the node failed to start; run journalctl -u caisson to see why");
        }
        usleep(POLL_US);
    }
    return OK;
}

/* --- the change ------------------------------------------------------------------------------- */

static void hold_signals(bool is_held)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};

    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        CHECK(signal(signals[i], is_held ? SIG_IGN : SIG_DFL) != SIG_ERR);
    }
}

static enum error check_is_stopped(const struct installed *node, struct reason *why)
{
    enum error error;
    int lock = -1;

    service_user_enter(node->user);
    error = durable_lock(node->config.data_dir, &lock, why);
    service_user_leave();
    if (lock >= 0) {
        close(lock);
    }
    return error != ERROR_BUSY ? error
                               : fail(why, ERROR_BUSY,
                                      "the node in %s is running, but not under systemd: stop it, "
                                      "repeat this command, then start it again",
                                      node->config.data_dir);
}

static enum error change_stopped(const struct installed *node, struct installed_change *change,
                                 struct reason *why)
{
    const char *directory = node->config.data_dir;
    /* A new disk and an interrupted restore have files of root. */
    enum error error = data_path_exists(directory, IDENTITY_FILE)
                           ? OK
                           : service_user_hand_over(node->user, directory, why);

    error = error != OK ? error : check_is_stopped(node, why);
    if (error != OK) {
        return error;
    }
    error = start_check_ports(change->config, change->identity, why);
    if (error != OK) {
        reason_prefix(why, "nothing was changed, because the node could not start");
        return error;
    }
    if (change->is_long && node->is_service) {
        hold_signals(false);
    }
    error = change->run(change->data, why);
    change->is_made = error == OK;
    return error;
}

enum error installed_change(const struct installed *node, struct installed_change *change,
                            struct reason *why)
{
    struct reason ignored;
    enum error error, of_start;

    change->is_made = change->is_started = false;
    if (!node->is_service) {
        return change_stopped(node, change, why);
    }
    hold_signals(true);
    error = run_systemctl("stop", "--quiet", why);
    error = error != OK ? error : change_stopped(node, change, why);
    of_start = run_systemctl("start", "--no-block", error == OK ? why : &ignored);
    hold_signals(false);
    if (error != OK || of_start != OK) {
        return error != OK ? error : of_start;
    }
    error = change->ready_ms > 0 ? installed_wait_ready(change->config, change->ready_ms, why)
                                 : wait_until_active(why);
    change->is_started = error == OK;
    return error;
}
