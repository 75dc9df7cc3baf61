#include "promotion/evaluation/evaluate.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"
#include "tests/lib/outcome_words.h"
#include "tests/lib/release_story.h"

#include <string.h>

/* A check says which image its text is about, and quotes nothing about other images. */

#define SECRET "its own reason"

static void test_checks__tell_only_of_the_images_that_they_name(void **)
{
    static const struct {
        const char *before, *request;
        const char *text;   /* A part of the check's text. */
        const char *target; /* What the text is about; NULL: the whole promotion. */
        bool has_reason;
        bool is_old; /* Only LEVEL_11 has this check. */
    } rows[] = {
        {"api:1.0, api:2.0, 1.0", "?api:1.5&2.0", "is older", "test/shop/api"},
        {"1.0, 2.0, api:1.0", "?api:2.0&1.5", "is older", "test/shop/web"},
        {"2.0, api:2.0", "?api:1.5&1.5", "is older", NULL},
        {"1.0, 2.0, ?<@2.0", "?api:1.0&again/2.0", "this rebuilds", "test/shop/web",
         .is_old = true},
        {"1.0, 2.0, <1", "?api:1.0&2.0", "rolled back", "test/shop/web", true},
        {"1.0&api:1.0, 2.0&api:2.0, <*1", "?2.0", "rolled back", "test/shop/web", false},
        {"1.0&api:1.0, 2.0&api:2.0, <*1", "?api:3.0&2.0", "rolled back", "test/shop/web", false},
        {"1.0&api:1.0, 2.0&api:2.0, <*1", "?api:2.0&2.0", "rolled back", NULL, true},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(NULL, rows[i].is_old ? "level 11:" : "");
        const struct gate_outcome *found = NULL;
        char id[PROMOTION_ID_SIZE + 1];
        struct evaluation evaluation;
        struct promotion promotion;
        struct catalog_txn txn;

        story->reason = SECRET;
        story_play(story, rows[i].before);
        story_play(story, rows[i].request);
        catalog_read(story->fixture.catalog, &txn);
        assert_int_equal(promotion_load(&txn, shop_id(story->last.name, id), &promotion), OK);
        evaluate_stored(&txn, &promotion, story->fixture.time_ms, &evaluation);
        evaluation_to_words(&txn, &promotion, &evaluation);
        for (size_t k = 0; k < evaluation.n_gates; k++) {
            found = strstr(evaluation.gates[k].text, rows[i].text) ? &evaluation.gates[k] : found;
        }
        assert_row_equal(rows[i].request, found != NULL, true);
        assert_row_equal(rows[i].request, found->item_number > 0, rows[i].target != NULL);
        assert_true(
            rows[i].target == NULL ||
            bytes_equal_string(promotion.items[found->item_number - 1].target, rows[i].target));
        assert_row_equal(rows[i].request, strstr(found->text, SECRET) != NULL, rows[i].has_reason);
        promotion_destroy(&promotion);
        catalog_read_end(&txn);
        story_end(story);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_checks__tell_only_of_the_images_that_they_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
