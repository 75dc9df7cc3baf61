#ifndef STORE_CATALOG_ORIGINS_H
#define STORE_CATALOG_ORIGINS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The origin of an image: the job that pushed it, as the issuer of the job's token describes it.
 * Commands caused by a job contain it (command_add_origin()), and the record of a manifest has that
 * of its first push, like the pusher (store/catalog/content/manifests.h).
 *
 * From LEVEL_12 on, it also has facts about the people behind the action, which gates need after
 * accounts have changed. An action without a job can have an origin with only these facts.
 *
 * Packed, it is an array of ORIGIN_PARTS texts, followed by the starter's id and the owner if it
 * has any facts about people, and then by the holders if it has some. It is empty if nothing is
 * known. */

enum origin_part {
    FROM_ISSUER,
    FROM_RULE,   /* The trust rule (store/catalog/access/trust.h) of the job's login. */
    FROM_PERSON, /* The user here who started the job. */
    FROM_REPOSITORY,
    FROM_REPOSITORY_ID,
    FROM_RUN,
    FROM_COMMIT,
    FROM_REF,
    ORIGIN_PARTS
};

constexpr unsigned ORIGIN_TEXT_MAX = 511;
constexpr unsigned ORIGIN_TEXTS = ORIGIN_PARTS + 2;
constexpr unsigned ORIGIN_FIELDS_MAX = ORIGIN_TEXTS + 1;
/* The limits for the holders of one key: their number, and the bytes of their packed names. */
constexpr unsigned KEY_HOLDERS_MAX = 8;
constexpr unsigned KEY_HOLDERS_SIZE_MAX = 1280;
constexpr unsigned ORIGIN_SIZE_MAX = 4u + ORIGIN_TEXTS * (3u + ORIGIN_TEXT_MAX) +
                                     KEY_HOLDERS_SIZE_MAX;

/* "issuer", "rule", "person", ..; ends with NULL. */
extern const char *const origin_part_names[ORIGIN_PARTS + 1];

struct image_origin {
    struct bytes parts[ORIGIN_PARTS]; /* Empty: unknown. */
    struct bytes starter_id; /* The issuer's id of who started the job, linked to a user or not. */
    struct bytes owner;      /* The person who had the acting account then, if it had an owner. */
    struct bytes holders;    /* Who may know the robot's key: store/catalog/access/key_holders.h. */
};

/* Append the origin for a job's actions. job: an object with texts under the names above, as in the
 * job's key, and with "starter_id" from LEVEL_12 on; rule: the job's user. Skips texts that are too
 * long, because a part of one could look like another text. */
void origin_pack(struct buffer *out, const json_t *job, struct bytes rule);
/* Borrowed from packed, which may be empty. ERROR_INVALID: it is not an origin. */
enum error origin_read(struct bytes packed, struct image_origin *out);
/* Append the packed form, or nothing if no field is known. It takes up to ORIGIN_SIZE_MAX bytes. */
void origin_write(struct buffer *out, const struct image_origin *origin);
bool origin_has_job(const struct image_origin *origin);
/* An object with the known parts, or null if there is no job. The caller owns it. */
json_t *origin_json(struct bytes packed);

#endif
