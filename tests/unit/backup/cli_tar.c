#include "base/bytes.h"
#include "base/error.h"
#include "cli/transfer/tar.h"
#include "tests/lib/tar_entry.h"
#include "tests/lib/test.h"

#include <inttypes.h>
#include <sys/mman.h>
#include <unistd.h>

/* An archive in memory, and what tar_read() saw of it. */
struct archive {
    struct buffer bytes;
    struct buffer seen; /* "path offset size\n" */
    struct reason why;
};

static void begin(struct archive *archive)
{
    buffer_init(&archive->bytes, 1 << 20);
    buffer_init(&archive->seen, 1 << 20);
    archive->why.text[0] = '\0';
}

static void end(struct archive *archive)
{
    buffer_release(&archive->bytes);
    buffer_release(&archive->seen);
}

static void add_file(struct archive *archive, const char *path, const char *content)
{
    static const uint8_t zeros[TAR_BLOCK];

    tar_header(&archive->bytes, path, strlen(content));
    buffer_append_string(&archive->bytes, content);
    buffer_append(&archive->bytes, bytes_of(zeros, tar_padding(strlen(content))));
}

/* Change a header, and make its sum right again. */
static void change(struct archive *archive, size_t header, size_t at, const char *text, size_t size)
{
    uint8_t *block = archive->bytes.data + header;

    memcpy(block + at, text, size);
    tar_entry_fix_sum(block);
}

static enum error see(void *data, const struct tar_entry *entry, struct reason *)
{
    buffer_print(data, "%s %d %" PRIu64 " %" PRIu64 "\n", entry->path, (int)entry->kind,
                 entry->offset, entry->size);
    return OK;
}

static int file_of(struct bytes bytes)
{
    int descriptor = memfd_create("archive", MFD_CLOEXEC);

    assert_true(descriptor >= 0);
    assert_int_equal(write(descriptor, bytes.data, bytes.size), bytes.size);
    return descriptor;
}

static enum error read_all(struct archive *archive)
{
    int descriptor = file_of(buffer_view(&archive->bytes));
    enum error error;

    buffer_clear(&archive->seen);
    error = tar_read(descriptor, see, &archive->seen, &archive->why);
    close(descriptor);
    return error;
}

#define LONG                                                                                       \
    "blobs/sha512/0123456789012345678901234567890123456789012345678901234567890123456789"          \
    "0123456789012345678901234567890123456789012345678901234567"

static void test_tar_read__finds_what_tar_header_wrote(void **)
{
    struct archive archive;

    begin(&archive);
    add_file(&archive, "oci-layout", "{}");
    add_file(&archive, "empty", "");
    add_file(&archive, LONG, "x");
    tar_end(&archive.bytes);
    assert_int_equal(read_all(&archive), OK);
    assert_string_equal(buffer_string(&archive.seen), "oci-layout 0 512 2\n"
                                                      "empty 0 1536 0\n" LONG " 0 3072 1\n");
    end(&archive);
}

/* The file is sparse: 9 GiB take no room. */
static void test_tar_read__knows_files_of_more_than_8_gib(void **)
{
    const uint64_t size = (uint64_t)9 << 30;
    struct archive archive;
    struct buffer tail;
    int descriptor;

    begin(&archive);
    buffer_init(&tail, 4096);
    tar_header(&archive.bytes, "large", size);
    tar_end(&tail);
    descriptor = file_of(buffer_view(&archive.bytes));
    assert_int_equal(pwrite(descriptor, tail.data, tail.size, (off_t)(archive.bytes.size + size)),
                     tail.size);
    assert_int_equal(tar_read(descriptor, see, &archive.seen, &archive.why), OK);
    assert_string_equal(buffer_string(&archive.seen), "large 0 1536 9663676416\n");
    close(descriptor);
    buffer_release(&tail);
    end(&archive);
}

static void test_tar_read__takes_paths_as_other_tools_write_them(void **)
{
    struct archive archive;

    begin(&archive);
    add_file(&archive, "./index.json", "{}");
    add_file(&archive, "b", "");
    change(&archive, 1024, 345, "blobs/sha256", 12); /* ustar's prefix */
    add_file(&archive, "././@LongLink", "blobs/long\0");
    change(&archive, 1536, 156, "L", 1);
    add_file(&archive, "blobs/lo", "y");
    tar_end(&archive.bytes);
    assert_int_equal(read_all(&archive), OK);
    assert_string_equal(buffer_string(&archive.seen), "index.json 0 512 2\n"
                                                      "blobs/sha256/b 0 1536 0\n"
                                                      "blobs/long 0 3072 1\n");
    end(&archive);
}

/* Bytes of one header that make the whole archive useless, and the word that says so. */
static void test_tar_read__refuses_bad_archives(void **)
{
    static const struct {
        const char *path;
        size_t at;
        const char *text;
        size_t size;
        enum error error;
        const char *word;
    } cases[] = {
        {"../outside", 0, "", 0, ERROR_INVALID, "points outside"},
        {"a/../../b", 0, "", 0, ERROR_INVALID, "points outside"},
        {"/etc/passwd", 0, "", 0, ERROR_INVALID, "points outside"},
        {"a", 124, "77777777777", 11, ERROR_CORRUPT, "truncated"},
        {"a", 124, "\x80\0\0\0\x7f\xff\xff\xff\xff\xff\xff\xff", 12, ERROR_CORRUPT, "damaged"},
        {"a", 124, "-1", 3, ERROR_CORRUPT, "damaged"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct archive archive;

        begin(&archive);
        add_file(&archive, "first", "");
        add_file(&archive, cases[i].path, "abc");
        change(&archive, TAR_BLOCK, cases[i].at, cases[i].text, cases[i].size);
        tar_end(&archive.bytes);
        assert_int_equal(read_all(&archive), cases[i].error);
        assert_non_null(strstr(archive.why.text, cases[i].word));
        assert_string_equal(buffer_string(&archive.seen), "first 0 512 0\n");
        end(&archive);
    }
}

/* A hole has no bytes in the archive, so the content cannot be read in place. */
static void test_tar_read__refuses_sparse_files(void **)
{
    struct archive archive;

    begin(&archive);
    add_file(&archive, "a", "abc");
    tar_end(&archive.bytes);
    change(&archive, 0, 257, "ustar  ", 8); /* GNU's format. */
    assert_int_equal(read_all(&archive), OK);
    change(&archive, 0, 156, "S", 1);
    change(&archive, 0, 386, "00000001000", 12); /* The offset of the only part. */
    change(&archive, 0, 398, "00000000003", 12); /* Its size. */
    change(&archive, 0, 483, "00000001003", 12); /* The size of the file. */
    assert_int_equal(read_all(&archive), ERROR_UNSUPPORTED);
    assert_non_null(strstr(archive.why.text, "sparse"));
    end(&archive);
}

static void test_tar_read__stops_at_a_wrong_checksum(void **)
{
    struct archive archive;

    begin(&archive);
    add_file(&archive, "first", "");
    add_file(&archive, "second", "");
    add_file(&archive, "third", "");
    tar_end(&archive.bytes);
    archive.bytes.data[TAR_BLOCK] = 'S';
    assert_int_equal(read_all(&archive), ERROR_CORRUPT);
    assert_string_equal(buffer_string(&archive.seen), "first 0 512 0\n");
    end(&archive);
}

static void test_tar_read__says_when_the_end_is_missing(void **)
{
    struct archive archive;
    size_t whole;

    begin(&archive);
    add_file(&archive, "first", "abc");
    add_file(&archive, "second", "abc");
    whole = archive.bytes.size;
    for (size_t size = TAR_BLOCK; size <= whole; size += 100) {
        archive.bytes.size = size;
        assert_int_equal(read_all(&archive), ERROR_CORRUPT);
        assert_non_null(strstr(archive.why.text, "truncated"));
    }
    end(&archive);
}

static void test_tar_read__names_what_is_no_tar(void **)
{
    struct archive archive;

    begin(&archive);
    tar_end(&archive.bytes);
    archive.bytes.data[0] = '{';
    assert_int_equal(read_all(&archive), ERROR_UNSUPPORTED);
    assert_non_null(strstr(archive.why.text, "not a tar"));
    end(&archive);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tar_read__finds_what_tar_header_wrote),
        cmocka_unit_test(test_tar_read__knows_files_of_more_than_8_gib),
        cmocka_unit_test(test_tar_read__takes_paths_as_other_tools_write_them),
        cmocka_unit_test(test_tar_read__refuses_bad_archives),
        cmocka_unit_test(test_tar_read__refuses_sparse_files),
        cmocka_unit_test(test_tar_read__stops_at_a_wrong_checksum),
        cmocka_unit_test(test_tar_read__says_when_the_end_is_missing),
        cmocka_unit_test(test_tar_read__names_what_is_no_tar),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
