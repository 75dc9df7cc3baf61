#ifndef NODE_ACCESS_ISSUERS_REQUEST_H
#define NODE_ACCESS_ISSUERS_REQUEST_H

#include "node/core/peers/errand.h"
#include "node/core/peers/outbound.h"

/* One HTTP request to an issuer, as an errand (node/core/peers/errand.h). A POST may use up a code
 * or a refresh token, so another member sends it only if the issuer certainly did not get it. */

#define ISSUER_ERRAND_PATH "/internal/v1/errands/issuer"

/* Kept by its owner until the callback. */
struct issuer_request {
    struct errand errand;         /* The owner sets worker, and may set the limits and the turn. */
    struct outbound_request http; /* For the callback. Its data is the owner's. */
    char challenge[OUTBOUND_HEADER_MAX]; /* WWW-Authenticate of the response; "": none. */
    /* Private. */
    json_t *question;
    struct buffer body;
    struct bytes body_view;
    enum error error;
    outbound_cb cb;
};

/* Like outbound_send(), but it copies the message, and ignores ca_file, wanted and
 * keeps_connection. cb gets request->http. */
void issuer_request_send(struct issuer_request *request, const struct outbound_message *message,
                         outbound_cb cb);

/* Makes the attempt for another member, whose question is borrowed. ERROR_INVALID: it is malformed,
 * and there is no callback. */
enum error issuer_request_serve(struct issuer_request *request, json_t *question, outbound_cb cb,
                                struct reason *why);
/* In that callback: returns the new answer for the member. */
json_t *issuer_request_answer(const struct issuer_request *request, enum error error,
                              const struct reason *why);

#endif
