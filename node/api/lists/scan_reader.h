#ifndef NODE_API_LISTS_SCAN_READER_H
#define NODE_API_LISTS_SCAN_READER_H

#include "base/bytes.h"
#include "promotion/record/scan_search.h"
#include "promotion/scans/image_scan.h"

#include <jansson.h>

/* Gives one request the reports of scanners, attached or not, which are blobs. A view cannot
 * wait, so it runs more than once:
 *
 *   the view asks, and the reader notes what it lacks --> scan_reader_lacks()? --no--> answer
 *        ^                                                        | yes
 *        `-- scan_reader_load(): load and open each blob on a background thread
 *
 * On a background thread, a small blob that this node has is opened at once.
 *
 * An answer of NULL means "not loaded yet" while scan_reader_lacks(), and otherwise "could not be
 * read". Questions may be asked on a background thread, but not during a load. scan_reader_load()
 * and scan_reader_close() belong to the worker's loop. */

struct api_call;
struct digest;
struct exchange;
struct scan_reader;
struct worker;

struct scan_reader *scan_reader_open(struct worker *worker);
/* Makes later loads count against the share of the request's caller (base/background.h), instead of
 * the node's own, and end when its client is gone. The exchange must outlive the reader's loads.
 * scan_reader_wait() does this itself. */
void scan_reader_serve(struct scan_reader *reader, const struct exchange *exchange);
/* Not during a load. NULL is allowed. */
void scan_reader_close(struct scan_reader *reader);

/* For image_scan.h; it lasts as long as the reader, and its reports until scan_reader_forget(). */
struct scan_source *scan_reader_source(struct scan_reader *reader);
/* scan_query_select() of the report, which is borrowed for as long. The index of words spares
 * loading most reports that have no match. */
const struct scan_report *scan_reader_select(struct scan_reader *reader,
                                             const struct scan_stored *stored,
                                             const struct scan_query *query);

/* For walks over many images. Drop all answers, which would not fit into memory together, and
 * restart the time limit for loading. Nothing may be lacking. */
void scan_reader_forget(struct scan_reader *reader);
/* Say that the reports about an image will be needed soon; if n_worst is not 0, only those with a
 * finding of that many worst severities. The next load reads the small blobs among them, so that
 * the view need not run twice for each image. This is only a hint. The reader keeps up to 4 MiB of
 * such blobs, until the first hint after that load. The scan needs no source. */
void scan_reader_expect(struct scan_reader *reader, struct image_scan *scan,
                        const struct digest *root, size_t n_worst);

/* Was something asked for that is not loaded yet? */
bool scan_reader_lacks(const struct scan_reader *reader);
/* Has every question since scan_reader_forget() been answered with something readable? */
bool scan_reader_has_all(const struct scan_reader *reader);
/* Load all that is lacking, then call back. The loop has a turn first even if nothing is lacking,
 * so a long view can pause with this. No transaction may be open. */
void scan_reader_load(struct scan_reader *reader, void (*cb)(void *data), void *data);

/* For operations (node/api/operation.h) whose state begins with a struct scan_reader *: the `wait`
 * of the view. */
void scan_reader_wait(struct api_call *call);

#endif
