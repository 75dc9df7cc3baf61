#include "node/http/error_reason.h"

#include "base/error.h"
#include "base/json.h"

#include <string.h>

/* What released versions say. Do not update these words when today's sentences change. */
static const struct {
    unsigned status;
    enum reason_code reason;
    const char *words;
} old_sentences[] = {
    {400, REASON_FIELD_UNKNOWN, ": unknown field \""},
    {400, REASON_UNSUPPORTED, "this request has no dry run"},
    {403, REASON_QUARANTINED, " is quarantined: "},
    {404, REASON_ROUTE_UNKNOWN, "there is nothing at this path"},
    {404, REASON_UNKNOWN_OR_HIDDEN, "or hides it from the remote"},
    {503, REASON_NO_QUORUM, "no quorum: too few members reachable"},
};

enum reason_code error_reason_read(unsigned status, struct bytes name, struct bytes sentence)
{
    if (name.size > 0) {
        return reason_code_parse(name);
    }
    for (size_t i = 0; i < sizeof old_sentences / sizeof old_sentences[0]; i++) {
        const char *words = old_sentences[i].words;

        if (old_sentences[i].status == status && sentence.size > 0 &&
            memmem(sentence.data, sentence.size, words, strlen(words)) != NULL) {
            return old_sentences[i].reason;
        }
    }
    return REASON_NONE;
}

enum reason_code error_reason_of(unsigned status, const json_t *error)
{
    const json_t *detail = json_object_get(error, "detail");

    /* The "reason" of a promotion is the requester's text. */
    if (json_object_get(detail, "plan_hash") != NULL) {
        return REASON_NONE;
    }
    return error_reason_read(status, json_member_bytes(detail, "reason"),
                             json_member_bytes(error, "message"));
}

enum reason_code error_reason_of_body(unsigned status, struct bytes body)
{
    enum reason_code reason;
    json_t *document;

    if (json_parse(body, body.size, &document, NULL) != OK) {
        return REASON_NONE;
    }
    reason = error_reason_of(status, json_array_get(json_object_get(document, "errors"), 0));
    json_decref(document);
    return reason;
}
