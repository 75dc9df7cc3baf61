#ifndef TESTS_LIB_GZIP_H
#define TESTS_LIB_GZIP_H

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"

#include <stdlib.h>

#define ZLIB_CONST
#include <zlib.h>

/* Initialize out with the plain bytes in the gzip format. The caller releases it. This function is
 * inline so that only the tests that call it need zlib. */
static inline void gzip_pack(struct bytes plain, struct buffer *out)
{
    z_stream stream = {.next_in = plain.data, .avail_in = (uInt)plain.size};

    CHECK(deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, 16 + MAX_WBITS, 1, 0) == Z_OK);
    size_t most = deflateBound(&stream, plain.size) + 64;
    uint8_t *packed = memory_alloc(most);

    stream.next_out = packed;
    stream.avail_out = (uInt)most;
    CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
    buffer_init(out, most);
    buffer_append(out, bytes_of(packed, stream.total_out));
    deflateEnd(&stream);
    free(packed);
}

#endif
