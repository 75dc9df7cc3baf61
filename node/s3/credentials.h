#ifndef NODE_S3_CREDENTIALS_H
#define NODE_S3_CREDENTIALS_H

#include "base/error.h"

#include <stdint.h>

/* The keys with which a client signs, from a file, a program or a role. Nothing is searched for.
 * Keys that end are renewed at half of their time, and used on while that fails. The keys of a
 * machine's role are even used after their end, as in Amazon's libraries: while the service that
 * renews them is down, S3 may go on accepting them. */

struct s3_credentials;
struct s3_options;
struct s3_place;
struct sign_keys;

/* options is borrowed. ready_cb runs from the loop when a renewal has ended, well or not. */
struct s3_credentials *s3_credentials_open(const struct s3_options *options,
                                           void (*ready_cb)(void *data), void *data);
void s3_credentials_close(struct s3_credentials *credentials);
/* Keys for the place that last for another least_ms; *out is valid until the next call here, or the
 * loop's next turn. ERROR_BUSY: ask again, at the latest after ready_cb. ERROR_UNAVAILABLE,
 * ERROR_TIMEOUT: the source has failed. Others: it is set up wrongly. */
enum error s3_credentials_get(struct s3_credentials *credentials, const struct s3_place *place,
                              uint64_t least_ms, const struct sign_keys **out, struct reason *why);
/* Why the last renewal failed; "": it did not. */
const struct reason *s3_credentials_failure(const struct s3_credentials *credentials);
/* The bucket has refused the current keys: ask the source again, unless that was just done. */
void s3_credentials_doubt(struct s3_credentials *credentials);

#endif
