#ifndef NODE_API_BACKUP_FILE_SEARCH_H
#define NODE_API_BACKUP_FILE_SEARCH_H

/* POST /api/v1/lost/search/{node}?last=DIGEST: the node looks whether it has the files that the log
 * says it has, for one page of the catalog. See node/content/missing_files.h.
 * The answer is {"missing": n, "last": where the next page begins, or null}.
 *
 * The node corrects the log for missing files in the background, and fetches them again if it can.
 * So a client repeats a page until nothing is missing in it. */

struct exchange;

void file_search_handler(struct exchange *exchange);

#endif
