#include "node/api/json_body.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/operation.h"
#include "node/http/exchange.h"

enum error json_body_optional(struct bytes text, const char *place, const char *const *allowed,
                              json_t **out, struct reason *why)
{
    enum error error;

    *out = NULL;
    if (text.size == 0) {
        return OK;
    }
    error = json_parse(text, API_BODY_MAX, out, why);
    return error != OK ? error : document_check_members(*out, place, allowed, NULL, why);
}

enum error json_body_check_texts(const json_t *body, const char *place, const char *const *texts,
                                 const char *const *others, struct reason *why)
{
    enum error error = document_check_members(body, place, texts, others, why);
    struct bytes text;

    for (; *texts != NULL && error == OK; texts++) {
        error = document_text(body, place, *texts, &text, why);
    }
    return error;
}

enum error json_body_check_name(const json_t *body, const char *place, struct bytes name,
                                struct reason *why)
{
    struct bytes given = name;
    enum error error = document_text(body, place, "name", &given, why);

    return error != OK || bytes_equal(given, name)
               ? error
               : fail(why, ERROR_INVALID,
                      "%s: name does not match the name in the URL, " BYTES_FMT
                      ": names cannot be changed",
                      place, BYTES_ARG(name));
}

enum error json_body_check_force(struct api_call *call, const char *place,
                                 const struct reason *warning, const char *command)
{
    bool is_forced = false;
    enum error error = document_bool(call->body, place, "force", &is_forced, call->why);

    if (error != OK || is_forced || warning->text[0] == '\0') {
        return error;
    }
    if (call->exchange == NULL) {
        return fail(call->why, ERROR_INVALID, "%.400s; to do it anyway, run caisson %s --force",
                    warning->text, command);
    }
    return fail(call->why, ERROR_INVALID, "%.400s. To do it anyway, use --force (\"force\": true)",
                warning->text);
}
