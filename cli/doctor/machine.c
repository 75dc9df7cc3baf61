#include "cli/doctor/machine.h"

#include "base/address.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "base/resolver.h"
#include "base/text/duration.h"
#include "base/tls/tls.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "cli/client.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"
#include "cli/service_user.h"
#include "cli/start_check.h"
#include "node/cluster/discovery.h"
#include "node/core/client_tls.h"
#include "node/core/config.h"
#include "node/core/config_warnings.h"
#include "node/core/peers/socket.h"
#include "node/core/peers/url_place.h"
#include "node/serve/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr size_t PEM_MAX = 256 * 1024;
constexpr int SYNC_HANGS_MS = 10000;
constexpr int SYNCS = 9;
constexpr int SYNC_SLOW_MS = 50;
constexpr int CONNECT_MS = 3000;
constexpr uint64_t SPACE_SOON = (uint64_t)10 << 30;

/* --- configuration, ports and the data directory ---------------------------------------------- */

static void add_warning(void *data, const char *sentence)
{
    findings_add(data, FINDING_SOON, "configuration", "%s", sentence);
}

bool machine_is_denied(const char *path)
{
    return access(path, R_OK) != 0 && errno == EACCES;
}

void machine_add_denied(enum finding_level level, const char *about, const char *subject,
                        const char *path, struct findings *out)
{
    findings_add(out, level, about, "%s was not checked: you do not have permission to read %s",
                 subject, path);
    findings_fix(out, "Run this command with sudo, or as the user that runs the node.");
    findings_mark_denied(out);
}

/* Returns true, after adding a finding, if the caller may not read path. If the caller is the
 * node's own user, the node cannot read it either, which the check itself must report. */
static bool skips(const struct config *config, const char *path, enum finding_level level,
                  const char *about, const char *subject, struct findings *out)
{
    struct stat data;

    if (!machine_is_denied(path) ||
        (stat(config->data_dir, &data) == 0 && data.st_uid == geteuid())) {
        return false;
    }
    machine_add_denied(level, about, subject, path, out);
    return true;
}

/* Returns true if the directory has a node that may be running. */
static bool find_node(const struct config *config, struct findings *out)
{
    struct start_check check;
    struct reason why = {""};
    enum error error = start_check_run(config, &check, &why);

    if (error != OK) {
        findings_add(out, error == ERROR_NOT_FOUND ? FINDING_GOOD : FINDING_BAD,
                     error == ERROR_BUSY ? "ports" : "node", "%s", why.text);
    } else if (check.warning.text[0] != '\0') {
        findings_add(out, FINDING_SOON, "node", "%s", check.warning.text);
    } else if (check.data_state.is_running) {
        findings_add(out, FINDING_GOOD, "node", "a node is running in %s", config->data_dir);
    } else {
        findings_add(out, FINDING_GOOD, "node", "%s and its ports are ready for the node to start",
                     config->data_dir);
    }
    if (check.advice.text[0] != '\0') {
        findings_fix(out, "%s.", check.advice.text);
    }
    return check.data_state.kind == DATA_MEMBER || check.data_state.is_running;
}

/* --- certificates ----------------------------------------------------------------------------- */

/* tls, unless it is NULL, was made from the file, and knows the dates of its whole chain. */
static void find_dates(const char *file, struct tls_context *tls, const char *fix,
                       struct findings *out)
{
    const char *about = "certificate";
    uint64_t now_ms = clock_wall_ms();
    struct tls_period period = {0, 0};
    char left[DURATION_TEXT_MAX];
    struct reason why = {""};
    struct buffer text;
    enum error error = plain_text_read("", file, PEM_MAX, &text, &why);

    error = error != OK ? error : tls_certificate_period(buffer_view(&text), &period, &why);
    buffer_release(&text);
    if (error != OK) {
        findings_add(out, FINDING_SOON, about, "cannot read %s: %s", file, why.text);
        return;
    }
    if (tls != NULL) {
        tls_context_period(tls, &period);
    }
    duration_format(tls_period_has_ended(&period, now_ms)
                        ? 0
                        : ((uint64_t)period.ends_s - now_ms / 1000) * 1000,
                    left);
    if (!tls_period_has_begun(&period, now_ms)) {
        findings_add(out, FINDING_BAD, about, "%s is not valid yet", file);
        findings_fix(out, "Check the clock of this machine.");
    } else if (tls_period_has_ended(&period, now_ms)) {
        findings_add(out, FINDING_BAD, about, "%s has expired", file);
        findings_fix(out, "%s", fix);
    } else if (tls_period_ends_soon(&period, now_ms)) {
        findings_add(out, FINDING_SOON, about, "%s expires in %s", file, left);
        findings_fix(out, "%s", fix);
    } else {
        findings_add(out, FINDING_GOOD, about, "%s is valid for %s", file, left);
    }
}

static void find_client_certificate(const struct config *config, struct findings *out)
{
    struct tls_context *tls = NULL;
    struct reason why = {""};

    if (!skips(config, config->tls_key, FINDING_BAD, "certificate", "the certificate's key", out) &&
        client_tls_open(config, &tls, &why) != OK) {
        findings_add(out, FINDING_BAD, "certificate", "%s", why.text);
        return;
    }
    find_dates(config->tls_certificate, tls,
               "Install a new certificate and key. A running node reloads them automatically.",
               out);
    tls_context_release(tls);
}

static void find_certificates(const struct config *config, struct findings *out)
{
    char path[PATH_MAX];

    if (config->tls_certificate[0] != '\0' && !skips(config, config->tls_certificate, FINDING_BAD,
                                                     "certificate", "the certificate", out)) {
        find_client_certificate(config, out);
    }
    snprintf(path, sizeof path, "%s/tls/node.crt", config->data_dir);
    if (access(path, R_OK) == 0) {
        find_dates(path, NULL,
                   "A running node renews the certificate automatically. Start the node, or check "
                   "its log.",
                   out);
    }
}

/* --- the disk --------------------------------------------------------------------------------- */

/* The data directory, or its closest parent that exists. */
static void find_folder(const char *data_dir, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s", data_dir);
    while (access(out, F_OK) != 0) {
        char *slash = strrchr(out, '/');

        if (slash == NULL) {
            snprintf(out, PATH_MAX, ".");
            return;
        }
        slash[slash == out] = '\0';
    }
}

static void find_file_system(const char *folder, struct findings *out)
{
    static const struct {
        unsigned long type;
        const char *name, *why;
    } unfit[] = {
        {0x6969, "NFS", "file locks and syncs over a network are slow and unreliable"},
        {0xff534d42, "CIFS", "file locks and syncs over a network are slow and unreliable"},
        {0xfe534d42, "SMB", "file locks and syncs over a network are slow and unreliable"},
        {0x01021994, "tmpfs", "a restart of the machine deletes everything"},
        {0x794c7630, "overlayfs", "everything is deleted with the container: mount a volume there"},
    };
    struct statfs status;

    if (statfs(folder, &status) != 0) {
        findings_add(out, FINDING_BAD, "disk", "cannot inspect %s: %s", folder, strerror(errno));
        return;
    }
    for (size_t i = 0; i < sizeof unfit / sizeof unfit[0]; i++) {
        if ((unsigned long)status.f_type == unfit[i].type) {
            findings_add(out, FINDING_BAD, "file system", "%s is on %s: %s", folder, unfit[i].name,
                         unfit[i].why);
            findings_fix(out,
                         "Set data_dir in the configuration to a local disk with ext4 or XFS.");
            return;
        }
    }
    findings_add(out, FINDING_GOOD, "file system", "%s is on a local disk", folder);
}

static void find_space(const struct config *config, const char *folder, struct findings *out)
{
    struct statvfs status;
    uint64_t left;

    if (statvfs(folder, &status) != 0) {
        return;
    }
    left = (uint64_t)status.f_bavail * status.f_frsize;
    if (left < config->free_space_mark) {
        findings_add(out, FINDING_BAD, "disk", "%s has %s left, so this node rejects uploads",
                     folder, CLI_SIZE(left));
        findings_fix(
            out, "Run `caisson gc run --now`, which frees the space of deleted images and shows "
                 "what else you can remove. Or use a larger disk (free_space_mark is the limit).");
    } else if (status.f_files > 0 && status.f_favail < 100000) {
        findings_add(out, FINDING_SOON, "disk", "%s has room for only %" PRIu64 " more files",
                     folder, (uint64_t)status.f_favail);
        findings_fix(out,
                     "Each blob is one file. Create the file system with more inodes, or use XFS.");
    } else {
        findings_add(out, left < SPACE_SOON ? FINDING_SOON : FINDING_GOOD, "disk", "%s has %s left",
                     folder, CLI_SIZE(left));
        if (left < SPACE_SOON) {
            findings_fix(out, "Run `caisson gc run --now`, which frees the space of deleted images "
                              "and shows what else you can remove. Or use a larger disk.");
        }
    }
}

static int compare_times(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

/* In a child: write the time of each sync to the pipe. Uses a file without a name, which cannot be
 * left behind. */
[[noreturn]] static void time_syncs(const char *folder, int results)
{
    char page[4096] = "";
    int file;

    /* A child that hangs must not keep whoever reads the command's output waiting. */
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    file = open(folder, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    for (size_t n = 0; file >= 0 && n < SYNCS; n++) {
        uint64_t began_ns = clock_monotonic_ns(), took_ns;

        if (write(file, page, sizeof page) != (ssize_t)sizeof page || fdatasync(file) != 0) {
            _exit(EXIT_FAILURE);
        }
        took_ns = clock_monotonic_ns() - began_ns;
        if (write(results, &took_ns, sizeof took_ns) != (ssize_t)sizeof took_ns) {
            _exit(EXIT_FAILURE);
        }
    }
    _exit(EXIT_SUCCESS);
}

/* ERROR_TIMEOUT: the disk hangs. ERROR_IO: it fails. ERROR_UNSUPPORTED: it cannot be tested. This
 * takes a process of its own, because one that waits for a frozen disk cannot even be killed. */
static enum error measure_syncs(const char *folder, uint64_t times[SYNCS])
{
    int ends[2], status = 0;
    bool hangs = false;
    size_t n = 0;
    pid_t child;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return ERROR_UNSUPPORTED;
    }
    child = fork();
    if (child == 0) {
        time_syncs(folder, ends[1]);
    }
    close(ends[1]);
    for (; child > 0 && n < SYNCS; n++) {
        hangs = poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, SYNC_HANGS_MS) == 0;
        if (hangs || read(ends[0], &times[n], sizeof times[n]) != (ssize_t)sizeof times[n]) {
            break;
        }
    }
    close(ends[0]);
    if (hangs) {
        (void)kill(child, SIGKILL);
        return ERROR_TIMEOUT;
    }
    if (child > 0) {
        (void)waitpid(child, &status, 0);
    }
    return n == SYNCS ? OK : status != 0 ? ERROR_IO : ERROR_UNSUPPORTED;
}

/* Measure syncs, since every push waits for them. */
static void find_speed(const char *folder, struct findings *out)
{
    uint64_t times[SYNCS], middle;
    enum error error = measure_syncs(folder, times);

    if (error == ERROR_TIMEOUT) {
        findings_add(out, FINDING_BAD, "disk", "the disk of %s hangs: a write took over %d s",
                     folder, SYNC_HANGS_MS / 1000);
    } else if (error == ERROR_IO) {
        findings_add(out, FINDING_BAD, "disk", "cannot write to %s", folder);
    }
    if (error != OK) {
        return;
    }
    qsort(times, SYNCS, sizeof times[0], compare_times);
    middle = times[SYNCS / 2] / 1000;
    findings_add(out, middle > SYNC_SLOW_MS * 1000 ? FINDING_SOON : FINDING_GOOD, "disk",
                 "a synced write takes %.1f ms", (double)middle / 1000);
    if (middle > SYNC_SLOW_MS * 1000) {
        findings_fix(out, "Every push waits for several synced writes. Use an SSD, or check for "
                          "other programs that write to this disk.");
    }
}

/* --- limits and the clock --------------------------------------------------------------------- */

static void find_limits(struct findings *out)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_max < DESCRIPTORS_ADVISED) {
        findings_add(out, FINDING_SOON, "limits", "a process may open only %llu files",
                     (unsigned long long)files.rlim_max);
        findings_fix(out, "Pulls fail when file descriptors run out. Set "
                          "LimitNOFILE=65536 in the service.");
    }
}

static void find_clock(struct findings *out)
{
    struct timex state = {.modes = 0};
    int code = adjtimex(&state);

    if (code < 0) { /* Containers may not read the clock's state. */
        return;
    }
    if (code == TIME_ERROR || (state.status & STA_UNSYNC) != 0) {
        findings_add(out, FINDING_SOON, "clock", "the clock of this machine is not synchronized");
        findings_fix(out,
                     "Run timedatectl set-ntp true: tokens and certificates depend on the clock.");
    } else {
        findings_add(out, FINDING_GOOD, "clock", "synchronized with the network");
    }
}

/* --- names and members ------------------------------------------------------------------------ */

/* Tries to connect to "host:port". ERROR_NOT_FOUND: the host has no address, and a finding was
 * added. `need` says who needs the name. */
static enum error try_address(const char *address, const char *need, struct findings *out,
                              struct reason *why)
{
    struct deadline deadline = {.is_over = NULL};
    struct url_place place;
    enum error error;
    int fd;

    if (!url_place_read(CLI_PATH("http://%s", address), &place)) {
        findings_add(out, FINDING_BAD, "members", "%s is not the address of a node", address);
        return ERROR_NOT_FOUND;
    }
    if (resolver_find_waiting(place.host, place.port, &(struct resolved){}, why) != OK) {
        findings_add(out, FINDING_BAD, "names", "%s", why->text);
        findings_fix(out, "%s: add it to DNS or /etc/hosts.", need);
        return ERROR_NOT_FOUND;
    }
    deadline.until_ms = clock_monotonic_ms() + CONNECT_MS;
    error = socket_connect(place.host, place.port, NULL, false, &deadline, &fd, why);
    if (error == OK) {
        close(fd);
    }
    return error;
}

/* A failed connection alone proves nothing: the node may be stopped, or behind NAT. */
static void find_name(const struct config *config, struct findings *out)
{
    const char *name = config->advertise;
    struct reason why;
    enum error error = try_address(name, "Clients need this name (advertise)", out, &why);

    if (error == OK) {
        findings_add(out, FINDING_GOOD, "names", "clients reach this node as %s", name);
    } else if (error != ERROR_NOT_FOUND && address_is_loopback(config->listen) &&
               !address_is_loopback(name)) {
        findings_add(out, FINDING_SOON, "names",
                     "this node listens only on %s, so clients cannot connect to %s: %s",
                     config->listen, name, why.text);
        findings_fix(out, "Set listen in the configuration, or start the proxy for this node.");
    }
}

/* Returns true if the peer can be reached. */
static bool find_peer(const char *peer, struct findings *out)
{
    struct reason why;
    enum error error =
        try_address(peer, "This node joins through that host (join.peers)", out, &why);

    if (error == OK) {
        findings_add(out, FINDING_GOOD, "members", "%s can be reached", peer);
    } else if (error != ERROR_NOT_FOUND) {
        findings_add(out, FINDING_BAD, "members", "%s cannot be reached: %s", peer, why.text);
        findings_fix(out, "Check that the node is running, that this is its data_listen address, "
                          "and that the firewalls allow this port.");
    }
    return error == OK;
}

/* Otherwise a wrong secret shows only on the day when a disk is lost. */
static void find_secret(const struct config *config, const bool *is_reached, struct findings *out)
{
    char secret[SHARED_SECRET_MAX + 1];
    struct reason why = {""};

    if (shared_secret_read(config->join_secret_file, secret, &why) != OK) {
        findings_add(out, FINDING_SOON, "join secret", "%s", why.text);
        findings_fix(out, "Until this is fixed, this node cannot use the join secret to join or to "
                          "admit other nodes.");
        return;
    }
    for (unsigned i = 0; i < config->join_peers.n; i++) {
        struct discovered peer;

        if (!is_reached[i]) {
            continue;
        }
        discovery_ask(config->join_peers.items[i], secret, &peer);
        if (peer.is_proven) {
            findings_add(out, FINDING_GOOD, "join secret", "%s has the same join secret",
                         peer.name);
        } else if (peer.state == PEER_MEMBER) {
            findings_add(out, FINDING_SOON, "join secret", "%s", peer.why.text);
            findings_fix(out, "Install the same file on all nodes. No restart is required.");
        }
        memory_wipe(&peer, sizeof peer);
    }
    memory_wipe(secret, sizeof secret);
}

bool machine_find(const struct config *config, struct findings *out)
{
    bool is_reached[sizeof config->join_peers.items / sizeof config->join_peers.items[0]];
    const struct service_user user = service_user_of_start(config);
    char folder[PATH_MAX];
    bool has_node;

    config_warnings(config, add_warning, out);
    /* A data directory that the caller may not read probably holds a node. */
    has_node = skips(config, config->data_dir, FINDING_BAD, "node", "the data directory", out) ||
               find_node(config, out);
    service_user_enter(user);
    find_certificates(config, out);
    service_user_leave();
    find_folder(config->data_dir, folder);
    find_file_system(folder, out);
    find_space(config, folder, out);
    find_speed(folder, out);
    find_limits(out);
    find_clock(out);
    find_name(config, out);
    for (unsigned i = 0; i < config->join_peers.n; i++) {
        is_reached[i] = find_peer(config->join_peers.items[i], out);
    }
    if (config->join_secret_file[0] != '\0' &&
        !skips(config, config->join_secret_file, FINDING_SOON, "join secret", "the join secret",
               out)) {
        service_user_enter(user);
        find_secret(config, is_reached, out);
        service_user_leave();
    }
    return has_node;
}
