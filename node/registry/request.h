#ifndef NODE_REGISTRY_REQUEST_H
#define NODE_REGISTRY_REQUEST_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

/* Shared by the handlers of manifests: parsing the reference, and answers to refused writes. */

struct command_result;
struct exchange;

/* The {reference} of a manifest route: a tag or a digest. */
struct reference_name {
    bool is_tag;
    struct digest digest; /* If it is not a tag. */
    struct bytes tag;
};

/* Read {reference} from the path. False: an error was answered: 400 DIGEST_INVALID, or for an
 * invalid tag 404 MANIFEST_UNKNOWN (reads) or 400 NAME_INVALID (writes). */
bool reference_read(struct exchange *exchange, struct reference_name *out);
/* Read If-Match: "<digest>". Without the header, out has algorithm 0. False: the header has another
 * form; nothing was answered. */
[[nodiscard]] bool if_match_read(struct exchange *exchange, struct digest *out);

/* Answer a write that the log refused. Like exchange_fail(), but ERROR_PROMOTION_ONLY gives 403
 * with the pipeline and the command to use, and ERROR_MANIFEST_BLOB_UNKNOWN one error for each
 * missing digest. */
void exchange_fail_write(struct exchange *exchange, const struct command_result *result);
/* Answer 405 to a deletion that the log refused because a manifest refers to the content. Names the
 * manifest and one of its tags if this node finds one. */
void exchange_fail_referred(struct exchange *exchange, const struct digest *digest,
                            const struct command_result *result);

#endif
