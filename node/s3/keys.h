#ifndef NODE_S3_KEYS_H
#define NODE_S3_KEYS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/s3/sign.h"

/* The forms in which credentials come. Pure. Each function fails with ERROR_INVALID, and no reason
 * quotes a secret. The caller wipes out. */

constexpr size_t S3_KEYS_TEXT_MAX = 32 * 1024;

struct s3_keys {
    struct sign_keys keys;
    uint64_t end_wall_ms; /* 0: they do not end. */
};

/* Lines of "KEY:SECRET", each perhaps followed by a space and the ENDPOINT or ENDPOINT/BUCKET that
 * it is for. The line that names the place most exactly counts. */
enum error s3_keys_of_lines(struct bytes text, const struct s3_place *place, struct s3_keys *out,
                            struct reason *why);
/* The JSON of credential_process, or of a container's or machine's service. */
enum error s3_keys_of_json(struct bytes text, struct s3_keys *out, struct reason *why);
/* The answer to AssumeRoleWithWebIdentity. */
enum error s3_keys_of_xml(struct bytes text, struct s3_keys *out, struct reason *why);

#endif
