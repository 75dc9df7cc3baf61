/* Which requests for a promotion are well-formed. Each row changes one thing in a valid request
 * with two items, two tags for each of them, and two expectations. It does so in the first entries
 * of these lists, and then in the last. */

#include "promotion/lifecycle/create.h"
#include "tests/lib/promotion_fixture.h"

#define ATTACHMENT "sha256-0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef.sig"

struct draft {
    struct promotion_request request;
    struct promotion_request_item items[2];
    struct promotion_expect expects[2];
};

static void draft_init(struct draft *draft)
{
    for (size_t i = 0; i < 2; i++) {
        draft->items[i] = (struct promotion_request_item){.source = text_of("dev/shop/web"),
                                                          .tag = text_of("1.0"),
                                                          .tags = {text_of("a"), text_of("b")},
                                                          .n_tags = 2};
        draft->expects[i] =
            (struct promotion_expect){.target = text_of("test/shop/web"), .tag = text_of("a")};
    }
    draft->request = (struct promotion_request){.pipeline = text_of("shop"),
                                                .to = text_of("test"),
                                                .items = draft->items,
                                                .n_items = 2,
                                                .expects = draft->expects,
                                                .n_expects = 2};
}

static void assert_check(const char *name, const struct promotion_request *request, bool is_valid)
{
    struct reason why = {""};
    enum error error = promotion_request_check(request, &why);

    if (error != (is_valid ? OK : ERROR_INVALID)) {
        fail_msg("%s: error %d, \"%s\"", name, (int)error, why.text);
    }
}

static void replace(struct bytes *field, const char *text)
{
    if (text != NULL) {
        *field = text_of(text);
    }
}

static void test_request__every_name_must_be_valid(void **)
{
    static const struct {
        const char *name;
        bool is_valid, has_digest;
        const char *pipeline, *to, *source, *tag, *new_tag, *expected_in, *expected_tag;
    } rows[] = {
        {"by tag", true},
        {"by digest", true, .has_digest = true, .tag = ""},
        {"by both", false, .has_digest = true},
        {"by neither", false, .tag = ""},
        {"no pipeline", false, .pipeline = ""},
        {"no stage", false, .to = ""},
        {"the pipeline's name", false, .pipeline = "a shop"},
        {"the stage's name", false, .to = "a stage"},
        {"the source's name", false, .source = "dev/Shop"},
        {"the tag to promote", false, .tag = "-1"},
        {"attachments as the tag to promote", false, .tag = ATTACHMENT},
        {"a tag to set", false, .new_tag = "-1"},
        {"attachments as a tag to set", false, .new_tag = ATTACHMENT},
        {"the repository of an expectation", false, .expected_in = "test/Shop"},
        {"the tag of an expectation", false, .expected_tag = "-1"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (size_t at = 0; at < 2; at++) {
            struct draft draft;

            draft_init(&draft);
            replace(&draft.request.pipeline, rows[i].pipeline);
            replace(&draft.request.to, rows[i].to);
            replace(&draft.items[at].source, rows[i].source);
            replace(&draft.items[at].tag, rows[i].tag);
            replace(&draft.items[at].tags[at], rows[i].new_tag);
            replace(&draft.expects[at].target, rows[i].expected_in);
            replace(&draft.expects[at].tag, rows[i].expected_tag);
            if (rows[i].has_digest) {
                draft.items[at].root = digest_of_text("image");
            }
            assert_check(rows[i].name, &draft.request, rows[i].is_valid);
        }
    }
}

static void test_request__a_refusal_names_the_wrong_tag(void **)
{
    static const char *const tags[] = {"-a-long-and-invalid-tag", ATTACHMENT};

    for (size_t i = 0; i < 2; i++) {
        struct draft draft;
        struct reason why;

        draft_init(&draft);
        draft.items[1].tags[1] = text_of(tags[i]);
        assert_int_equal(promotion_request_check(&draft.request, &why), ERROR_INVALID);
        assert_non_null(strstr(why.text, tags[i]));
    }
}

#define NO_HOLD  .hold = ROLLBACK_HOLDS_NONE
#define ONE_HOLD .hold = ROLLBACK_HOLDS_REPOSITORY

static void test_request__the_terms_of_a_rollback_must_fit_its_items(void **)
{
    static const struct {
        const char *name;
        bool is_valid;
        enum promotion_kind kind;
        size_t n_leaving; /* The others of the two items enter. */
        struct rollback_terms terms;
        const char *source;
        bool keeps_release, has_no_tags;
    } rows[] = {
        {"a sync", true, KIND_SYNC},
        {"an automatic promotion", false, KIND_AUTOMATIC},
        {"an import", false, KIND_IMPORT},
        {"a promotion that withdraws", false, KIND_PROMOTE, 1},
        {"a promotion with a revision", false, KIND_PROMOTE, 0, {.revision = 1}},
        {"a rollback with a revision", true, KIND_ROLLBACK, 1, {.revision = 1}},
        {"an unknown hold", false, KIND_ROLLBACK, 1, {.hold = (enum rollback_hold)3}},
        {"a rollback without a hold", false, KIND_ROLLBACK, 1, {NO_HOLD}},
        {"a withdrawal", true, KIND_ROLLBACK, 2, {NO_HOLD}},
        {"a withdrawal with a hold", false, KIND_ROLLBACK, 2},
        {"a revision that only withdraws", true, KIND_ROLLBACK, 2, {.revision = 1}},
        {"a retirement", true, KIND_ROLLBACK, 2, {NO_HOLD, .is_retirement = true}},
        {"a retirement that restores", false, KIND_ROLLBACK, 1, {.is_retirement = true}},
        {"a hold for its repository", true, KIND_ROLLBACK, 1, {ONE_HOLD}},
        {"that hold with two of them", false, KIND_ROLLBACK, 1, {ONE_HOLD}, "dev/shop/api"},
        {"the stage's hold with two", true, KIND_ROLLBACK, 1, .source = "dev/shop/api"},
        {"an invalid name that leaves", false, KIND_ROLLBACK, 2, {NO_HOLD}, "dev/Shop"},
        {"only tags leave", true, KIND_ROLLBACK, 2, {NO_HOLD}, .keeps_release = true},
        {"nothing leaves", false, KIND_ROLLBACK, 2, {NO_HOLD}, NULL, true, .has_no_tags = true},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        for (size_t at = 0; at < 2; at++) {
            struct draft draft;

            draft_init(&draft);
            draft.request.kind = rows[i].kind;
            draft.request.n_items -= rows[i].n_leaving;
            draft.request.n_leaving = rows[i].n_leaving;
            draft.request.rollback = rows[i].terms;
            replace(&draft.items[at].source, rows[i].source);
            draft.items[at].keeps_release = rows[i].keeps_release;
            draft.items[at].n_tags = rows[i].has_no_tags ? 0 : 2;
            assert_check(rows[i].name, &draft.request, rows[i].is_valid);
        }
    }
}

static void test_request__each_limit_may_be_reached_but_not_passed(void **)
{
    static const struct {
        const char *name;
        bool is_valid;
        size_t n_items, n_leaving, n_tags, reason_size;
    } rows[] = {
        {"all limits", true, PROMOTION_ITEMS_MAX, PROMOTION_ITEMS_MAX, PROMOTION_TAGS_MAX,
         PROMOTION_TEXT_MAX},
        {"no items", false, 0},
        {"too many items", false, PROMOTION_ITEMS_MAX + 1},
        {"too many that leave", false, 1, PROMOTION_ITEMS_MAX + 1},
        {"too many tags", false, 1, 0, PROMOTION_TAGS_MAX + 1},
        {"too long a reason", false, 1, 0, 0, PROMOTION_TEXT_MAX + 1},
    };
    static struct promotion_request_item items[PROMOTION_SIZE_MAX];
    char reason[PROMOTION_TEXT_MAX + 1];
    struct draft draft;

    draft_init(&draft);
    memset(reason, 'x', sizeof reason);
    for (size_t k = 0; k < PROMOTION_TAGS_MAX; k++) {
        draft.items[0].tags[k] = text_of("a");
    }
    for (size_t k = 0; k < sizeof items / sizeof items[0]; k++) {
        items[k] = draft.items[0];
    }
    draft.request.items = items;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        draft.request.kind = rows[i].n_leaving > 0 ? KIND_ROLLBACK : KIND_PROMOTE;
        draft.request.n_items = rows[i].n_items;
        draft.request.n_leaving = rows[i].n_leaving;
        draft.request.reason = bytes_of(reason, rows[i].reason_size);
        items[0].n_tags = rows[i].n_tags;
        assert_check(rows[i].name, &draft.request, rows[i].is_valid);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_request__every_name_must_be_valid),
        cmocka_unit_test(test_request__a_refusal_names_the_wrong_tag),
        cmocka_unit_test(test_request__the_terms_of_a_rollback_must_fit_its_items),
        cmocka_unit_test(test_request__each_limit_may_be_reached_but_not_passed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
