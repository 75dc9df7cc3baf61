#include "node/serve/service_manager.h"

#include "base/assert.h"
#include "base/log.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* The protocol of sd_notify(3): a datagram to the socket named by NOTIFY_SOCKET. A leading '@'
 * stands for the zero byte of an abstract address. */

static void tell(const char *message)
{
    const char *name = getenv("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = name == NULL ? 0 : strlen(name);
    int fd;

    if (size == 0) {
        return;
    }
    if (size >= sizeof address.sun_path) {
        LOG_WARN("cannot send %s to the service manager: NOTIFY_SOCKET is too long", message);
        return;
    }
    memcpy(address.sun_path, name, size);
    if (name[0] == '@') {
        address.sun_path[0] = '\0';
    }
    fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || sendto(fd, message, strlen(message), 0, (struct sockaddr *)&address,
                         (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size)) < 0) {
        LOG_WARN("the service manager at %s was not notified of %s: %s", name, message,
                 strerror(errno));
    }
    if (fd >= 0) {
        close(fd);
    }
}

static void watchdog_cb(uv_timer_t *)
{
    tell("WATCHDOG=1");
}

/* Half of the service manager's timeout, as sd_watchdog_enabled(3) recommends; 0: it does not watch
 * this process. */
static uint64_t watchdog_ms(void)
{
    const char *process = getenv("WATCHDOG_PID"), *usec = getenv("WATCHDOG_USEC");

    if (usec == NULL || (process != NULL && strtol(process, NULL, 10) != (long)getpid())) {
        return 0;
    }
    return strtoull(usec, NULL, 10) / 2000;
}

void service_manager_ready(uv_timer_t *watchdog)
{
    uint64_t every_ms = watchdog_ms();

    tell("READY=1");
    if (every_ms > 0) {
        CHECK(uv_timer_start(watchdog, watchdog_cb, 0, every_ms) == 0);
    }
}

void service_manager_stopping(uint64_t most_ms)
{
    char message[80];

    snprintf(message, sizeof message, "STOPPING=1\nEXTEND_TIMEOUT_USEC=%" PRIu64, most_ms * 1000);
    tell(message);
}
