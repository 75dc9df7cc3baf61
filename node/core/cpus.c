#include "node/core/cpus.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A quota belongs to a control group, and applies to all groups below it. Version 2 has it in
 * cpu.max, version 1 in two files of the hierarchy with the controller "cpu". /proc/self/cgroup has
 * this process's group, and /proc/self/mountinfo the place of its files: a container often sees
 * only its own group. */

constexpr size_t FILE_MAX = 4 << 20; /* Hosts of containers have many mounts. */
constexpr unsigned CPUS_MAX = 1 << 16;
constexpr int PATH_SHORT = 1024;

static unsigned count_affinity(void)
{
    unsigned count = 0;

    /* The kernel requires room for all processors that the machine could have. */
    for (unsigned n = CPU_SETSIZE; count == 0 && n <= CPUS_MAX; n *= 2) {
        cpu_set_t *set = CPU_ALLOC(n);
        size_t size = CPU_ALLOC_SIZE(n);

        if (set != NULL && sched_getaffinity(0, size, set) == 0) {
            count = (unsigned)CPU_COUNT_S(size, set);
        }
        CPU_FREE(set);
    }
    return count > 0 ? count : 1;
}

/* --- one group -------------------------------------------------------------------------------- */

static bool read_text(const char *directory, const char *name, struct buffer *out)
{
    bool is_read = durable_read(directory, name, FILE_MAX, out, NULL) == OK;

    if (!is_read) {
        buffer_clear(out);
    }
    return is_read;
}

static unsigned whole_cpus(long quota_us, long period_us)
{
    if (quota_us <= 0 || period_us <= 0 || quota_us / period_us >= CPUS_MAX) {
        return CPUS_MAX; /* "max", -1: no limit. */
    }
    return (unsigned)((quota_us + period_us - 1) / period_us);
}

static unsigned limit_of_group(const char *directory)
{
    struct buffer quota, period;
    unsigned limit = CPUS_MAX;
    char *rest = NULL;

    buffer_init(&period, 1);
    if (read_text(directory, "cpu.max", &quota)) {
        long quota_us = strtol(buffer_string(&quota), &rest, 10);

        limit = whole_cpus(quota_us, strtol(rest, NULL, 10));
    } else {
        bool has_quota, has_period;

        buffer_release(&quota);
        has_quota = read_text(directory, "cpu.cfs_quota_us", &quota);
        has_period = read_text(directory, "cpu.cfs_period_us", &period);
        if (has_quota && has_period) {
            limit = whole_cpus(strtol(buffer_string(&quota), NULL, 10),
                               strtol(buffer_string(&period), NULL, 10));
        }
    }
    buffer_release(&quota);
    buffer_release(&period);
    return limit;
}

/* --- all groups above it ---------------------------------------------------------------------- */

struct hierarchy {
    char root[PATH_SHORT], point[PATH_SHORT]; /* The mounted group, and its mount point. */
    bool is_two;
};

/* Parse "36 35 0:30 ROOT POINT options... - cgroup source cpu,cpuacct"; false for other mounts. */
static bool parse_mount(const char *line, struct hierarchy *out)
{
    char type[16] = "", options[256] = "";
    const char *rest = strstr(line, " - ");

    if (rest == NULL || sscanf(line, "%*s %*s %*s %1023s %1023s", out->root, out->point) != 2 ||
        sscanf(rest, " - %15s %*s %255s", type, options) != 2) {
        return false;
    }
    out->is_two = strcmp(type, "cgroup2") == 0;
    if (out->is_two || strcmp(type, "cgroup") != 0) {
        return out->is_two;
    }
    for (char *next = NULL, *option = strtok_r(options, ",", &next); option != NULL;
         option = strtok_r(NULL, ",", &next)) {
        if (strcmp(option, "cpu") == 0) {
            return true;
        }
    }
    return false;
}

/* Find the path of this process's group in the lines "4:cpu,cpuacct:/path" and "0::/path". */
static bool find_group(const char *groups, bool is_two, char out[PATH_SHORT])
{
    const char *line = groups;

    while (*line != '\0') {
        const char *names = line + strcspn(line, ":\n"), *path;
        char list[256];

        if (*names != ':') {
            return false;
        }
        names++;
        path = names + strcspn(names, ":\n");
        if (*path != ':') {
            return false;
        }
        snprintf(list, sizeof list, ",%.*s,", (int)(path - names), names);
        path++;
        line = path + strcspn(path, "\n");
        if (is_two ? strcmp(list, ",,") == 0 : strstr(list, ",cpu,") != NULL) {
            snprintf(out, PATH_SHORT, "%.*s", (int)(line - path), path);
            return true;
        }
        line += *line == '\n';
    }
    return false;
}

static unsigned limit_from(const char *root, const struct hierarchy *mounted, const char *group)
{
    size_t above = strcmp(mounted->root, "/") == 0 ? 0 : strlen(mounted->root);
    char directory[PATH_MAX];
    unsigned least = CPUS_MAX;
    size_t top;

    /* A group outside the mounted one belongs to another view of the hierarchy. */
    if (strncmp(group, mounted->root, above) != 0 || strstr(group, "/..") != NULL) {
        group = "";
        above = 0;
    }
    top = (size_t)snprintf(directory, sizeof directory, "%s%s", root, mounted->point);
    snprintf(directory + top, sizeof directory - top, "%s", group + above);
    for (;;) {
        unsigned limit = limit_of_group(directory);
        char *slash = strrchr(directory + top, '/');

        least = limit < least ? limit : least;
        if (slash == NULL) {
            return least;
        }
        *slash = '\0';
    }
}

static unsigned limit_of_groups(const char *root)
{
    struct buffer groups, mounts;
    struct hierarchy mounted;
    char directory[PATH_MAX], group[PATH_SHORT];
    unsigned least = CPUS_MAX;
    bool is_known;

    snprintf(directory, sizeof directory, "%s/proc/self", root);
    is_known = read_text(directory, "cgroup", &groups);
    is_known = read_text(directory, "mountinfo", &mounts) && is_known;
    if (is_known && mounts.size > 0) {
        for (char *next = NULL, *line = strtok_r((char *)mounts.data, "\n", &next); line != NULL;
             line = strtok_r(NULL, "\n", &next)) {
            if (parse_mount(line, &mounted) &&
                find_group(buffer_string(&groups), mounted.is_two, group)) {
                unsigned limit = limit_from(root, &mounted, group);

                least = limit < least ? limit : least;
            }
        }
    }
    buffer_release(&groups);
    buffer_release(&mounts);
    return least;
}

unsigned cpus_available(const char *root)
{
    unsigned cpus = count_affinity(), limit = limit_of_groups(root);

    return limit < cpus ? limit : cpus;
}
