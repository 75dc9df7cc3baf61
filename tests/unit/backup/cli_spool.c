#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/transfer/spool.h"
#include "cli/transfer/tar.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

constexpr size_t BUFFER_LIMIT = 8 << 20;
constexpr size_t PIECE_SIZE = 256 << 10; /* As in spool.c. */

/* Appends one member, or frame. */
typedef void (*packer)(struct buffer *out, struct bytes plain);

static void pack_gzip(struct buffer *out, struct bytes plain)
{
    z_stream stream = {.next_in = (Bytef *)plain.data, .avail_in = (uInt)plain.size};

    assert_int_equal(deflateInit2(&stream, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY),
                     Z_OK);
    stream.avail_out = (uInt)deflateBound(&stream, plain.size);
    buffer_reserve(out, stream.avail_out);
    stream.next_out = out->data + out->size;
    assert_int_equal(deflate(&stream, Z_FINISH), Z_STREAM_END);
    buffer_set_size(out, out->size + stream.total_out);
    assert_int_equal(deflateEnd(&stream), Z_OK);
}

static void pack_zstd(struct buffer *out, struct bytes plain)
{
    size_t room = ZSTD_compressBound(plain.size), n;

    buffer_reserve(out, room);
    n = ZSTD_compress(out->data + out->size, room, plain.data, plain.size, 1);
    assert_false(ZSTD_isError(n));
    buffer_set_size(out, out->size + n);
}

static const packer packers[] = {pack_gzip, pack_zstd};

/* Begins like an archive. With noise, it does not compress. */
static void make_plain(struct buffer *out, size_t size, bool has_noise)
{
    uint64_t state = size;

    buffer_init(out, BUFFER_LIMIT);
    tar_header(out, "file", size - TAR_BLOCK);
    while (out->size < size) {
        state = state * 6364136223846793005u + 1442695040888963407u;
        buffer_append_byte(out, has_noise ? (uint8_t)(state >> 56) : 0);
    }
}

/* After OK, the result is compared with plain. */
static enum error unpack(struct bytes packed, struct bytes plain, struct reason *why)
{
    int input = memfd_create("packed", MFD_CLOEXEC), output = -1;
    enum error error;

    assert_int_equal(durable_write_at(input, packed, 0, why), OK);
    error = spool_archive(input, &output, why);
    close(input);
    if (error == OK) {
        uint8_t *found = memory_alloc(plain.size + 1);
        size_t n = 0;

        assert_int_equal(durable_read_at(output, found, plain.size + 1, 0, &n, why), OK);
        assert_true(bytes_equal(bytes_of(found, n), plain));
        free(found);
        close(output);
    }
    return error;
}

/* For sizes around those of the pieces, in one part and in two. */
static void test_spool_archive__gives_back_what_was_compressed(void **)
{
    static const size_t sizes[] = {TAR_BLOCK, PIECE_SIZE - 1, PIECE_SIZE, PIECE_SIZE + 1,
                                   3 * PIECE_SIZE};
    struct buffer plain, packed;
    struct reason why = {""};

    buffer_init(&packed, BUFFER_LIMIT);
    for (size_t i = 0; i < 8 * sizeof sizes / sizeof sizes[0]; i++) {
        size_t size = sizes[i / 8], first = (i & 1) != 0 ? 100 : size;
        packer pack = packers[(i & 2) != 0];

        make_plain(&plain, size, (i & 4) != 0);
        buffer_clear(&packed);
        pack(&packed, bytes_of(plain.data, first));
        if (first < size) {
            pack(&packed, bytes_of(plain.data + first, size - first));
        }
        assert_int_equal(unpack(buffer_view(&packed), buffer_view(&plain), &why), OK);
        buffer_release(&plain);
    }
    buffer_release(&packed);
}

static void test_spool_archive__finds_every_cut(void **)
{
    struct buffer plain, packed;
    struct reason why = {""};

    make_plain(&plain, 4 * TAR_BLOCK, false);
    for (size_t i = 0; i < 2; i++) {
        buffer_init(&packed, BUFFER_LIMIT);
        packers[i](&packed, buffer_view(&plain));
        for (size_t size = 4; size < packed.size; size++) {
            assert_int_equal(unpack(bytes_of(packed.data, size), BYTES_NONE, &why), ERROR_CORRUPT);
            assert_non_null(strstr(why.text, "truncated"));
        }
        buffer_append_string(&packed, "something else");
        assert_int_equal(unpack(buffer_view(&packed), BYTES_NONE, &why), ERROR_CORRUPT);
        assert_non_null(strstr(why.text, "damaged"));
        buffer_release(&packed);
    }
    buffer_release(&plain);
}

static void test_spool_archive__skips_zeros_after_gzip(void **)
{
    static const uint8_t zeros[100];
    struct buffer plain, packed;
    struct reason why = {""};

    make_plain(&plain, 4 * TAR_BLOCK, true);
    buffer_init(&packed, BUFFER_LIMIT);
    pack_gzip(&packed, buffer_view(&plain));
    buffer_append(&packed, bytes_of(zeros, sizeof zeros));
    assert_int_equal(unpack(buffer_view(&packed), buffer_view(&plain), &why), OK);
    buffer_release(&packed);
    buffer_release(&plain);
}

static void test_spool_archive__names_what_it_does_not_read(void **)
{
    static const char *const cases[][2] = {
        {"\xfd\x37\x7a\x58\x5a", "`xz -dc"}, {"BZh91AY", "`bzip2 -dc"}, {"", "empty"}};
    struct buffer plain, packed;
    struct reason why = {""};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(unpack(bytes_of_string(cases[i][0]), BYTES_NONE, &why), ERROR_UNSUPPORTED);
        assert_non_null(strstr(why.text, cases[i][1]));
    }
    make_plain(&plain, 4 * TAR_BLOCK, true);
    buffer_init(&packed, BUFFER_LIMIT);
    pack_zstd(&packed, bytes_of(plain.data + TAR_BLOCK, plain.size - TAR_BLOCK));
    assert_int_equal(unpack(buffer_view(&packed), BYTES_NONE, &why), ERROR_UNSUPPORTED);
    assert_non_null(strstr(why.text, "not a tar"));
    buffer_release(&packed);
    buffer_release(&plain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_spool_archive__gives_back_what_was_compressed),
        cmocka_unit_test(test_spool_archive__finds_every_cut),
        cmocka_unit_test(test_spool_archive__skips_zeros_after_gzip),
        cmocka_unit_test(test_spool_archive__names_what_it_does_not_read),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
