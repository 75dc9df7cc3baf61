#include "node/registry/lists.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/decision.h"
#include "node/core/worker.h"
#include "node/http/anonymous.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/registry/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"
#include "store/catalog/virtuals/names.h"
#include "store/catalog/virtuals/virtuals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* tags/list and _catalog: n names after "last" in bytewise order, with a Link to the next page if
 * there are more. Without n: all names that fit into the 4 MiB that clients accept, since not every
 * client follows a Link. */

constexpr unsigned PAGE_NAMES_MAX = 10000;
constexpr unsigned PAGE_BYTES_MAX = 3584 * 1024;
constexpr unsigned BODY_MAX = PAGE_BYTES_MAX + 4096;

/* Pulls use short lists, so these are read on the loop. If a page has to examine more names than
 * this, it is read in the background. */
constexpr unsigned LOOP_NAMES_MAX = 1000;

struct page {
    struct exchange *exchange;
    struct buffer body;
    uint64_t n_wanted, n;
    char last[VIRTUAL_NAME_MAX + NAME_MAX_SIZE + 2]; /* The last name added. */
    bool has_more;
    /* For a list from the catalog. */
    enum error (*fill)(struct page *page, struct catalog_txn *txn);
    size_t left;    /* The names that it may still examine. */
    uint64_t index; /* The log index of the state that it has read. */
    enum error error;
};

/* Add the name if the page has room for it. */
static bool page_offer(struct page *page, struct bytes name)
{
    if (page->n == page->n_wanted || page->body.size > PAGE_BYTES_MAX) {
        page->has_more = page->n_wanted > 0;
        return false;
    }
    if (page->n++ > 0) {
        buffer_append_byte(&page->body, ',');
    }
    json_escape(&page->body, name);
    PRE(name.size < sizeof page->last);
    memcpy(page->last, name.data, name.size);
    page->last[name.size] = '\0';
    return true;
}

/* False: an error was answered. */
static bool page_open(struct page *page, struct exchange *exchange)
{
    struct bytes n;

    *page = (struct page){.exchange = exchange, .n_wanted = UINT64_MAX};
    if (exchange_query(exchange, "n", 0, &n)) {
        if (bytes_to_uint(n, &page->n_wanted) != OK) {
            exchange_fail_as(exchange, 400, "UNSUPPORTED", NULL, "n must be a number, 0 or more");
            return false;
        }
        if (page->n_wanted > PAGE_NAMES_MAX) {
            page->n_wanted = PAGE_NAMES_MAX;
        }
    }
    buffer_init(&page->body, BODY_MAX);
    return true;
}

/* Names of tags and repositories need no URL escapes except for the slash, which is allowed in a
 * query. */
static void page_answer(struct page *page)
{
    struct exchange *exchange = page->exchange;
    struct buffer ns;

    buffer_init(&ns, 512);
    if (page->has_more) {
        exchange_append_ns(exchange, &ns);
        exchange_set_header(
            exchange, "Link", "<" BYTES_FMT "?last=%s&n=%llu%s>; rel=\"next\"",
            BYTES_ARG(exchange_path(exchange)), page->last,
            (unsigned long long)(page->n_wanted < PAGE_NAMES_MAX ? page->n_wanted : PAGE_NAMES_MAX),
            buffer_string(&ns));
    }
    buffer_release(&ns);
    buffer_append_string(&page->body, "]}");
    CHECK(buffer_status(&page->body) == OK);
    exchange_answer(exchange, 200, "application/json", buffer_view(&page->body));
    buffer_release(&page->body);
}

/* --- pages from the catalog ------------------------------------------------------------------- */

static struct bytes page_after(const struct page *page)
{
    struct bytes last;

    (void)exchange_query(page->exchange, "last", 0, &last);
    return last;
}

static void page_fill(struct page *page, size_t n_examined_max)
{
    struct catalog_txn txn;

    page->n = 0;
    page->left = n_examined_max;
    catalog_read(exchange_worker(page->exchange)->catalog, &txn);
    page->error = page->fill(page, &txn);
    page->index = catalog_txn_index(&txn);
    catalog_read_end(&txn);
}

static void long_page_run(struct exchange *exchange)
{
    struct page *page = exchange_data(exchange);

    buffer_init(&page->body, BODY_MAX);
    page_fill(page, SIZE_MAX);
}

static void page_finish(struct exchange *exchange)
{
    struct page *page = exchange_data(exchange);

    if (page->error != OK) {
        exchange_fail(exchange, page->error, NULL);
    } else {
        exchange_set_index(exchange, page->index);
        page_answer(page);
    }
}

static void page_free(void *data)
{
    struct page *page = data;

    buffer_release(&page->body);
    free(page);
}

/* Call this in a view. n_on_loop is the number of names that fill() may examine on the loop. */
static void page_start(struct exchange *exchange,
                       enum error (*fill)(struct page *page, struct catalog_txn *txn),
                       size_t n_on_loop)
{
    struct page *page = memory_zero(sizeof *page);

    exchange_set_data(exchange, page, page_free);
    if (!page_open(page, exchange)) {
        return;
    }
    page->fill = fill;
    if (n_on_loop > 0) {
        page_fill(page, n_on_loop);
    }
    if (page->left == 0) {
        buffer_release(&page->body); /* Any number of lists may wait. */
        exchange_view_in_background(exchange, long_page_run, page_finish);
    } else {
        page_finish(exchange);
    }
}

/* Returns true if a page of a list with this many names is certain to exceed its limit. Then it is
 * not begun on the loop, only to be read again. */
static bool page_is_too_long(const struct page *page, uint64_t n_names)
{
    return n_names >= page->left && page->n_wanted >= page->left && page_after(page).size == 0;
}

static enum error fill_tags(struct page *page, struct catalog_txn *txn)
{
    struct bytes name = exchange_parameter(page->exchange, "name"), tag;
    enum error error = catalog_repository_exists(txn, name);
    struct usage usage;
    bool has_unlisted;

    if (error != OK) {
        return error;
    }
    catalog_usage(txn, name, &usage);
    if (page_is_too_long(page, usage.tags)) {
        page->left = 0;
        return OK;
    }
    buffer_print(&page->body, "{\"name\":\"" BYTES_FMT "\",\"tags\":[",
                 BYTES_ARG(exchange_named(page->exchange)));
    has_unlisted = repository_has_unlisted_tags(txn, name);
    TAG_FOR_EACH (tag, txn, name, page_after(page)) {
        bool is_listed = !has_unlisted || !tag_is_unlisted(txn, name, tag);

        if ((is_listed && !page_offer(page, tag)) || --page->left == 0) {
            break;
        }
    }
    return OK;
}

static void tags_list(struct exchange *exchange)
{
    page_start(exchange, fill_tags, LOOP_NAMES_MAX);
}

/* The tags of a remote repository. Another node may have seen a newer list of the upstream than
 * this one, so the catalog has the last word on which tags are unlisted. */
static void cached_tags_list(struct exchange *exchange, const json_t *names)
{
    struct bytes repository = exchange_parameter(exchange, "name");
    struct catalog_txn txn;
    bool has_unlisted;
    struct page page;
    struct bytes last;
    json_t *name;
    size_t i;

    if (!page_open(&page, exchange)) {
        return;
    }
    (void)exchange_query(exchange, "last", 0, &last);
    buffer_print(&page.body, "{\"name\":\"" BYTES_FMT "\",\"tags\":[",
                 BYTES_ARG(exchange_named(exchange)));
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    has_unlisted = repository_has_unlisted_tags(&txn, repository);
    json_array_foreach(names, i, name)
    {
        struct bytes tag = json_bytes(name);

        if (tag_is_valid(tag) && bytes_compare(tag, last) > 0 &&
            !(has_unlisted && tag_is_unlisted(&txn, repository, tag)) && !page_offer(&page, tag)) {
            break;
        }
    }
    catalog_read_end(&txn);
    page_answer(&page);
}

static enum error fill_repositories(struct page *page, struct catalog_txn *txn)
{
    struct access_view access;
    struct bytes name;

    if (page_is_too_long(page, table_count(txn, TABLE_REPOSITORIES))) {
        page->left = 0;
        return OK;
    }
    buffer_append_string(&page->body, "{\"repositories\":[");
    exchange_view_access(page->exchange, txn, &access);
    REPOSITORY_FOR_EACH (name, txn, page_after(page)) {
        if ((access_view_may(&access, ACTION_PULL, name) && !page_offer(page, name)) ||
            --page->left == 0) {
            break;
        }
    }
    return OK;
}

static void catalog_list(struct exchange *exchange)
{
    page_start(exchange, fill_repositories, LOOP_NAMES_MAX);
}

/* --- virtual repositories --------------------------------------------------------------------- */

struct virtual_page {
    struct page *page;
    struct access_view access;
    struct bytes name; /* Name of the virtual repository. */
};

static bool virtual_visit(void *data, struct bytes name, struct bytes repository)
{
    struct virtual_page *list = data;
    char whole[sizeof list->page->last];

    if (!access_view_may(&list->access, ACTION_PULL, repository)) {
        return true;
    }
    snprintf(whole, sizeof whole, BYTES_FMT "/" BYTES_FMT, BYTES_ARG(list->name), BYTES_ARG(name));
    return page_offer(list->page, bytes_of_string(whole));
}

static enum error fill_virtual(struct page *page, struct catalog_txn *txn)
{
    struct virtual_page list = {.page = page,
                                .name = exchange_parameter(page->exchange, "virtual")};
    struct bytes last = page_after(page);
    struct virtual_record record;

    buffer_append_string(&page->body, "{\"repositories\":[");
    if (catalog_virtual(txn, list.name, &record) != OK) {
        /* A visitor gets an empty list, as for a virtual repository with only private names. */
        return anonymous_is_visitor(page->exchange) ? OK : ERROR_REPOSITORY_UNKNOWN;
    }
    /* In the form of this list: with the virtual repository's name. */
    if (bytes_starts_with(last, list.name)) {
        last = bytes_slice(last, list.name.size + 1, last.size);
    }
    exchange_view_access(page->exchange, txn, &list.access);
    virtual_names(txn, &record, last, virtual_visit, &list);
    return OK;
}

/* Even a short page may skip any number of names that belong to other members. */
static void virtual_list(struct exchange *exchange)
{
    page_start(exchange, fill_virtual, 0);
}

void tags_list_handler(struct exchange *exchange)
{
    if (!cached_tags_get(exchange, cached_tags_list)) {
        exchange_read_fresh(exchange, FRESH_LATEST, tags_list);
    }
}

void catalog_list_handler(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, catalog_list);
}

void virtual_list_handler(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, virtual_list);
}
