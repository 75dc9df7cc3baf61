#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/evaluation/webhook.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "tests/lib/promotion_fixture.h"

/* Whether a secret is a gate's, which no webhook for events may send as it is. */

/* Store SHOP with a member that this version does not know. */
static void apply_unreadable(const struct command_context *context, struct unpacker *,
                             struct outcome *outcome)
{
    struct pipeline *pipeline;

    assert_int_equal(pipeline_parse(text_of(SHOP), BYTES_NONE, &pipeline, &outcome->why), OK);
    json_object_set_new(pipeline->document, "future", json_true());
    (void)policy_save(context, pipeline);
    pipeline_release(pipeline);
}

static enum error ask(struct catalog_fixture *fixture, struct reason *why)
{
    struct catalog_txn txn;
    bool is_of_gate = true;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = webhook_secret_is_of_gate(&txn, text_of("hook"), &is_of_gate, why);
    catalog_read_end(&txn);
    assert_false(is_of_gate);
    return error;
}

static void test_secret__is_not_cleared_while_a_pipeline_is_unreadable(void **state)
{
    static const struct command_row row = {COMMAND_PIPELINE_PUT, "pipeline.put", apply_unreadable};
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct reason why;

    assert_int_equal(ask(fixture, &why), OK);
    catalog_close(fixture->catalog);
    fixture_add_rows(fixture, &row, 1);
    fixture_open(fixture);
    command_begin(&command, COMMAND_PIPELINE_PUT, &id, text_of("admin"));
    pack_array(&command, 0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(ask(fixture, &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, "pipeline shop"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_secret__is_not_cleared_while_a_pipeline_is_unreadable,
                                        shop_setup, shop_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
