#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/scans/wishes.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/table.h"
#include "tests/lib/registry_scan_fixture.h"

/* The search for the scans that promotions wait for reads few promotions at a time, and only those
 * that matter. */

constexpr unsigned OPEN = 2 * WISHES_STEP_IMAGES + 3;

struct pass {
    uint64_t n_read, n_wanted, n_steps;
};

static void note_change(void *wishes, const struct change *change)
{
    scan_wishes_note(wishes, change);
}

static void count_wanted(void *data, const struct scan_wanted *)
{
    ((struct pass *)data)->n_wanted++;
}

static struct pass run_pass(struct catalog_fixture *fixture, struct scan_wishes *wishes,
                            uint64_t *cursor)
{
    struct pass pass = {};
    struct catalog_txn txn;

    if (!catalog_changes(fixture->catalog, cursor, note_change, wishes)) {
        scan_wishes_doubt_all(wishes);
    }
    do {
        uint64_t before = wishes->n_read;

        catalog_read(fixture->catalog, &txn);
        scan_wishes_step(wishes, &txn, fixture->time_ms, count_wanted, &pass);
        catalog_read_end(&txn);
        assert_in_range(wishes->n_read - before, 0, WISHES_STEP_IMAGES);
        pass.n_read += wishes->n_read - before;
        pass.n_steps++;
    } while (wishes->is_running);
    return pass;
}

static struct digest request(struct catalog_fixture *fixture, unsigned number)
{
    char name[16], repository[32];
    struct digest image;

    snprintf(name, sizeof name, "A%uA", number);
    snprintf(repository, sizeof repository, "dev/shop/svc%u", number);
    image = runnable_image(fixture, repository, name, "1.0");
    assert_int_equal(shop_create(fixture, name, "prod", repository, "1.0").status, OK);
    return image;
}

static void test_pass__reads_the_changed_and_the_waiting(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct scan_wishes wishes = {};
    uint64_t cursor = 0;
    struct pass pass;

    scanner_cover(fixture, "**");
    assert_int_equal(
        evidence_guard(fixture, SCANNER_KEYS, GATE("vulnerabilities", ",\"max\":{\"high\":0}")),
        OK);
    for (unsigned i = 0; i < OPEN; i++) {
        struct digest image = request(fixture, i);

        if (i > 0) {
            scanner_find(fixture, &image, HIGH(""));
        }
    }
    pass = run_pass(fixture, &wishes, &cursor);
    assert_int_equal(pass.n_read, OPEN);
    assert_int_equal(pass.n_wanted, 1);
    assert_int_equal(pass.n_steps, 3);
    assert_false(wishes.is_due);

    (void)request(fixture, OPEN);
    pass = run_pass(fixture, &wishes, &cursor);
    assert_int_equal(pass.n_read, 2);
    assert_int_equal(pass.n_wanted, 2);

    /* Another gate may make any of them wait. */
    assert_int_equal(
        evidence_guard(fixture, SCANNER_KEYS, GATE("vulnerabilities", ",\"max\":{\"high\":1}")),
        OK);
    assert_int_equal(run_pass(fixture, &wishes, &cursor).n_read, OPEN + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_pass__reads_the_changed_and_the_waiting, shop_setup,
                                        shop_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
