#ifndef CLI_REPOSITORIES_VULNERABILITIES_H
#define CLI_REPOSITORIES_VULNERABILITIES_H

#include "cli/table.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* The vulnerabilities of one image (the schema Vulnerabilities of docs/openapi.yaml), for `image
 * show` and `scan show`. */

struct cli_client;

/* Add the further pages to the list of a scan that has its first. path: the one that it came from.
 * Returns an exit code, after a message. scan may be NULL or null. */
[[nodiscard]] int cli_vulnerabilities_fetch_rest(const struct cli_client *client, const char *path,
                                                 json_t *scan);
/* The number of findings that it counts but does not list. */
int64_t cli_vulnerabilities_unlisted(const json_t *scan);

/* Why the image may have more than the reports name, in a few words; NULL: they cover it. */
const char *cli_vulnerabilities_gap(const json_t *scan);
/* Is its only gap that results do not record their gaps, since an earlier version made them? */
bool cli_vulnerabilities_are_only_old(const json_t *scan);
/* Name the platforms in its member "absent" on stderr, and say how to get them scanned. Also for
 * the answer to a request for a scan. Returns false if there are none. */
bool cli_vulnerabilities_note_absent(const json_t *scan);
/* "1 critical, 3 high", with that gap. An image that was not scanned in full never looks clean. */
void cli_cell_vulnerabilities(struct cli_table *table, const json_t *scan);
/* The same for one of its reports. */
void cli_cell_report(struct cli_table *table, const json_t *report);
/* The last column of a table of findings, which marks those that an exception covers. If there are
 * none, it is the row of zeros that ends the columns. */
struct cli_column cli_exception_column(const json_t *findings);
/* Print a table of the first entries of its list. */
void cli_vulnerabilities_print(const json_t *findings, size_t most);

#endif
