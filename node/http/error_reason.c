#include "node/http/error_reason.h"

#include "base/error.h"
#include "base/json.h"

enum reason_code error_reason_of(const json_t *error)
{
    const json_t *detail = json_object_get(error, "detail");

    /* The "reason" of a promotion is the requester's text. */
    if (json_object_get(detail, "plan_hash") != NULL) {
        return REASON_NONE;
    }
    return reason_code_parse(json_member_bytes(detail, "reason"));
}

enum reason_code error_reason_of_body(struct bytes body)
{
    enum reason_code reason;
    json_t *document;

    if (json_parse(body, body.size, &document, NULL) != OK) {
        return REASON_NONE;
    }
    reason = error_reason_of(json_array_get(json_object_get(document, "errors"), 0));
    json_decref(document);
    return reason;
}
