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

bool origin_has_job(const struct image_origin *origin)
{
    for (size_t i = 0; i < ORIGIN_PARTS; i++) {
        if (origin->parts[i].size > 0) {
            return true;
        }
    }
    return false;
}

static void pack_field(struct buffer *out, struct bytes text)
{
    pack_string(out, text.size <= ORIGIN_TEXT_MAX ? text : BYTES_NONE);
}

void origin_write(struct buffer *out, const struct image_origin *origin)
{
    bool has_holders = origin->holders.size > 0;
    bool has_people = origin->starter_id.size > 0 || origin->owner.size > 0 || has_holders;

    if (!has_people && !origin_has_job(origin)) {
        return;
    }
    pack_array(out, has_people ? ORIGIN_TEXTS + has_holders : ORIGIN_PARTS);
    for (size_t i = 0; i < ORIGIN_PARTS; i++) {
        pack_field(out, origin->parts[i]);
    }
    if (has_people) {
        pack_field(out, origin->starter_id);
        pack_field(out, origin->owner);
    }
    if (has_holders) {
        pack_bin(out, origin->holders);
    }
}

void origin_pack(struct buffer *out, const json_t *job, struct bytes rule)
{
    struct image_origin origin = {.starter_id = json_member_bytes(job, "starter_id")};

    for (size_t i = 0; i < ORIGIN_PARTS; i++) {
        origin.parts[i] = i == FROM_RULE ? rule : json_member_bytes(job, origin_part_names[i]);
    }
    origin_write(out, &origin);
}

enum error origin_read(struct bytes packed, struct image_origin *out)
{
    struct unpacker in;
    size_t n;

    *out = (struct image_origin){};
    if (packed.size == 0) {
        return OK;
    }
    unpack_start(&in, packed);
    n = unpack_array(&in);
    if (n != ORIGIN_PARTS && n != ORIGIN_TEXTS && n != ORIGIN_FIELDS_MAX) {
        return ERROR_INVALID;
    }
    for (size_t i = 0; i < ORIGIN_PARTS; i++) {
        out->parts[i] = unpack_string(&in, ORIGIN_TEXT_MAX);
    }
    if (n >= ORIGIN_TEXTS) {
        out->starter_id = unpack_string(&in, ORIGIN_TEXT_MAX);
        out->owner = unpack_string(&in, ORIGIN_TEXT_MAX);
    }
    if (n == ORIGIN_FIELDS_MAX) {
        out->holders = unpack_bin(&in, KEY_HOLDERS_SIZE_MAX);
    }
    return unpack_end(&in);
}

json_t *origin_json(struct bytes packed)
{
    struct image_origin origin;
    json_t *object;

    if (origin_read(packed, &origin) != OK || !origin_has_job(&origin)) {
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
