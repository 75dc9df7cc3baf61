/* Records of the audit trail as sentences, and the accounts that they concern. */

#include "base/bytes.h"
#include "base/controls.h"
#include "base/json.h"
#include "node/events/audit_account.h"
#include "node/events/audit_sentence.h"
#include "node/events/sentence.h"
#include "node/events/sentence_forms.h"
#include "store/catalog/audit/kinds.h"
#include "store/catalog/audit/trail.h"
#include "tests/lib/catalog_fixture.h"

/* before and after: JSON with single quotes; empty: there is none. */
struct change {
    const char *kind, *object, *before, *after;
};

static struct bytes document_of(const char *text, char out[2048])
{
    snprintf(out, 2048, "%s", text);
    for (char *c = strchr(out, '\''); c != NULL; c = strchr(c, '\'')) {
        *c = '"';
    }
    return bytes_of_string(out);
}

/* Valid until the next call. */
static struct audit_record record_of(struct change change)
{
    static char before[2048], after[2048];

    return (struct audit_record){.actor = BYTES_LITERAL("ann"),
                                 .kind = bytes_of_string(change.kind),
                                 .object = bytes_of_string(change.object),
                                 .before = document_of(change.before, before),
                                 .after = document_of(change.after, after)};
}

/* Only records of pipelines and promotions need a transaction. */
static void expect_sentence(struct change change, const char *expected)
{
    const struct audit_record record = record_of(change);
    json_t *sentence = audit_sentence_json(NULL, &record, NULL);

    assert_string_equal(json_string_value(sentence), expected);
    json_decref(sentence);
}

/* tests/cluster/install/test_manual_reference.py compares the kinds with the manual. */
static void test_sentence__every_action_has_its_wording(void **)
{
    for (size_t i = 0; audit_kinds[i] != NULL; i++) {
        struct bytes kind = bytes_of_string(audit_kinds[i]);

        if (sentence_form_of(kind) == NULL && sentence_noun_of(kind) == NULL) {
            fail_msg("%s has no sentence", audit_kinds[i]);
        }
    }
    assert_null(sentence_noun_of(BYTES_LITERAL("user.polished")));
    assert_null(sentence_noun_of(BYTES_LITERAL("gadget.added")));
}

static void test_sentence__has_the_values_before_and_after(void **)
{
    expect_sentence(
        (struct change){"user.changed", "bob", "{'grants':['pull:a','push:b']}",
                        "{'grants':['pull:a','push:c'],'password':'changed'}"},
        "ann changed the user bob: grants gained push:c and lost push:b; a new password");
    expect_sentence(
        (struct change){"quota.changed", "dev", "{'max_bytes':1024,'max_tags':null}",
                        "{'max_bytes':2048,'max_tags':0}"},
        "ann changed the quota dev: max_bytes from 1.0 KiB to 2.0 KiB; max_tags from none to 0");
    expect_sentence(
        (struct change){"quota.changed", "dev", "{'max_bytes':1024}", "{'max_bytes':1025}"},
        "ann changed the quota dev: max_bytes from 1024 to 1025");
    expect_sentence((struct change){"setting.changed", "untagged", "{'milliseconds':0}",
                                    "{'milliseconds':86400000}"},
                    "ann changed the setting untagged: duration from forever to 1d");
    expect_sentence((struct change){"source.changed", "corp",
                                    "{'settings':'{\\'url\\':\\'a\\',\\'base\\':\\'x\\'}'}",
                                    "{'settings':'{\\'url\\':\\'b\\'}'}"},
                    "ann changed the identity provider corp: url from a to b; base from x to none");
    expect_sentence((struct change){"virtual.changed", "all",
                                    "{'members':[{'member':'a'},{'member':'b'}]}",
                                    "{'members':[{'member':'b'},{'member':'a'}]}"},
                    "ann changed the virtual repository all: members in another order");
}

static void test_sentence__has_what_was_added_or_removed(void **)
{
    expect_sentence((struct change){"user.added", "bob", "", "{'grants':[]}"},
                    "ann added the user bob");
    expect_sentence((struct change){"retention.removed", "builds",
                                    "{'keeps_all':false,'newest':5,'tags':['a','b'],'versions':0,'"
                                    "undo_milliseconds':3600000}",
                                    ""},
                    "ann removed the retention rule builds; newest: 5; tags: a, b; undo: 1h");
    expect_sentence((struct change){"group.added", "g", "",
                                    "{'members':['a','b','c','d','e','f','... and 200 more']}"},
                    "ann added the group g; members: a, b, c, d, e and 201 more");
    expect_sentence(
        (struct change){"user.changed", "bob", "{'truncated':true}", "{'truncated':true}"},
        "ann changed the user bob");
}

static void test_sentence__names_robots_owners_and_times_plainly(void **)
{
    expect_sentence((struct change){"user.added", "ci", "", "{'person':'bob'}"},
                    "ann added the robot ci; person: bob");
    expect_sentence((struct change){"user.removed", "ci", "{'person':'bob'}", ""},
                    "ann removed the robot ci; person: bob");
    expect_sentence((struct change){"owner.added", "retention old", "", "{'owner':'a/**'}"},
                    "ann set the owner of the retention rule old to a/**");
    expect_sentence(
        (struct change){"owner.changed", "pipeline p", "{'owner':'a'}", "{'owner':'b'}"},
        "ann changed the owner of pipeline p: owner from a to b");
    expect_sentence((struct change){"owner.removed", "group g", "{'owner':'a/**'}", ""},
                    "ann removed the owner a/** from the group g");
    expect_sentence((struct change){"key.added", "bob@pc", "",
                                    "{'ends':'2027-04-10T04:18:09.888Z','note':'2027-13Z'}"},
                    "ann added the key bob@pc; ends: 2027-04-10 04:18 UTC; note: 2027-13Z");
}

static void expect_of_details(const char *kind, const char *details, const char *image,
                              const char *expected)
{
    struct audit_record record = record_of((struct change){kind, "", "", ""});
    char text[2048];
    json_t *sentence;

    record.pipeline = BYTES_LITERAL("shop");
    record.details = document_of(details, text);
    sentence = audit_sentence_naming(NULL, &record, bytes_of_string(image), NULL);
    assert_string_equal(json_string_value(sentence), expected);
    json_decref(sentence);
}

static void test_sentence__of_a_vote_has_its_people_and_its_object(void **)
{
    expect_of_details("policy.change-proposed",
                      "{'subject':'deletion of pipeline shop','author':'ann'}", "",
                      "ann proposed the deletion of pipeline shop, which is waiting for approval");
    expect_of_details(
        "policy.change-rejected", "{'subject':'exception e1','author':'bob'}", "",
        "ann rejected a change to the exception e1 in pipeline shop, proposed by bob");
    expect_of_details("policy.change-made",
                      "{'subject':'import prod/web','author':'bob','agreed':['bob','cy','ann']}",
                      "",
                      "bob made an import into prod/web in pipeline shop, approved by cy and ann");
    expect_of_details("policy.change-made",
                      "{'subject':'untagged','author':'ann','agreed':['ann']}", "",
                      "ann made a change to the setting untagged in pipeline shop");
}

static void test_sentence__of_a_quarantine_has_its_image_and_its_scope(void **)
{
    expect_of_details("quarantine.set",
                      "{'digest':'sha256:0123456789abcdef','repositories':'a/**','reason':'bad'}",
                      "a/b:1", "ann quarantined sha256:0123456789ab (now a/b:1) in a/**: bad");
    expect_of_details("quarantine.cleared", "{'digest':'sha256:0123456789abcdef'}", "",
                      "ann lifted the quarantine of sha256:0123456789ab");
}

/* Once a list becomes long, the record no longer has the items that stayed. */
static const struct change outgrown = {"group.changed", "g", "{'members':['bob','cy']}",
                                       "{'members':['dee','... and 2 more']}"};

static void test_sentence__claims_no_loss_of_items_that_were_left_out(void **)
{
    expect_sentence(outgrown, "ann changed the group g: members gained dee");
    expect_sentence((struct change){"group.changed", "g", "{'members':['bob','... and 200 more']}",
                                    "{'members':['... and 200 more']}"},
                    "ann changed the group g: members lost bob");
    expect_sentence(
        (struct change){"group.changed", "g", "{'members':['bob','cy']}",
                        "{'members':['dee','... and 150 more']}"},
        "ann changed the group g: members gained dee; the number of members from 2 to 151");
}

static void test_sentence__is_one_bounded_line(void **)
{
    struct audit_record record = record_of((struct change){"remote.changed", "hub", "{}", ""});
    struct buffer after;
    json_t *sentence;

    buffer_init(&after, AUDIT_DETAILS_MAX);
    for (int i = 0; i < 1000; i++) {
        buffer_print(&after, "%c\"k%d\":\"\\u00e4\\n\\u001b\\u202e\"", i == 0 ? '{' : ',', i);
    }
    buffer_append_byte(&after, '}');
    record.after = buffer_view(&after);
    sentence = audit_sentence_json(NULL, &record, NULL);
    assert_in_range(json_string_length(sentence), EVENT_SENTENCE_MAX / 2, EVENT_SENTENCE_MAX);
    assert_int_equal(control_find(json_bytes(sentence)).size, 0);
    assert_null(strchr(json_string_value(sentence), '\n'));
    json_decref(sentence);
    buffer_release(&after);
}

static bool concerns(struct change change, const char *account)
{
    const struct audit_record record = record_of(change);

    return audit_concerns_account(&record, bytes_of_string(account));
}

static void test_account__is_the_actor_or_the_one_who_is_changed(void **)
{
    assert_true(concerns((struct change){"quota.added", "dev", "", "{}"}, "ann"));
    assert_true(concerns((struct change){"login.refused", "bob", "", "{}"}, "bob"));
    assert_true(concerns((struct change){"owner.added", "robot bob", "", "{}"}, "bob"));
    assert_true(
        concerns((struct change){"key.added", "bob@x.example@pc", "", "{}"}, "bob@x.example"));
    assert_true(
        concerns((struct change){"lease-holder.removed", "k", "{'account':'bob'}", ""}, "bob"));
    assert_true(concerns((struct change){"group.removed", "g", "{'members':['bob']}", ""}, "bob"));
    assert_true(concerns(outgrown, "dee"));

    assert_false(concerns((struct change){"key.added", "bob@x.example@pc", "", "{}"}, "bob"));
    assert_false(concerns((struct change){"webhook.added", "bob", "", "{}"}, "bob"));
    assert_false(
        concerns((struct change){"group.added", "bob", "", "{'members':['bobby']}"}, "bob"));
    assert_false(concerns(outgrown, "bob"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sentence__every_action_has_its_wording),
        cmocka_unit_test(test_sentence__has_the_values_before_and_after),
        cmocka_unit_test(test_sentence__has_what_was_added_or_removed),
        cmocka_unit_test(test_sentence__names_robots_owners_and_times_plainly),
        cmocka_unit_test(test_sentence__of_a_vote_has_its_people_and_its_object),
        cmocka_unit_test(test_sentence__of_a_quarantine_has_its_image_and_its_scope),
        cmocka_unit_test(test_sentence__claims_no_loss_of_items_that_were_left_out),
        cmocka_unit_test(test_sentence__is_one_bounded_line),
        cmocka_unit_test(test_account__is_the_actor_or_the_one_who_is_changed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
