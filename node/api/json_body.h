#ifndef NODE_API_JSON_BODY_H
#define NODE_API_JSON_BODY_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* JSON bodies of requests. */

struct api_call;

/* Parse an optional body: without one, *out is NULL, in which document_int() and the like find no
 * member. Members not listed in allowed, which ends with NULL, are refused. place names the body in
 * errors ("the scrub"). The caller releases *out (json_decref), also after an error. */
enum error json_body_optional(struct bytes text, const char *place, const char *const *allowed,
                              json_t **out, struct reason *why);

/* ERROR_INVALID if a member named in texts is present but not a text, or if a member is in neither
 * list. others may be NULL; both lists end with NULL. */
enum error json_body_check_texts(const json_t *body, const char *place, const char *const *texts,
                                 const char *const *others, struct reason *why);

/* A PUT may contain the name that GET shows, but cannot rename anything: ERROR_INVALID if it
 * differs from the name in the path. */
enum error json_body_check_name(const json_t *body, const char *place, struct bytes name,
                                struct reason *why);

/* If there is a warning, refuse the setting unless the body has "force": true. A file cannot have
 * that, and is told the command that can: "cache create". */
enum error json_body_check_force(struct api_call *call, const char *place,
                                 const struct reason *warning, const char *command);

#endif
