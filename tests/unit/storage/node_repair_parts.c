/* The limits on the parts that interrupted fetches leave. */

#include "base/error.h"
#include "node/content/repair_parts.h"
#include "store/blobs/upload.h"
#include "tests/lib/test.h"

constexpr int OFFERED = 3 * REPAIR_PARTS_MAX;

static const uint8_t zeros[OFFERED];

static struct digest digest_for(size_t size)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, bytes_of(zeros, size), &digest);
    return digest;
}

static void keep(struct repair_parts *parts, size_t size)
{
    struct upload *upload = upload_create_in_memory(0);
    struct digest digest = digest_for(size);

    assert_int_equal(upload_append_now(upload, bytes_of(zeros, size), NULL), OK);
    repair_parts_keep(parts, &digest, upload);
}

static uint64_t kept_of(const struct repair_parts *parts, size_t size)
{
    struct digest digest = digest_for(size);

    return repair_parts_bytes(parts, &digest);
}

static void test_parts__the_smallest_ones_go_first(void **)
{
    const size_t least = OFFERED - REPAIR_PARTS_MAX + 1;
    struct digest spared = digest_for(least);
    struct repair_parts parts = {.loop = NULL};

    for (size_t i = 0; i < OFFERED; i++) {
        keep(&parts, i * 37 % OFFERED + 1); /* Each size comes once, out of order. */
    }
    for (size_t size = 1; size <= OFFERED; size++) {
        assert_int_equal(kept_of(&parts, size), size >= least ? size : 0);
    }

    repair_parts_free(&parts, least + 2, &spared);
    assert_int_equal(parts.n, REPAIR_PARTS_MAX - 2);
    assert_int_equal(kept_of(&parts, least + 1) + kept_of(&parts, least + 2), 0);
    repair_parts_free(&parts, UINT64_MAX, &spared);
    assert_int_equal(repair_parts_bytes(&parts, NULL), least);
    upload_discard(repair_parts_take(&parts, &spared), NULL);
    assert_null(repair_parts_take(&parts, &spared));
}

static void test_parts__each_blob_gets_its_own_back(void **)
{
    static const size_t order[] = {2, 3, 1};
    struct repair_parts parts = {.loop = NULL};

    for (size_t size = 1; size <= 3; size++) {
        keep(&parts, size);
    }
    for (size_t i = 0; i < 3; i++) {
        struct digest digest = digest_for(order[i]);
        struct upload *upload = repair_parts_take(&parts, &digest);

        assert_non_null(upload);
        assert_int_equal(upload_size(upload), order[i]);
        upload_discard(upload, NULL);
    }
    assert_int_equal(parts.n, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parts__the_smallest_ones_go_first),
        cmocka_unit_test(test_parts__each_blob_gets_its_own_back),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
