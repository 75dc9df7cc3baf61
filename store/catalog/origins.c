#include "store/catalog/origins.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"

const char *const origin_part_names[ORIGIN_PARTS + 1] = {
    [FROM_ISSUER] = "issuer",         [FROM_RULE] = "rule", [FROM_PERSON] = "person",
    [FROM_REPOSITORY] = "repository", [FROM_RUN] = "run",   [FROM_REPOSITORY_ID] = "repository_id",
    [FROM_COMMIT] = "commit",         [FROM_REF] = "ref",   [ORIGIN_PARTS] = NULL,
};

void origin_pack(struct buffer *out, const json_t *job, struct bytes rule)
{
    pack_array(out, ORIGIN_PARTS);
    for (size_t i = 0; i < ORIGIN_PARTS; i++) {
        struct bytes text = i == FROM_RULE ? rule : json_member_bytes(job, origin_part_names[i]);

        pack_string(out, text.size <= ORIGIN_TEXT_MAX ? text : BYTES_LITERAL(""));
    }
}

enum error origin_read(struct bytes packed, struct image_origin *out)
{
    struct unpacker in;

    *out = (struct image_origin){};
    if (packed.size == 0) {
        return OK;
    }
    unpack_start(&in, packed);
    unpack_array_of(&in, ORIGIN_PARTS);
    for (size_t i = 0; i < ORIGIN_PARTS; i++) {
        out->parts[i] = unpack_string(&in, ORIGIN_TEXT_MAX);
    }
    return unpack_end(&in);
}

json_t *origin_json(struct bytes packed)
{
    struct image_origin origin;
    json_t *object;

    if (packed.size == 0 || origin_read(packed, &origin) != OK) {
        return json_null();
    }
    object = json_object();
    for (size_t i = 0; i < ORIGIN_PARTS; i++) {
        if (origin.parts[i].size > 0) {
            json_object_set_new(
                object, origin_part_names[i],
                json_stringn((const char *)origin.parts[i].data, origin.parts[i].size));
        }
    }
    return object;
}
