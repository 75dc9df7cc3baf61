#include "node/api/pattern.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/operation.h"
#include "store/catalog/glob_check.h"

enum error repositories_check(struct bytes text, struct reason *why)
{
    return text.size == 0 ? OK : glob_check_characters(text, why);
}

enum error repositories_read(struct api_call *call, const char *place, struct bytes *out)
{
    const char *text = "";
    enum error error = document_string(call->body, place, "repositories", &text, call->why);

    *out = bytes_of_string(text);
    return error != OK ? error : repositories_check(*out, call->why);
}

struct bytes repositories_named(const struct api_call *call)
{
    return call->exchange != NULL ? api_query(call, "repositories") : call->name;
}

enum error repositories_required(struct api_call *call, struct bytes *out)
{
    *out = repositories_named(call);
    return out->size > 0
               ? repositories_check(*out, call->why)
               : fail(call->why, ERROR_INVALID, "specify the pattern: ?repositories=dev/**");
}

json_t *repositories_entry(struct bytes glob)
{
    return json_pack("{s:o*}", "repositories", glob.size > 0 ? json_of_text(glob) : NULL);
}

const json_t *repositories_together(const struct api_call *call, const char *kind)
{
    json_t *entry;
    size_t i;

    json_array_foreach(json_object_get(call->together, kind), i, entry)
    {
        if (bytes_equal(json_member_bytes(entry, "repositories"), call->name)) {
            return entry;
        }
    }
    return NULL;
}
