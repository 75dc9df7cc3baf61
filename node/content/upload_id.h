#ifndef NODE_CONTENT_UPLOAD_ID_H
#define NODE_CONTENT_UPLOAD_ID_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The ids of uploads (docs/decisions/0020-placement.md). An id is 16 hex digits of a member's id,
 * '-', and 32 more hex digits. It is fixed, movable or resumable:
 *
 * - Only the member that a fixed id names can have the upload.
 * - A resumable id names the member that has a large upload. If that member fails, another one
 *   continues from its copy (node/content/upload_takeover.h).
 * - A movable id is the answer to a POST. Its upload may have moved to the member that received the
 *   first byte. The id holds its time, and is signed for one caller and one repository, so that any
 *   member can check it without the one that made it.
 *
 * All ids of one upload differ only in the member and in the last digit. */

struct worker;

constexpr int UPLOAD_UUID_SIZE = 49;
constexpr size_t UPLOAD_ID_COPIES = 8;

struct upload_id {
    char text[UPLOAD_UUID_SIZE + 1];
};

/* Makes the id for a new upload on this node. named: the repository as the client names it. The id
 * is movable if named is not empty and every member runs a version that can move uploads. */
struct upload_id upload_id_make(struct worker *worker, struct bytes named, struct bytes actor);
/* Makes a fixed id for a new upload on the member. */
struct upload_id upload_id_random(uint64_t member);
/* Returns a fixed id for the same upload on the member. uuid must be a valid id. */
struct upload_id upload_id_fixed(struct bytes uuid, uint64_t member);
/* The same, but resumable. */
struct upload_id upload_id_resumable(struct bytes uuid, uint64_t member);
/* The same, for a copy of the upload that the member sends again. Each number below
 * UPLOAD_ID_COPIES gives another id. */
struct upload_id upload_id_of_copy(struct bytes uuid, uint64_t member, size_t number);

/* Extracts the member that the id names. Returns ERROR_UPLOAD_UNKNOWN if it is not a valid id. */
enum error upload_uuid_owner(struct bytes uuid, uint64_t *owner);
/* Returns true if both are ids of the same upload. */
bool upload_ids_match(struct bytes uuid, const char *other);
/* Returns true if this cluster made the id as a movable one, for this repository and actor. */
bool upload_id_is_movable(struct worker *worker, struct bytes uuid, struct bytes named,
                          struct bytes actor);
/* Returns true if the id has the form of a movable one. */
bool upload_id_may_have_moved(struct bytes uuid);
bool upload_id_is_resumable(struct bytes uuid);
/* Returns the seconds since a movable id was made. */
uint32_t upload_id_age_s(struct worker *worker, struct bytes uuid);
/* Returns true if this is a movable id that this node may have made before its last crash. */
bool upload_id_precedes_crash(struct worker *worker, struct bytes uuid);

#endif
