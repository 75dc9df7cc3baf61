#ifndef BASE_STREAM_STREAM_PRIVATE_H
#define BASE_STREAM_STREAM_PRIVATE_H

/* Shared by base/stream*.c; no other file includes it. */

constexpr unsigned STREAM_STEP_MAX = 1024 * 1024; /* In one turn of TLS. */

#endif
