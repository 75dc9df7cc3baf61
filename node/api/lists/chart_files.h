#ifndef NODE_API_LISTS_CHART_FILES_H
#define NODE_API_LISTS_CHART_FILES_H

#include "base/bytes.h"
#include "base/error.h"

/* Reads the README and the values that are packed in a Helm chart, which is a tar archive
 * compressed with gzip. The archive is read as a stream in memory, and nothing is written to disk.
 */

struct catalog_txn;
struct manifest_record;
struct pullable;
struct worker;

constexpr size_t CHART_ARCHIVE_MAX = 4 * 1024 * 1024;
constexpr size_t CHART_UNPACKED_MAX = 32 * 1024 * 1024;

/* Finds the archive of a manifest of the repository. ERROR_NOT_FOUND without a sentence: it is not
 * a chart. ERROR_INVALID with a sentence: the archive may not be pulled, or is too large. */
enum error chart_archive_find(struct worker *worker, struct catalog_txn *txn,
                              struct bytes repository, const struct manifest_record *manifest,
                              struct pullable *out, struct reason *why);

/* Append at most the first max bytes of the chart's own README to out, which must have room for
 * them. The READMEs of subcharts are ignored. *is_plain is set if the file is not Markdown. The
 * archive may be any bytes. At most CHART_UNPACKED_MAX bytes are unpacked, which takes too long for
 * the event loop.
 *
 * ERROR_NOT_FOUND: the archive was read to its end and has no README. ERROR_INVALID, with a
 * sentence: the archive is damaged or too large. After an error, out may hold a part of a file. */
enum error chart_readme_read(struct bytes archive, size_t max, struct buffer *out, bool *is_plain,
                             struct reason *why);
/* The same for the chart's own values.yaml. */
enum error chart_values_read(struct bytes archive, size_t max, struct buffer *out,
                             struct reason *why);

#endif
