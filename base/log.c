#include "base/log.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/json.h"
#include "base/log_writer.h"
#include "base/turn_cause.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <time.h>

constexpr int LOG_MESSAGE_MAX = 2048;

static atomic_int log_least = LOG_LEVEL_INFO;
static char log_node[64];
static bool log_text;
static thread_local struct log_origin current;

const struct log_origin log_origin_none = {.id = ""};

struct log_origin log_origin(void)
{
    current.cause = turn_cause();
    return current;
}

void log_origin_set(const struct log_origin *request)
{
    current = *request;
    (void)turn_set_cause(request->cause);
}

bool log_origin_read(struct bytes id, struct log_origin *out)
{
    size_t i;

    for (i = 0; i < id.size && i < LOG_ORIGIN_MAX; i++) {
        if (!isalnum(id.data[i]) && id.data[i] != '.' && id.data[i] != '_' && id.data[i] != '-') {
            return false;
        }
    }
    if (id.size == 0 || i < id.size) {
        return false;
    }
    memcpy(out->id, id.data, id.size);
    out->id[id.size] = '\0';
    return true;
}

/* The address without brackets and port; an IPv4-mapped one ("::ffff:192.0.2.7") as IPv4. */
static struct bytes host_of(struct bytes address)
{
    struct bytes mapped = BYTES_LITERAL("::ffff:");
    ptrdiff_t colon = bytes_find(address, ':'), bracket = bytes_find(address, ']');
    struct bytes host = address;

    if (bracket > 0 && address.data[0] == '[') {
        host = bytes_slice(address, 1, (size_t)bracket - 1);
    } else if (colon >= 0 &&
               bytes_find(bytes_slice(address, (size_t)colon + 1, address.size), ':') < 0) {
        host = bytes_slice(address, 0, (size_t)colon);
    }
    return bytes_starts_with(host, mapped) && bytes_find(host, '.') >= 0
               ? bytes_slice(host, mapped.size, host.size)
               : host;
}

bool log_origin_read_address(struct bytes address, struct log_origin *out)
{
    struct bytes host = host_of(address);
    size_t i;

    for (i = 0; i < host.size && i < LOG_ADDRESS_MAX; i++) {
        if (!isxdigit(host.data[i]) && host.data[i] != '.' && host.data[i] != ':') {
            return false;
        }
    }
    if (host.size == 0 || i < host.size) {
        return false;
    }
    memcpy(out->address, host.data, host.size);
    out->address[host.size] = '\0';
    return true;
}

void log_set_level(enum log_level least)
{
    atomic_store_explicit(&log_least, (int)least, memory_order_relaxed);
}

void log_setup(enum log_level least, const char *node)
{
    log_set_level(least);
    snprintf(log_node, sizeof log_node, "%s", node);
}

void log_set_text(bool is_text)
{
    log_text = is_text;
}

bool log_is_text(void)
{
    return log_text;
}

int log_enabled(enum log_level level)
{
    return (int)level >= atomic_load_explicit(&log_least, memory_order_relaxed);
}

static void print_json(struct buffer *line, enum log_level level, const char *message)
{
    static const char *const names[] = {"debug", "info", "warn", "error"};
    char when[CLOCK_TEXT_MAX];

    clock_format(clock_wall_ms(), when);
    buffer_print(line, "{\"ts\":\"%s\",\"level\":\"%s\",\"node\":", when, names[level]);
    json_escape(line, bytes_of_string(log_node));
    if (current.id[0] != '\0') {
        buffer_append_string(line, ",\"request\":");
        json_escape(line, bytes_of_string(current.id));
    }
    buffer_append_string(line, ",\"msg\":");
    json_escape(line, bytes_of_string(message));
    buffer_append_string(line, "}\n");
}

/* For a person at this machine: no date, no node. */
static void print_text(struct buffer *line, enum log_level level, const char *message)
{
    static const char *const names[] = {"debug: ", "", "warning: ", "error: "};
    time_t now = (time_t)(clock_wall_ms() / 1000);
    char when[16] = "";
    struct tm local;

    if (localtime_r(&now, &local) != NULL) {
        (void)strftime(when, sizeof when, "%H:%M:%S", &local);
    }
    buffer_print(line, "%s %s%s", when, names[level], message);
    if (current.id[0] != '\0') {
        buffer_print(line, " (request %s)", current.id);
    }
    buffer_append_byte(line, '\n');
}

void log_line(enum log_level level, const char *format, ...)
{
    char message[LOG_MESSAGE_MAX];
    struct buffer line;
    va_list args;

    if (!log_enabled(level) || level >= LOG_LEVEL_NONE) {
        return;
    }
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    buffer_init(&line, sizeof message * 8);
    if (log_text) {
        controls_hide(message); /* Messages can quote foreign input. */
        print_text(&line, level, message);
    } else {
        print_json(&line, level, message);
    }
    log_writer_put(buffer_view(&line));
    buffer_release(&line);
}
