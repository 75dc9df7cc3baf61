#ifndef NODE_ACCESS_DIRECTORY_REQUEST_H
#define NODE_ACCESS_DIRECTORY_REQUEST_H

#include "node/access/directory/directories.h"
#include "node/core/peers/errand.h"

/* A lookup in a directory, as an errand (node/core/peers/errand.h). Directories count wrong
 * passwords, so another member sends a password only if the directory certainly did not get it. */

#define DIRECTORY_ERRAND_PATH "/internal/v1/errands/directory"

/* Kept by its owner until the callback. */
struct directory_request {
    /* Private. */
    struct errand errand;
    struct directories *directories;
    struct directory_lookup *lookup;
    void *data;
    lookup_cb cb;
    uint64_t until_ms;
};

/* Like directory_ask(), on the worker's loop, for any kind but LOOKUP_SURVEY. A lookup that another
 * member has made has no steps. */
void directory_request_send(struct directory_request *request, struct worker *worker,
                            struct directories *directories, struct directory_lookup *lookup,
                            lookup_cb cb);

/* True: another member had the lookup, and there will be no callback. Otherwise it does nothing. */
bool directory_request_cancel(struct directory_request *request);

/* A lookup for another member, with the memory that it borrows. It begins as zeros. */
struct directory_favor {
    struct directory_lookup lookup;
    struct known_person people[RECHECK_PEOPLE];
    struct buffer text;
};

/* Fills the lookup from the member's question. ERROR_INVALID: it is malformed. Release the favor
 * even after an error. */
enum error directory_favor_read(struct directory_favor *favor, const json_t *question,
                                struct reason *why);
/* After the lookup: returns the new answer for the member. */
json_t *directory_favor_answer(const struct directory_favor *favor);
void directory_favor_release(struct directory_favor *favor);

/* Did the directory answer a lookup that has ended? */
enum errand_result directory_lookup_result(const struct directory_lookup *lookup);

#endif
