#ifndef BASE_LOG_H
#define BASE_LOG_H

#include "base/bytes.h"
#include "base/turn_cause.h"

/* Structured log: one JSON object a line on stderr (base/log_writer.h), from any thread.
 * {"ts":"2026-11-23T18:00:00.123Z","level":"info","node":"node-1","request":"0af3...","msg":"..."};
 * control bytes and invalid UTF-8 are escaped, a message is cut at 2 KiB. Never log a password,
 * token or key. */

enum log_level { LOG_LEVEL_DEBUG, LOG_LEVEL_INFO, LOG_LEVEL_WARN, LOG_LEVEL_ERROR, LOG_LEVEL_NONE };

/* Before the first thread starts. node: the name on every line (copied, at most 63 bytes). */
void log_setup(enum log_level least, const char *node);
/* Change the least level, from any thread. */
void log_set_level(enum log_level least);
/* Lines for people instead of JSON: "18:00:00 warning: disk is full". Before the first thread
 * starts. */
void log_set_text(bool is_text);
bool log_is_text(void);
/* True when a line of this level would be written. */
int log_enabled(enum log_level level);
[[gnu::format(printf, 2, 3)]]
void log_line(enum log_level level, const char *format, ...);

/* The client request that this thread is working for: the field "request" of its log lines, and the
 * X-Request-Id of its requests to other nodes. Empty: none. Work that continues later or on another
 * thread keeps it, with the client's IP address: save log_origin() where the work begins, set it
 * where the work continues. Callbacks of a loop begin without one (base/pool.h,
 * node/core/control/control.c, node/core/peers/request.c and node/http/connection.c do all this).
 * Commands carry it in the log (store/catalog/command.h). */
constexpr int LOG_ORIGIN_MAX = 64;
constexpr int LOG_ADDRESS_MAX = 45;
#define LOG_ADDRESS_HEADER "X-Caisson-Client"  /* In requests between members. */
#define LOG_ACCOUNT_HEADER "X-Caisson-Account" /* Likewise. */
struct log_origin {
    char id[LOG_ORIGIN_MAX + 1];
    char address[LOG_ADDRESS_MAX + 1]; /* The client's address without a port; empty: unknown. */
    struct turn_cause cause;           /* The route or job that the work counts for. */
    uint64_t account; /* Whose shares the work uses (base/shares.h); 0 before a login. */
};
extern const struct log_origin log_origin_none;
struct log_origin log_origin(void);
void log_origin_set(const struct log_origin *request);
/* Accept an id from outside if it is safe in a log and a header: letters, digits, ".", "_" and "-",
 * at most LOG_ORIGIN_MAX. False: out is unchanged. */
bool log_origin_read(struct bytes id, struct log_origin *out);
/* The same for an IP address, with a port or without: "192.0.2.7:5000", "[2001:db8::7]:5000",
 * "2001:db8::7". */
bool log_origin_read_address(struct bytes address, struct log_origin *out);

#define LOG_DEBUG(...)                                                                             \
    (log_enabled(LOG_LEVEL_DEBUG) ? log_line(LOG_LEVEL_DEBUG, __VA_ARGS__) : (void)0)
#define LOG_INFO(...)  log_line(LOG_LEVEL_INFO, __VA_ARGS__)
#define LOG_WARN(...)  log_line(LOG_LEVEL_WARN, __VA_ARGS__)
#define LOG_ERROR(...) log_line(LOG_LEVEL_ERROR, __VA_ARGS__)

#endif
