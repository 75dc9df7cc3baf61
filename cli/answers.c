#include "cli/answers.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/memory.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned PAGE = 1000;

/* --- kinds of pages --------------------------------------------------------------------------- */

static const json_t *last_of(const json_t *page)
{
    return json_object_get(page, "last");
}

static const json_t *next_of(const json_t *page)
{
    return json_object_get(page, "next");
}

/* The audit trail has no end, so that its "last" is never null. */
static const json_t *last_of_trail(const json_t *page)
{
    bool goes_on = json_array_size(json_object_get(page, "entries")) > 0 ||
                   json_is_true(json_object_get(page, "more"));

    return goes_on ? last_of(page) : NULL;
}

/* Nor has the event log. */
static const json_t *last_of_events(const json_t *page)
{
    return json_is_true(json_object_get(page, "more")) ? last_of(page) : NULL;
}

/* OCI's history of a tag continues before the time of a full page's last item. */
static const json_t *last_of_tag_history(const json_t *page)
{
    const json_t *last = json_array_get(json_object_get(page, "manifests"), PAGE - 1);

    return json_object_get(json_object_get(last, "annotations"),
                           "org.opencontainers.distribution.tag.timestamp");
}

/* The documents of a pipeline are numbered from 1, and listed newest first. */
static const json_t *last_of_documents(const json_t *page)
{
    const json_t *list = json_object_get(page, "revisions");
    const json_t *number =
        json_object_get(json_array_get(list, json_array_size(list) - 1), "number");

    return json_integer_value(number) > 1 ? number : NULL;
}

static const struct paging by_last = {"last", "last", PAGE, last_of};
static const struct paging by_last_long = {"last", "last", 10 * PAGE, last_of};
static const struct paging by_last_short = {"last", "last", 500, last_of};
static const struct paging by_name = {"after", "next", PAGE, next_of};
static const struct paging by_number = {"after", "last", PAGE, last_of_trail};
static const struct paging by_cursor = {"after", "last", PAGE, last_of_events};
static const struct paging by_revision = {"before", "last", 500, last_of};
static const struct paging by_document = {"before", NULL, 500, last_of_documents};
static const struct paging by_time = {"before", NULL, PAGE, last_of_tag_history};

/* --- routes ----------------------------------------------------------------------------------- */

#define ONE(path, member)           {"GET", "/api/v1/" path, member, false, NULL, NULL}
#define LIST(path, member)          {"GET", "/api/v1/" path, member, true, NULL, NULL}
#define PAGES(path, member, paging) {"GET", "/api/v1/" path, member, true, &(paging), NULL}

static const struct answer_form forms[] = {
    ONE("access/explain", "allowed"),
    LIST("access/failures", "failures"),
    LIST("access/keys", "keys"),
    {"POST", "/api/v1/access/keys", "password", false, NULL, NULL},
    ONE("access/own", "subject"),
    PAGES("access/repository", "accounts", by_name),
    LIST("access/shortfalls", "shortfalls"),
    ONE("access/sources", "sources"),
    ONE("access/subjects/*", "subject"),
    PAGES("activity", "entries", by_number),
    LIST("aliases", "aliases"),
    PAGES("audit/entries", "entries", by_number),
    PAGES("board", "images", by_last_short),
    ONE("bucket", "state"),
    {"POST", "/api/v1/bucket/prune", "id", false, NULL, NULL},
    {"POST", "/api/v1/bucket/take-over", "id", false, NULL, NULL},
    {"POST", "/api/v1/bucket/test", "node", false, NULL, NULL},
    ONE("bucket/verify", "id"),
    {"POST", "/api/v1/bucket/verify", "id", false, NULL, NULL},
    LIST("caches", "caches"),
    PAGES("candidates", "candidates", by_last),
    LIST("candidates/*", "images"),
    LIST("cluster", "members"),
    LIST("cluster/ca", "authorities"),
    LIST("cluster/jobs", "nodes"),
    ONE("config", "settings"),
    {"POST", "/api/v1/config", "changes", true, NULL, NULL},
    PAGES("deleted", "deleted", by_last),
    PAGES("diff", "differences", by_last),
    LIST("digests", "images"),
    LIST("digests/*", "residence"),
    LIST("directories", "directories"),
    ONE("directories/*", "url"),
    LIST("drills", "drills"),
    ONE("drills/*", "id"),
    PAGES("event-log", "events", by_cursor),
    LIST("join-tokens", "tokens"),
    {"GET", "/api/v1/environments/*", "repositories", true, &by_last, "tags"},
    PAGES("environments/*/changes", "services", by_last),
    PAGES("environments/*/history", "revisions", by_revision),
    PAGES("environments/*/images", "images", by_last),
    LIST("environments/*/lock", "images"),
    ONE("environments/*/report", "page"),
    {"POST", "/api/v1/exports", "payload", false, NULL, NULL},
    PAGES("findings", "findings", by_last),
    ONE("gc", "settings"),
    LIST("gc/preview", "items"),
    ONE("gc/why/*", "digest"),
    PAGES("groups", "groups", by_name),
    ONE("groups/*", "members"),
    LIST("holds", "holds"),
    PAGES("holds/*/promotions", "promotions", by_last),
    PAGES("images", "images", by_last),
    LIST("issuers", "issuers"),
    LIST("lease-holders", "holders"),
    PAGES("leases", "leases", by_last),
    ONE("lost", "images"),
    PAGES("lost/blobs", "blobs", by_last_long),
    {"POST", "/api/v1/lost/claim/*", "claimed", false, NULL, NULL},
    {"POST", "/api/v1/lost/search/*", "missing", false, NULL, NULL},
    LIST("lost/tags", "tags"),
    LIST("mirrors", "mirrors"),
    ONE("mirrors/*", "name"),
    LIST("mirrors/*/status", "looks"),
    LIST("overlaps", "overlaps"),
    LIST("unmatched-patterns", "patterns"),
    LIST("withdrawn-tags", "images"),
    LIST("pipelines", "pipelines"),
    ONE("pipelines/*", "stages"),
    ONE("pipelines/*/change", "revision"),
    PAGES("pipelines/*/revisions", "revisions", by_document),
    PAGES("promotions", "promotions", by_last),
    {"POST", "/api/v1/promotions", "state", false, NULL, NULL},
    ONE("promotions/*", "state"),
    LIST("promotions/*/changes", "services"),
    ONE("promotions/*/explain", "state"),
    ONE("promotions/*/receipt", "payload"),
    LIST("promotions/*/scans", "scans"),
    ONE("proofs/*", "id"),
    LIST("quotas", "quotas"),
    LIST("read-only", "read_only"),
    LIST("remotes", "remotes"),
    ONE("remotes/*", "name"),
    LIST("remotes/*/drops", "drops"),
    PAGES("remotes/*/gone", "gone", by_last),
    LIST("remotes/*/wanted", "wanted"),
    PAGES("repositories", "repositories", by_last),
    PAGES("repositories/**/tags", "tags", by_last),
    ONE("repositories/**/images/*", "digest"),
    {"DELETE", "/api/v1/repositories/**/images", "since", false, NULL, NULL},
    {"DELETE", "/api/v1/repositories/**/content", "is_done", false, NULL, NULL},
    LIST("retention", "retention"),
    PAGES("retention-preview", "remove", by_last_long),
    {"POST", "/api/v1/retention-preview", "remove", true, &by_last_long, NULL},
    {"POST", "/api/v1/retention-preview/batch", "previews", false, NULL, NULL},
    ONE("retention-runs", "done"),
    {"POST", "/api/v1/retention-runs", "run", false, NULL, NULL},
    ONE("retention-why", "stays"),
    LIST("lost-changes", "reports"),
    LIST("sites", "sites"),
    ONE("sites/*", "name"),
    {"POST", "/api/v1/sites/*/take-over", "state", false, NULL, NULL},
    PAGES("robots", "robots", by_name),
    ONE("robots/*", "keys"),
    {"PUT", "/api/v1/robots/*", "key", false, NULL, NULL},
    {"POST", "/api/v1/robots/*/keys", "key", false, NULL, NULL},
    ONE("scrub", "pass"),
    ONE("scrub/*", "pass"),
    LIST("exceptions", "exceptions"),
    ONE("exceptions/*", "name"),
    LIST("scanners", "scanners"),
    ONE("scanners/*", "name"),
    LIST("scans", "scanners"),
    {"POST", "/api/v1/scans/request", "scans", true, NULL, NULL},
    LIST("search", "tags"),
    ONE("settings", "copies"),
    ONE("signing-key", "key"),
    LIST("signing-keys", "keys"),
    ONE("statistics", "series"),
    LIST("statuses", "statuses"),
    PAGES("tag-ends", "ends", by_last),
    LIST("trust", "rules"),
    {"POST", "/api/v1/undelete", "digest", false, NULL, NULL},
    PAGES("untagged", "untagged", by_last),
    LIST("uploads", "uploads"),
    PAGES("usage", "repositories", by_last),
    PAGES("users", "users", by_name),
    ONE("users/*", "bindings"),
    LIST("virtuals", "virtuals"),
    ONE("virtuals/*", "members"),
    ONE("virtuals/*/explain", "because"),
    LIST("webhooks", "webhooks"),
    ONE("webhooks/*", "state"),
    {"POST", "/api/v1/webhooks/*/test", "delivered", false, NULL, NULL},
    {"GET", "/v2/**/_oci/tag-history/*", "manifests", true, &by_time, NULL},
    {NULL, NULL, NULL, false, NULL, NULL},
};

const struct answer_form *answer_form_of(const char *method, const char *path)
{
    struct bytes route = bytes_of(path, strcspn(path, "?"));
    const struct answer_form *form = forms;

    while (form->method != NULL && (strcmp(form->method, method) != 0 ||
                                    !repository_glob_match(bytes_of_string(form->path), route))) {
        form++;
    }
    return form;
}

/* --- answers ---------------------------------------------------------------------------------- */

static bool is_list_of_objects(const json_t *list, const char *inner)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);

        if (!json_is_object(item) ||
            (inner != NULL && !is_list_of_objects(json_object_get(item, inner), NULL))) {
            return false;
        }
    }
    return json_is_array(list);
}

enum error answer_check(const struct answer_form *form, const json_t *body, struct reason *why)
{
    const json_t *member;

    if (!json_is_object(body)) {
        return fail(why, ERROR_INVALID, "it is not a JSON object");
    }
    if (form->member == NULL) {
        return OK;
    }
    member = json_object_get(body, form->member);
    if (member == NULL || (form->is_list && !is_list_of_objects(member, form->inner))) {
        return fail(why, ERROR_INVALID, "it has no %s\"%s\"", form->is_list ? "list of " : "",
                    form->member);
    }
    return OK;
}

bool answer_next(const struct answer_form *form, const json_t *page, struct buffer *out)
{
    const json_t *next = form->paging->next(page);

    if (json_is_integer(next)) {
        buffer_print(out, "%" JSON_INTEGER_FORMAT, json_integer_value(next));
    } else if (json_is_string(next)) {
        escape_append(out, bytes_of_string(json_string_value(next)));
    }
    return json_is_integer(next) || json_is_string(next);
}

static void add_numbers(json_t *all, const json_t *page, const char *member)
{
    const char *key;
    json_t *count;

    json_object_foreach(json_object_get(all, member), key, count)
    {
        json_integer_set(count, json_integer_value(count) +
                                    json_member_int(json_object_get(page, member), key, 0));
    }
}

void answer_join(const struct answer_form *form, json_t *all, const json_t *page)
{
    json_t *list = json_object_get(all, form->member), *more = json_object_get(page, form->member);
    json_t *end = json_array_get(list, json_array_size(list) - 1), *first = json_array_get(more, 0);
    const char *position = form->paging->position;
    size_t i = 0;

    if (form->inner != NULL &&
        json_equal(json_object_get(end, "name"), json_object_get(first, "name"))) {
        json_array_extend(json_object_get(end, form->inner), json_object_get(first, form->inner));
        i++;
    }
    for (; i < json_array_size(more); i++) {
        json_array_append(list, json_array_get(more, i));
    }
    add_numbers(all, page, "coverage");
    add_numbers(all, page, "totals");
    if (json_is_true(json_object_get(page, "has_hidden"))) {
        json_object_set_new(all, "has_hidden", json_true());
    }
    if (position != NULL && json_object_get(page, position) != NULL) {
        json_object_set(all, position, json_object_get(page, position));
    } else if (position != NULL) {
        json_object_del(all, position);
    }
}

const char *cli_text(const json_t *object, const char *key)
{
    return cli_text_or(object, key, "");
}

const char *cli_text_or(const json_t *object, const char *key, const char *otherwise)
{
    const char *text = json_member_string(object, key);

    return text != NULL ? text : otherwise;
}

json_t *cli_find(const json_t *list, const char *key, const char *text)
{
    json_t *one;
    size_t i;

    json_array_foreach(list, i, one)
    {
        if (strcmp(cli_text(one, key), text) == 0) {
            return one;
        }
    }
    return NULL;
}

struct sort_entry {
    json_t *item;
    const char *text;
    size_t position;
    enum cli_order order;
};

static int compare_entries(const void *left, const void *right)
{
    const struct sort_entry *a = left, *b = right;
    int difference = strcmp(a->text, b->text);

    if (difference == 0) {
        return (a->position > b->position) - (a->position < b->position);
    }
    return difference > 0 ? a->order : -a->order;
}

void cli_sort(json_t *list, const char *key, enum cli_order order)
{
    size_t n = json_array_size(list);
    struct sort_entry *entries = memory_alloc_array(n + 1, sizeof *entries);

    for (size_t i = 0; i < n; i++) {
        json_t *item = json_incref(json_array_get(list, i));

        entries[i] = (struct sort_entry){item, cli_text(item, key), i, order};
    }
    qsort(entries, n, sizeof *entries, compare_entries);
    for (size_t i = 0; i < n; i++) {
        json_array_set_new(list, i, entries[i].item);
    }
    free(entries);
}

void cli_join(const json_t *list, const char *separator, char *out, size_t size)
{
    size_t used = 0;

    out[0] = '\0';
    for (size_t i = 0; i < json_array_size(list) && used < size; i++) {
        const char *text = json_string_value(json_array_get(list, i));

        used += (size_t)snprintf(out + used, size - used, "%s%s", i > 0 ? separator : "",
                                 text != NULL ? text : "?");
    }
}
