#include "node/cluster/zone_file.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The file has two lines: the zone and the machine. */
#define ZONE_FILE "zone"
constexpr int TEXT_MAX = ZONE_NAME_MAX + MACHINE_NAME_MAX + 2;

static bool parse(const char *text, struct zone_file *out)
{
    const struct bytes zone = {(const uint8_t *)text, strcspn(text, "\n")};
    struct label_change checked;
    struct reason rule;
    const char *machine;

    if (zone.size == 0 || text[zone.size] != '\n' ||
        label_change_set_zone(&checked, zone, &rule) != OK) {
        return false;
    }
    machine = text + zone.size + 1;
    snprintf(out->zone, sizeof out->zone, "%s", checked.zone);
    snprintf(out->machine, sizeof out->machine, "%.*s", (int)strcspn(machine, "\n"), machine);
    return true;
}

enum error zone_file_read(const char *directory, struct zone_file *out, struct reason *why)
{
    struct buffer text;
    enum error error = durable_read(directory, ZONE_FILE, TEXT_MAX + 1, &text, why);

    *out = (struct zone_file){.zone = ""};
    if (error == OK && !parse(buffer_string(&text), out)) {
        error =
            fail(why, ERROR_INVALID, "%s/" ZONE_FILE " names no zone: delete this file", directory);
    }
    buffer_release(&text);
    return error == ERROR_NOT_FOUND ? OK : error;
}

static enum error remove_file(const char *directory, struct reason *why)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" ZONE_FILE, directory);
    if (unlink(path) == 0) {
        return durable_sync_directory(directory, why);
    }
    return errno == ENOENT ? OK
                           : fail(why, ERROR_IO, "cannot remove %s: %s", path, strerror(errno));
}

enum error zone_file_write(const char *directory, const struct zone_file *file, struct reason *why)
{
    char text[TEXT_MAX + 1];

    if (file->zone[0] == '\0') {
        return remove_file(directory, why);
    }
    snprintf(text, sizeof text, "%s\n%s\n", file->zone, file->machine);
    return durable_write(directory, ZONE_FILE, 0600, bytes_of_string(text), why);
}
