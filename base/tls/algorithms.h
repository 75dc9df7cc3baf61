#ifndef BASE_TLS_ALGORITHMS_H
#define BASE_TLS_ALGORITHMS_H

#include "base/error.h"

/* Checks that OpenSSL offers scrypt, for passwords, and MD5, for buckets. Their users cannot fail,
 * so call it before a node is made or started. ERROR_UNSUPPORTED. */
enum error algorithms_check(struct reason *why);

#endif
