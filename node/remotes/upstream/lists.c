#include "node/remotes/upstream/lists.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "node/core/peers/hop.h"
#include "node/remotes/upstream/link.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/private.h"
#include "node/remotes/upstream/registry.h"
#include "node/remotes/upstream/tag_page.h"
#include "node/remotes/upstream/transfer.h"
#include "node/remotes/upstream/upstream.h"

#include <stdlib.h>
#include <string.h>

/* In a page. Pages are parsed on the loop, which blocks other requests. */
constexpr size_t VALUES_MAX = 500000;
constexpr unsigned PAGE_ITEMS = 1000;               /* As in transfer_url(). */
constexpr size_t TAG_PAGE_MAX = 1024 * 1024 * 1024; /* Ends a page that never would. */
constexpr unsigned STARTS_MAX = 5;

/* --- items ------------------------------------------------------------------------------------ */

/* A command gets even tags that are not valid, and reports them. */
static void add_tag(void *data, struct bytes tag)
{
    struct upstream_transfer *transfer = data;
    struct upstream_answer *answer = &transfer->request->answer;
    const struct list_limits *most = &transfer->upstream->list_limits;

    transfer->page_tags++;
    transfer->list_bytes += tag.size + strlen("\"\",");
    answer->is_cut = answer->is_cut || transfer->list_bytes > most->bytes ||
                     json_array_size(answer->list) == most->tags;
    if (!answer->is_cut) {
        json_t *item = json_stringn((const char *)tag.data, tag.size);

        json_array_append_new(answer->list, item != NULL ? item : json_string("(not a string)"));
    }
}

bool list_take_tags(struct upstream_transfer *transfer, struct bytes piece)
{
    struct upstream_answer *answer = &transfer->request->answer;

    transfer->tag_page.takes_any = transfer->upstream->command != NULL;
    tag_page_read(&transfer->tag_page, piece, add_tag, transfer);
    transfer->page_bytes += piece.size;
    return !answer->is_cut && !transfer->tag_page.is_broken && transfer->page_bytes <= TAG_PAGE_MAX;
}

static void add_referrers(struct upstream_transfer *transfer, const json_t *items)
{
    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);

        if (json_member_string(item, "digest") != NULL) {
            json_array_append(transfer->request->answer.list, item);
        }
    }
}

/* --- the next page ---------------------------------------------------------------------------- */

/* url: NULL for the first page. */
static void ask_page(struct upstream_transfer *transfer, const struct buffer *url)
{
    free(transfer->page);
    transfer->page = url != NULL ? bytes_to_string(buffer_view(url)) : NULL;
    transfer_restart(transfer);
    transfer_go_on(transfer);
}

bool list_recover(struct upstream_transfer *transfer, unsigned status)
{
    bool has_size = transfer->kind == UPSTREAM_TAGS;

    if (transfer->is_guessed && (status == 400 || status == 404 || status == 405)) {
        transfer_end(transfer, OK, 0, NULL); /* ECR takes only its own cursors. */
        return true;
    }
    if (status == 400 && has_size && !transfer->is_unsized && transfer->n_pages == 0) {
        transfer->is_unsized = true; /* distribution refuses an n above its configured maximum. */
    } else if (status == 404 && transfer->n_pages > 0 && ++transfer->n_starts < STARTS_MAX) {
        json_array_clear(transfer->request->answer.list); /* zot: the cursor's tag was deleted. */
        transfer->n_pages = 0;
        transfer->list_bytes = 0;
    } else {
        return false;
    }
    ask_page(transfer, NULL);
    return true;
}

/* The URL of the next page; empty: this was the last one. */
static enum error find_next(struct upstream_transfer *transfer, struct buffer *url,
                            struct reason *why)
{
    const json_t *list = transfer->request->answer.list;
    const char *header;

    transfer->is_guessed = false;
    for (size_t n = 0; (header = hop_header(transfer->hop, "Link", n))[0] != '\0'; n++) {
        struct bytes next = link_next(bytes_of_string(header));

        if (next.size > 0) {
            return location_next_page(transfer->url, next, url, why);
        }
    }
    if (transfer->page_tags == PAGE_ITEMS) { /* Groups of Nexus obey n, but send no link. */
        transfer->is_guessed = true;
        buffer_print(url, "%.*s?n=%u&last=", (int)strcspn(transfer->url, "?"), transfer->url,
                     PAGE_ITEMS);
        escape_append(url, json_bytes(json_array_get(list, json_array_size(list) - 1)));
    }
    return OK;
}

static void go_on(struct upstream_transfer *transfer)
{
    struct upstream_answer *answer = &transfer->request->answer;
    struct buffer url;
    struct reason why;

    transfer->n_pages++;
    transfer_progress(transfer);
    buffer_init(&url, LOCATION_MAX);
    if (!transfer->is_fallback && !answer->is_cut && find_next(transfer, &url, &why) != OK) {
        transfer_end(transfer, ERROR_UNAVAILABLE, 0, &why);
    } else if (url.size == 0 || strcmp(buffer_string(&url), transfer->url) == 0) {
        transfer_end(transfer, OK, 0, NULL);
    } else if (transfer->n_pages >= transfer->upstream->list_limits.pages ||
               transfer->list_bytes >= transfer->upstream->list_limits.bytes) {
        answer->is_cut = true;
        transfer_end(transfer, OK, 0, NULL);
    } else {
        ask_page(transfer, &url);
    }
    buffer_release(&url);
}

/* --- pages ------------------------------------------------------------------------------------ */

/* GitLab answers the referrers tag with the subject itself, whose platforms are no referrers. */
static bool is_subject(const struct upstream_transfer *transfer)
{
    struct digest subject, found;

    if (digest_parse(bytes_of_string(transfer->reference), &subject) != OK) {
        return false;
    }
    digest_of(subject.algorithm, buffer_view(&transfer->body), &found);
    return digest_equal(&subject, &found);
}

static bool take_items(struct upstream_transfer *transfer, const json_t *page)
{
    const json_t *items = json_object_get(page, "manifests");

    /* An empty list may be null; the referrers tag may name an image instead of an index. */
    if (!json_is_array(items) && !json_is_null(items) && !transfer->is_fallback) {
        return false;
    }
    if (!transfer->is_fallback || !is_subject(transfer)) {
        add_referrers(transfer, items);
    }
    transfer->registry->has_referrers |= !transfer->is_fallback;
    transfer->list_bytes += transfer->body.size;
    return true;
}

bool list_take_page(struct upstream_transfer *transfer)
{
    json_t *page = NULL;
    struct reason why;
    bool is_page;

    if (transfer->kind == UPSTREAM_TAGS) {
        is_page = tag_page_is_whole(&transfer->tag_page) || transfer->request->answer.is_cut;
    } else if (transfer->is_cut ||
               json_parse_foreign(buffer_view(&transfer->body), UPSTREAM_LIST_MAX, VALUES_MAX,
                                  &page, &why) == ERROR_TOO_LARGE) {
        reason_set(&why, "a page of %s's list has more than %zu bytes or %zu values",
                   registry_who(transfer->registry), UPSTREAM_LIST_MAX, VALUES_MAX);
        transfer_end(transfer, ERROR_TOO_LARGE, 0, &why);
        return true;
    } else {
        is_page = page != NULL && take_items(transfer, page);
        json_decref(page);
    }
    if (is_page) {
        go_on(transfer);
    }
    return is_page;
}
