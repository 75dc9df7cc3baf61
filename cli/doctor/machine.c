#include "cli/doctor/machine.h"

#include "base/address.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/dead_address.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "base/text/duration.h"
#include "base/tls/tls.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "cli/doctor/findings.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/service_user.h"
#include "cli/start_check.h"
#include "node/cluster/discovery.h"
#include "node/core/client_tls.h"
#include "node/core/config.h"
#include "node/core/config_warnings.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/wait.h>
#include <unistd.h>

#define PEM_MAX       ((size_t)256 * 1024)
#define FILES_LEAST   4096u
#define SYNC_HANGS_MS 10000
#define SYNCS         9
#define SYNC_SLOW_MS  50
#define CONNECT_MS    2000
#define SPACE_SOON    ((uint64_t)10 << 30)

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
    } else if (check.verdict.is_running) {
        findings_add(out, FINDING_GOOD, "node", "a node is running in %s", config->data_dir);
    } else {
        findings_add(out, FINDING_GOOD, "node", "%s and its ports are ready for the node to start",
                     config->data_dir);
    }
    if (check.advice.text[0] != '\0') {
        findings_fix(out, "%s.", check.advice.text);
    }
    return check.verdict.state == DATA_MEMBER || check.verdict.is_running;
}

/* --- certificates ----------------------------------------------------------------------------- */

static void find_dates(const char *about, const char *file, const char *fix, struct findings *out)
{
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
    tls_context_release(tls);
    find_dates("certificate", config->tls_certificate,
               "Install a new certificate and key. A running node reloads them automatically.",
               out);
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
        find_dates("certificate", path,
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
static _Noreturn void time_syncs(const char *folder, int results)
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

    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_max < FILES_LEAST) {
        findings_add(out, FINDING_SOON, "limits", "a process may open only %llu files",
                     (unsigned long long)files.rlim_max);
        findings_fix(out, "Clients have to wait when file descriptors run out. Set "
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

/* Split an address such as "registry.example:5000" or "[::1]:5000". False: there is no port. */
static bool split_address(const char *address, char host[256], char port[8])
{
    const char *colon = strrchr(address, ':');
    size_t size = colon != NULL ? (size_t)(colon - address) : 0;

    if (size == 0 || size >= 256 || strlen(colon + 1) >= 8) {
        return false;
    }
    if (address[0] == '[' && address[size - 1] == ']') {
        address++;
        size -= 2;
    }
    memcpy(host, address, size);
    host[size] = '\0';
    snprintf(port, 8, "%s", colon + 1);
    return true;
}

/* Returns 0, or an errno. */
static int try_connect(const struct addrinfo *address)
{
    int error = 0, fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    struct pollfd wait = {.fd = fd, .events = POLLOUT};
    int limit_ms = address->ai_next != NULL ? (int)DEAD_ADDRESS_MS : CONNECT_MS;
    socklen_t size = sizeof error;

    if (fd < 0) {
        return errno;
    }
    if (connect(fd, address->ai_addr, address->ai_addrlen) != 0) {
        if (errno != EINPROGRESS) {
            error = errno;
        } else if (poll(&wait, 1, limit_ms) != 1) {
            dead_address_note(address->ai_addr, true);
            error = ETIMEDOUT;
        } else if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0) {
            error = errno;
        }
    }
    close(fd);
    return error;
}

/* Returns 0 if one of the addresses of "host:port" accepts a connection, or else the last errno.
 * Returns -1, after adding a finding, if there is no address. `need` says who needs the name. */
static int try_address(const char *address, const char *need, struct findings *out)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char host[256], port[8];
    int code, error = -1;

    if (!split_address(address, host, port)) {
        findings_add(out, FINDING_BAD, "members", "%s is not the address of a node", address);
        return -1;
    }
    code = getaddrinfo(host, port, &hints, &found);
    if (code != 0) {
        findings_add(out, FINDING_BAD, "names", "%s cannot be resolved: %s", host,
                     gai_strerror(code));
        findings_fix(out, "%s: add it to DNS or /etc/hosts.", need);
        return -1;
    }
    for (const struct addrinfo *next = found; next != NULL && error != 0; next = next->ai_next) {
        error = try_connect(next);
    }
    freeaddrinfo(found);
    return error;
}

/* A failed connection alone proves nothing: the node may be stopped, or behind NAT. */
static void find_name(const struct config *config, struct findings *out)
{
    const char *name = config->advertise;
    int error = try_address(name, "Clients need this name (advertise)", out);

    if (error == 0) {
        findings_add(out, FINDING_GOOD, "names", "clients reach this node as %s", name);
    } else if (error > 0 && address_is_loopback(config->listen) && !address_is_loopback(name)) {
        findings_add(out, FINDING_SOON, "names",
                     "this node listens only on %s, so clients cannot connect to %s: %s",
                     config->listen, name, strerror(error));
        findings_fix(out, "Set listen in the configuration, or start the proxy for this node.");
    }
}

/* Returns true if the peer can be reached. */
static bool find_peer(const char *peer, struct findings *out)
{
    int error = try_address(peer, "This node joins through that host (join.peers)", out);

    if (error < 0) {
        return false;
    }
    if (error == 0) {
        findings_add(out, FINDING_GOOD, "members", "%s can be reached", peer);
        return true;
    }
    findings_add(out, FINDING_BAD, "members", "%s cannot be reached: %s", peer, strerror(error));
    findings_fix(out, error == ECONNREFUSED
                          ? "Nothing is listening there. Check that the node is running and that "
                            "this is its data_listen address."
                          : "Check that the firewalls between the two machines allow this port.");
    return false;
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
