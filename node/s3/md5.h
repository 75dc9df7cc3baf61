#ifndef NODE_S3_MD5_H
#define NODE_S3_MD5_H

#include "base/bytes.h"

#include <stdint.h>

/* MD5 for the header Content-MD5, which guards against accidents on the way, not against people.
 * Any thread may use it. */

struct md5;

struct md5 *md5_begin(void);
void md5_add(struct md5 *md5, struct bytes piece);
/* Frees md5. */
void md5_end(struct md5 *md5, uint8_t out[static 16]);

#endif
