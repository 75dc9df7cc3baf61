#include "node/access/issuers/discovery.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/reply.h"

#include <stdio.h>
#include <string.h>

void discovery_url(const char *issuer, char url[DISCOVERY_URL_MAX])
{
    size_t size = strlen(issuer);

    size -= size > 0 && issuer[size - 1] == '/';
    snprintf(url, DISCOVERY_URL_MAX, "%.*s/.well-known/openid-configuration", (int)size, issuer);
}

enum error discovery_check_status(const struct outbound_request *request, struct reason *why)
{
    char line[REPLY_LINE_MAX];

    if (request->status == 200) {
        return OK;
    }
    reply_line(buffer_view(&request->answer), line);
    return fail(why, ERROR_UNAVAILABLE, "it responded with status %u%s%s", request->status,
                line[0] != '\0' ? ": " : "", line);
}

enum error discovery_read(const struct outbound_request *request, const char *issuer, json_t **out,
                          struct reason *why)
{
    struct bytes name;
    enum error error;

    *out = NULL;
    error = discovery_check_status(request, why);
    error = error != OK ? error
                        : json_parse(buffer_view(&request->answer), DISCOVERY_MAX, out, why);
    if (error != OK) {
        return error;
    }
    name = json_member_bytes(*out, "issuer");
    if (!bytes_equal_string(name, issuer)) {
        reason_set(why,
                   "it identifies itself as '%.*s': set the url to exactly this value, including "
                   "any trailing slash",
                   name.size < 200 ? (int)name.size : 200, (const char *)name.data);
        json_decref(*out);
        *out = NULL;
        return ERROR_DENIED;
    }
    return OK;
}

bool discovery_lists(const json_t *document, const char *key, const char *value)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(document, key), i, item)
    {
        if (bytes_equal_string(json_bytes(item), value)) {
            return true;
        }
    }
    return false;
}
