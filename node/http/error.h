#ifndef NODE_HTTP_ERROR_H
#define NODE_HTTP_ERROR_H

#include "base/error.h"
#include "base/reason_code.h"

#include <jansson.h>

/* The only place that converts an enum error to an HTTP status, a code and a reason. Under /v2, 4xx
 * codes are those of the OCI distribution specification ("Error Codes"); /api/v1 has more specific
 * ones. */

struct oci_error {
    unsigned status;
    const char *code;
    enum reason_code reason; /* REASON_NONE: the one that has the name of the code. */
};

/* is_oci: the request's path is under /v2. error must not be OK. */
struct oci_error oci_error_of(enum error error, bool is_oci);

/* How to fix an error with this code of the OCI distribution specification; NULL for other
 * codes. */
const char *oci_error_hint(const char *code);

/* The usual detail: an object with the code's "hint", if it has one. The caller owns it. */
json_t *oci_error_detail(const char *code);
/* Add detail.reason to an element of "errors". REASON_NONE: as in struct oci_error. A detail that
 * has a "reason" keeps it: in a promotion, that is the requester's text. */
void oci_error_add_reason(json_t *error, enum reason_code reason);

/* {"errors":[{"code","message","detail":{"reason"}}]}; detail is taken; NULL: the usual one. The
 * caller owns the result. */
json_t *oci_error_body(const char *code, enum reason_code reason, const char *message,
                       json_t *detail_taken);

/* "Not Found"; "" for a status that this server never sends. */
const char *http_status_text(unsigned status);

#endif
