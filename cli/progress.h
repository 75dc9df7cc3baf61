#ifndef CLI_PROGRESS_H
#define CLI_PROGRESS_H

#include <stdint.h>
#include <uv.h>

/* The one line that shows long work on stderr, if that is a terminal:
 *
 *     Exporting  1.2 GiB of 40.0 GiB  3%  96.4 MiB/s  6m52s left
 *     1m5s  waiting: 1 of 2 approvals
 *
 * It is cut to the terminal's width, and other output erases it first. */

bool progress_is_shown(void);

/* --- work that is counted in bytes ------------------------------------------------------------ */

struct progress {
    _Atomic uint64_t all, done; /* Bytes. */
    /* Private. */
    _Atomic uint64_t moved; /* Also of interrupted transfers; without what was skipped. */
    _Atomic bool is_growing;
    const char *what;
    bool is_shown, is_over;
    uv_thread_t thread; /* Draws the line, so that it also tells when nothing moves. */
    uv_mutex_t lock;
    uv_cond_t ended;
};

/* what: "Importing"; it must outlive the progress. all: the bytes, as far as they are known. */
void progress_begin(struct progress *progress, const char *what, uint64_t all);
/* Erases the line. all and done can still be read. */
void progress_end(struct progress *progress);

/* From any thread: */

/* These bytes have moved. Returns all that have, including those of interrupted transfers. */
uint64_t progress_add(struct progress *progress, uint64_t bytes);
/* Subtract these bytes, because their transfer was interrupted. */
void progress_take_back(struct progress *progress, uint64_t bytes);
/* There is this much more to do. From now on the line says that its total is not final. */
void progress_expect(struct progress *progress, uint64_t bytes);

/* One blob of the work, in one thread. */
struct progress_item {
    struct progress *progress;
    uint64_t at; /* Its bytes that count as done. */
};

/* These bytes of it have moved. */
void progress_item_add(struct progress_item *item, uint64_t bytes);
/* It continues elsewhere: further back for another try, or at its size once nothing of it is left
 * to do. That is no part of the rate. */
void progress_item_seek(struct progress_item *item, uint64_t at);

/* --- waiting ---------------------------------------------------------------------------------- */

/* Show the time since began_ms (monotonic), and what is waited for. Call it at every poll. */
[[gnu::format(printf, 2, 3)]]
void progress_wait(uint64_t began_ms, const char *format, ...);
/* Erases the line. */
void progress_wait_end(void);

/* --- for tests -------------------------------------------------------------------------------- */

constexpr int PROGRESS_TEXT_MAX = 256;

/* The line. rate: bytes in a second; 0: unknown, or nothing moves. */
void progress_format(const struct progress *progress, uint64_t rate, char text[PROGRESS_TEXT_MAX]);

#endif
