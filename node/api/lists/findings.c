#include "node/api/lists/findings.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "node/api/lists/page.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/scan_search.h"
#include "promotion/view.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pins.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

/* Reports have no index by vulnerability or package, so a search reads them all, up to this size
 * per answer. That takes tens of milliseconds. */
#define BYTES_MAX        ((size_t)16 * 1024 * 1024)
#define REPOSITORIES_MAX 200u /* Of one image. */
#define HOLDERS_LISTED   50u

struct listing {
    struct exchange *exchange;
    struct catalog_txn *txn;
    const struct findings_query *query;
    uint64_t now_ms;
    unsigned indexes_left; /* For image_tags_json(). */
    /* The current image. */
    struct digest subject;
    json_t *matches;
    json_t *list;
};

/* --- where an image is ------------------------------------------------------------------------ */

static void add_holders(const struct listing *listing, struct bytes repository,
                        const struct digest *digest, json_t *holders)
{
    struct pin pin;

    PIN_FOR_EACH (pin, listing->txn, repository, digest, listing->now_ms) {
        if (!pin_is_reserved(pin.holder)) {
            json_array_append_new(holders, view_text(pin.holder));
        }
        if (json_array_size(holders) >= HOLDERS_LISTED) {
            return;
        }
    }
}

static json_t *text_or_null(struct bytes text)
{
    return text.size > 0 ? view_text(text) : json_null();
}

/* The properties that all findings in the repository share. */
static json_t *place_of(struct listing *listing, struct bytes repository)
{
    json_t *holders = json_array(), *tags;
    struct write_rule rule;
    struct digest root;

    tags =
        image_tags_json(listing->txn, repository, &listing->subject, &root, &listing->indexes_left);
    add_holders(listing, repository, &listing->subject, holders);
    if (!digest_equal(&root, &listing->subject)) {
        add_holders(listing, repository, &root, holders);
    }
    catalog_write_rule(listing->txn, repository, &rule);
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "repository", view_text(repository),
                     "digest", view_digest(&listing->subject), "tags", tags, "pipeline",
                     text_or_null(rule.pipeline), "stage", text_or_null(rule.stage), "runs_in",
                     holders);
}

static void add_findings(struct listing *listing, struct bytes repository)
{
    struct manifest_record manifest;
    json_t *place, *match;
    size_t i;

    if (!exchange_may_in(listing->exchange, listing->txn, ACTION_PULL, repository) ||
        catalog_manifest(listing->txn, repository, &listing->subject, &manifest) != OK) {
        return;
    }
    place = place_of(listing, repository);
    json_array_foreach(listing->matches, i, match)
    {
        json_t *finding = json_copy(match);

        json_object_update(finding, place);
        json_array_append_new(listing->list, finding);
    }
    json_decref(place);
}

/* All reports about one image were read: list their findings. */
static void finish_image(struct listing *listing)
{
    struct bytes repository;
    unsigned n = 0;

    if (json_array_size(listing->matches) == 0) {
        return;
    }
    CONTENT_USER_FOR_EACH (repository, listing->txn, &listing->subject) {
        add_findings(listing, repository);
        if (++n == REPOSITORIES_MAX) {
            break;
        }
    }
    json_array_clear(listing->matches);
}

/* --- reports ---------------------------------------------------------------------------------- */

static void match_facts(struct listing *listing, const struct finding_place *place,
                        struct bytes facts)
{
    uint64_t trust = finding_trust_number(&place->trust);
    struct evidence_fact fact;
    struct unpacker in;
    size_t n;

    unpack_start(&in, facts);
    for (n = unpack_array(&in); n > 0; n--) {
        json_t *details;

        evidence_fact_unpack(&in, &fact);
        if (unpack_status(&in) != OK) {
            return;
        }
        /* Unsigned reports could come from anybody. */
        if (fact.signer.size == 0 ||
            !evidence_fact_holds(&fact, &place->subject, trust, listing->now_ms)) {
            continue;
        }
        details = json_loadb((const char *)fact.details.data, fact.details.size, 0, NULL);
        scan_query_match(&listing->query->scan, details, listing->matches);
        json_decref(details);
    }
}

static bool visit_record(void *data, const struct finding_place *place, struct bytes facts)
{
    struct listing *listing = data;

    if (!digest_equal(&listing->subject, &place->subject)) {
        finish_image(listing);
        if (json_array_size(listing->list) >= listing->query->n) {
            return false;
        }
        listing->subject = place->subject;
    }
    if (scan_query_may_match(&listing->query->scan, facts)) {
        match_facts(listing, place, facts);
    }
    return true;
}

json_t *findings_list(struct exchange *exchange, struct catalog_txn *txn,
                      const struct findings_query *query, struct digest *last)
{
    struct listing listing = {.exchange = exchange,
                              .txn = txn,
                              .query = query,
                              .now_ms = agreed_time_ms(exchange_worker(exchange)),
                              .indexes_left = INDEXES_EXAMINED_MAX,
                              .matches = json_array(),
                              .list = json_array()};
    struct finding_range range = {.after = query->after, .left = BYTES_MAX};

    finding_walk(txn, &range, listing.now_ms, visit_record, &listing);
    finish_image(&listing);
    json_decref(listing.matches);
    if (range.is_over) {
        *last = (struct digest){0};
    } else {
        *last = range.after;
    }
    return listing.list;
}

/* --- GET /findings ---------------------------------------------------------------------------- */

enum error findings_get(struct api_call *call)
{
    struct findings_query query = {.n = 0};
    struct digest last;
    struct page page;
    json_t *list;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &page);

    if (error != OK) {
        return error;
    }
    if (!scan_query_read(api_query(call, "cve"), api_query(call, "package"), &query.scan)) {
        return fail(call->why, ERROR_INVALID,
                    "name what to look for: ?cve=CVE-2026-1111 or ?package=openssl");
    }
    if (page.last.size > 0 && digest_parse(page.last, &query.after) != OK) {
        return page_invalid(call);
    }
    query.n = page.n;
    list = findings_list(call->exchange, call->txn, &query, &last);
    call->answer = json_pack("{s:o, s:o}", "findings", list, "last", view_digest(&last));
    return OK;
}
