#include "base/bytes.h"
#include "base/controls.h"
#include "base/json.h"
#include "node/events/chat_text.h"
#include "node/events/event.h"
#include "node/events/formats.h"
#include "node/events/sentence.h"
#include "store/catalog/audit/kinds.h"
#include "tests/lib/catalog_fixture.h"

/* Sentences and their escapes. tests/cluster/monitoring/test_event_formats.py has what receivers
 * make of whole bodies. */

#define GAP       "\xe2\x80\x8b"
#define DIGEST    "'digest':'sha256:0123456789abcdef'"
#define WEB       "{'repository':'prod/shop/web'," DIGEST ",'tags':['1.4.2','stable']}"
#define OF_WEB    "'actor':'ann','stage':'prod','reason':'asked','images':[" WEB "]"
#define OF_P1     "'actor':'ann','stage':'prod','kind':'rollback','promotion':'P1',"
#define WITHDRAWN "'withdrawn':[{'repository':'prod/shop/web'," DIGEST ",'version':'1.5.0'}]"
#define DELETED   "'deleted_tags':[{'repository':'prod/shop/web'," DIGEST ",'tag':'1.5.0'}]"

/* data: JSON with single quotes. */
static struct event event_of(const char *type, const char *data)
{
    struct event event = {.id = "c1-7"};
    char text[1024];

    snprintf(event.type, sizeof event.type, "%s", type);
    snprintf(text, sizeof text, "{%s}", data);
    for (char *c = strchr(text, '\''); c != NULL; c = strchr(c, '\'')) {
        *c = '"';
    }
    event.data = json_loads(text, 0, NULL);
    assert_non_null(event.data);
    return event;
}

/* Valid until the next call. */
static const char *sentence_of(const struct event *event)
{
    static char text[EVENT_SENTENCE_MAX + 1];
    json_t *cloudevent = event_cloudevent(event, &(struct event_origin){BYTES_NONE, BYTES_NONE});
    struct buffer out;

    buffer_init(&out, EVENT_SENTENCE_MAX);
    event_sentence(&out, cloudevent);
    assert_int_equal(buffer_status(&out), OK);
    assert_int_equal(control_find(buffer_view(&out)).size, 0);
    snprintf(text, sizeof text, "%s", buffer_string(&out));
    buffer_release(&out);
    json_decref(cloudevent);
    return text;
}

static void test_sentence__says_what_happened(void **)
{
    static const char *const cases[][3] = {
        {"image.tagged", "'actor':'ci','repository':'dev/web','tag':'1'," DIGEST,
         "ci set dev/web:1 to sha256:0123456789ab"},
        {"site.added", "'actor':'ann','object':'dr','after':{'role':'standby'}",
         "ann created the standby site dr"},
        {"site.changed",
         "'actor':'ann','object':'dr','before':{'role':'standby'},'after':{'role':'standby','"
         "copies':2}",
         "ann changed the settings of the site dr"},
        {"site.changed",
         "'actor':'ann','object':'dr','before':{'role':'standby'},'after':{'role':'active'}",
         "ann made dr the active site"},
        {"site.changed",
         "'actor':'ann','object':'main','before':{'role':'active'},'after':{'role':'standby'}",
         "ann made main the standby site"},
        {"vulnerability.found",
         "'stage':'prod','details':{'vulnerability':'CVE-1','severity':'high','package':'libssl3',"
         "'repository':'prod/web','tag':'1'}",
         "CVE-1 (high) was found in prod, first in prod/web:1"},
        {"vulnerability.found",
         "'stage':'prod','details':{'vulnerability':'CVE-1','severity':'high','change':'fixable',"
         "'repository':'prod/web','tag':'1','more':{'high':{'count':2},'low':{'count':5}}}",
         "CVE-1 (high) can now be fixed in prod, first in prod/web:1; other vulnerabilities: 7"},
        {"promotion.awaiting-approval", OF_WEB ",'details':{'approvers':['release-managers']}",
         "shop/web 1.4.2 waits for release-managers to enter prod"},
        {"promotion.awaiting-approval",
         "'stage':'pro','kind':'rollback','images':[" WEB ",{'repository':'db'," DIGEST "}]",
         "prod/shop/web 1.4.2 and db sha256:0123456789ab wait for approval to return to pro"},
        {"promotion.committed", "'stage':'prod','images':[" WEB "," WEB "," WEB "," WEB "," WEB "]",
         "shop/web 1.4.2, shop/web 1.4.2, shop/web 1.4.2 and 2 more entered prod"},
        {"promotion.committed", "'stage':'prod','promotion':'P1','images':[]",
         "the images of P1 entered prod"},
        {"promotion.awaiting-approval", OF_WEB ",'promotion':'P1'",
         "shop/web 1.4.2 waits for approval to enter prod (promotion P1)"},
        {"promotion.awaiting-approval", OF_P1 "'images':[]," WITHDRAWN,
         "the withdrawal of shop/web 1.5.0 from prod waits for approval (promotion P1)"},
        {"promotion.requested", OF_P1 "'reason':'typo','images':[]," WITHDRAWN "," DELETED,
         "ann requested the withdrawal of shop/web 1.5.0 (deleting 1 tag) from prod (promotion "
         "P1): typo"},
        {"promotion.committed", OF_P1 "'images':[],'withdrawn':[]," DELETED,
         "the deletion of shop/web:1.5.0 from prod took effect"},
        {"promotion.committed", OF_P1 "'images':[" WEB "]," WITHDRAWN,
         "shop/web 1.4.2 returned to prod, with the withdrawal of shop/web 1.5.0"},
        {"promotion.requested",
         OF_WEB ",'promotion':'P1','details':{'reason':'again','warning':{'text':'it was bad'}}",
         "ann requested that shop/web 1.4.2 enter prod (promotion P1): again; warning: it was bad"},
        {"promotion.committed", OF_WEB ",'details':{'warning':{'text':'{actor}\\n\\u001b'}}",
         "shop/web 1.4.2 entered prod; warning: {actor} ?"},
        {"policy.change-proposed", "'actor':'ann','pipeline':'shop','details':{'revision':'R1'}",
         "ann proposed a change to pipeline shop, which is waiting for approval (revision R1)"},
        {"promotion.rejected", OF_WEB ",'details':{'comment':'too\\nlate\\u001b'}",
         "ann rejected shop/web 1.4.2 for prod: too late?"},
        {"promotion.cancelled", OF_WEB ",'details':{'reason':''}",
         "ann cancelled the promotion of shop/web 1.4.2 to prod"},
        {"override.given", OF_WEB ",'details':{'gates':'soak','reason':'fire'}",
         "ann agreed to override soak for shop/web 1.4.2 in prod: fire"},
        {"freeze.opened", "'actor':'ann','pipeline':'shop','details':{'stage':'prod','reason':'x'}",
         "ann froze stage prod of pipeline shop: x"},
        {"member.removed", "'object':'node-3'", "node node-3 left the cluster"},
        {"events.dropped", "'count':12", "events were dropped before they were read: 12"},
        {"join-token.added", "'actor':'ann','object':'join-token'", "ann created a join token"},
        {"join-token.used", "'actor':'join','object':'join-token'", "a node used a join token"},
        {"gadget.polished", "'actor':'ann','object':'g1'", "gadget g1 polished, by ann"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct event event = event_of(cases[i][0], cases[i][1]);

        assert_string_equal(sentence_of(&event), cases[i][2]);
        event_release(&event);
    }
}

static void test_link__names_what_waits(void **)
{
    static const char *const cases[][3] = {
        {"promotion.awaiting-approval", "'pipeline':'shop','promotion':'P1'", "u/#/promotion/P1"},
        {"policy.change-proposed", "'pipeline':'shop','details':{'revision':'R1'}",
         "u/#/pipeline/shop?revision=R1"},
        {"policy.changed", "'pipeline':'shop','details':{'revision':'R1'}", "u/#/pipeline/shop"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct event event = event_of(cases[i][0], cases[i][1]);
        json_t *cloudevent = event_cloudevent(&event, &(struct event_origin){.url = text_of("u")});

        assert_string_equal(json_member_string(json_object_get(cloudevent, "data"), "link"),
                            cases[i][2]);
        json_decref(cloudevent);
        event_release(&event);
    }
}

static void test_chat_text__takes_the_life_out_of_markup(void **)
{
    static const char *const cases[][2] = {
        {"prod/shop_eu/web:1.4.2-rc.1 entered prod: ok", NULL},
        {"@channel <!here> &#64;all", "@" GAP "channel &lt;!here&gt; &amp;#" GAP "64;all"},
        {"[a](https://b.example)", "\\[a\\](https" GAP "://b" GAP ".example)"},
        {"www.1 MAILTO:a x:y:", "www" GAP ".1 MAILTO" GAP ":a x:y" GAP ":"},
        {"*a* _b_ `c` $d$ \\", "\\*a\\* \\_b\\_ \\`c\\` \\$d\\$ \\\\"},
        {"~~a {{DATE", "~" GAP "~" GAP "a {" GAP "{" GAP "DATE"},
    };
    struct buffer out;

    buffer_init(&out, CHAT_TEXT_MAX);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        buffer_clear(&out);
        chat_text_append(&out, cases[i][0], CHAT_MARKDOWN);
        assert_string_equal(buffer_string(&out), cases[i][cases[i][1] != NULL]);
    }
    buffer_release(&out);
}

static void assert_bodies_fit(const struct event *event)
{
    struct event_origin origin = {BYTES_LITERAL("r.example"), BYTES_LITERAL("https://r.example")};
    struct buffer out;

    buffer_init(&out, WEBHOOK_BODY_MAX);
    assert_null(webhook_body(WEBHOOK_DOCKER_REGISTRY, event, &origin, &out));
    assert_non_null(webhook_body(WEBHOOK_SLACK, event, &origin, &out));
    assert_non_null(webhook_body(WEBHOOK_TEAMS, event, &origin, &out));
    assert_null(strstr(buffer_string(&out), "\"text\":\"\""));
    assert_null(strstr(buffer_string(&out), "@a"));
    for (enum chat_syntax syntax = CHAT_PLAIN; syntax <= CHAT_MARKDOWN; syntax++) {
        buffer_clear(&out);
        chat_text_append(&out, sentence_of(event), syntax);
        assert_in_range(out.size, 1, CHAT_TEXT_MAX);
        assert_int_equal(control_find(buffer_view(&out)).size, 0);
    }
    buffer_release(&out);
}

static void test_bodies__of_every_type_are_bounded_whatever_people_wrote(void **)
{
    static const char *const pieces[] = {"&", "@a", "@\xf0\x9f\x9a\xa2", "\n", "\xc3\xa4."};
    struct buffer long_text;

    buffer_init(&long_text, 8192);
    for (size_t i = 0; i < sizeof pieces / sizeof pieces[0]; i++) {
        json_t *text;

        buffer_clear(&long_text);
        for (size_t n = 0; n < 1100; n++) {
            buffer_append_string(&long_text, pieces[i]);
        }
        text = json_string(buffer_string(&long_text));
        for (size_t k = 0; audit_kinds[k] != NULL; k++) {
            struct event event = event_of(audit_kinds[k], "");

            assert_bodies_fit(&event);
            json_decref(event.data);
            event.data = json_pack("{s:O, s:O, s:O, s:O, s:O, s:O, s:[{s:O, s:[O]}]}", "actor",
                                   text, "object", text, "stage", text, "reason", text, "text",
                                   text, "gates", text, "images", "repository", text, "tags", text);
            assert_bodies_fit(&event);
            event_release(&event);
        }
        json_decref(text);
    }
    buffer_release(&long_text);
}

static void test_json__omits_the_largest_members_to_fit_github(void **)
{
    static const struct {
        size_t n_tags;
        const char *omitted;
    } rows[] = {{10, NULL}, {4000, NULL}, {8000, "\"omitted\":[\"images\"]"}};
    struct event_origin origin = {BYTES_LITERAL("r.example"), BYTES_LITERAL("https://r.example")};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct event event = {.type = "promotion.committed"};
        json_t *tags = json_array();
        struct buffer out;

        for (size_t n = 0; n < rows[i].n_tags; n++) {
            json_array_append_new(tags, json_string("1.2.3-rc1"));
        }
        event.data = json_pack("{s:[{s:o}], s:s}", "images", "tags", tags, "promotion", "01KA");
        buffer_init(&out, WEBHOOK_BODY_MAX);
        assert_non_null(webhook_body(WEBHOOK_JSON, &event, &origin, &out));
        assert_in_range(out.size, 1, 63999);
        assert_non_null(strstr(buffer_string(&out), "\"promotion\":\"01KA\""));
        assert_non_null(
            strstr(buffer_string(&out), rows[i].omitted != NULL ? rows[i].omitted : "1.2.3-rc1"));
        assert_non_null(json_object_get(event.data, "images")); /* Other webhooks send it, too. */
        buffer_release(&out);
        event_release(&event);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sentence__says_what_happened),
        cmocka_unit_test(test_link__names_what_waits),
        cmocka_unit_test(test_chat_text__takes_the_life_out_of_markup),
        cmocka_unit_test(test_json__omits_the_largest_members_to_fit_github),
        cmocka_unit_test(test_bodies__of_every_type_are_bounded_whatever_people_wrote),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
