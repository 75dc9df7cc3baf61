#include "node/api/access/external_groups.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/directory/name.h"
#include "node/api/operation.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/table.h"

json_t *external_groups_json(struct catalog_txn *txn, struct bytes group)
{
    json_t *list = json_array();
    struct mapping mapping;

    MAPPING_FOR_EACH (mapping, txn, BYTES_NONE) {
        if (bytes_equal(mapping.group, group)) {
            json_array_append_new(list,
                                  json_sprintf(BYTES_FMT ":" BYTES_FMT, BYTES_ARG(mapping.provider),
                                               BYTES_ARG(mapping.value)));
        }
    }
    return list;
}

static enum error read_one(struct api_call *call, struct bytes text, struct mapping *out)
{
    ptrdiff_t colon = bytes_find(text, ':');
    struct identity_provider provider;
    struct buffer name;
    bool is_name;

    if (colon <= 0 || (size_t)colon + 1 == text.size ||
        text.size - (size_t)colon - 1 > MAPPING_VALUE_MAX) {
        return fail(call->why, ERROR_INVALID,
                    "an external group must be SOURCE:GROUP, such as "
                    "corp:CN=Developers,OU=Groups,DC=example,DC=com");
    }
    *out = (struct mapping){.provider = bytes_slice(text, 0, (size_t)colon),
                            .value = bytes_slice(text, (size_t)colon + 1, text.size)};
    if (catalog_provider(call->txn, out->provider, &provider) == OK) {
        /* Exists already. */
    } else if (api_in_same_files(call, "directories", out->provider) != NULL) {
        provider.kind = PROVIDER_DIRECTORY;
    } else if (api_in_same_files(call, "issuers", out->provider) != NULL) {
        provider.kind = PROVIDER_ISSUER;
    } else {
        return fail(call->why, ERROR_NOT_FOUND, "there is no directory or issuer " BYTES_FMT,
                    BYTES_ARG(out->provider));
    }
    if (provider.kind != PROVIDER_DIRECTORY) {
        return OK;
    }
    buffer_init(&name, (size_t)4 * MAPPING_VALUE_MAX);
    is_name = dn_normalize(out->value, &name);
    buffer_release(&name);
    return is_name ? OK
                   : fail(call->why, ERROR_INVALID,
                          "'%.200s' is not the distinguished name of a group, such as "
                          "CN=Developers,OU=Groups,DC=example,DC=com",
                          (const char *)out->value.data);
}

enum error external_groups_read(struct api_call *call, struct mapping out[EXTERNAL_GROUPS_OF_ONE],
                                size_t *n)
{
    const json_t *list = json_object_get(call->body, "outside");
    enum error error = OK;

    if (!json_is_array(list) || json_array_size(list) > EXTERNAL_GROUPS_OF_ONE) {
        return fail(call->why, ERROR_INVALID, "\"outside\" must be a list of at most %u groups",
                    EXTERNAL_GROUPS_OF_ONE);
    }
    for (*n = 0; *n < json_array_size(list) && error == OK; ++*n) {
        const json_t *item = json_array_get(list, *n);

        error =
            read_one(call, bytes_of(json_string_value(item), json_string_length(item)), &out[*n]);
    }
    return error;
}
