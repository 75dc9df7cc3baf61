#include "cli/promotion/stage_report_chain.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/api/promotion/stage_report.h"
#include "node/http/handler/envelope.h"

enum error report_envelope_read(const json_t *envelope, const struct signed_key *key,
                                const char *type, json_t **out, struct digest *digest,
                                struct reason *why)
{
    json_t *statement = NULL;
    struct buffer text;
    enum error error;

    buffer_init(&text, STATEMENT_MAX);
    error = envelope_open(envelope, bytes_of(key->bytes, sizeof key->bytes), &text, why);
    if (error == OK) {
        digest_of(DIGEST_SHA256, buffer_view(&text), digest);
        error =
            json_parse_foreign(buffer_view(&text), STATEMENT_MAX, STATEMENT_MAX, &statement, why);
    }
    buffer_release(&text);
    if (error != OK) {
        return error;
    }
    if (bytes_equal_string(json_member_bytes(statement, "predicateType"), type)) {
        *out = json_incref(json_object_get(statement, "predicate"));
    } else {
        error = fail(why, ERROR_CORRUPT, "it is signed, but it is not a statement of the type %s",
                     type);
    }
    json_decref(statement);
    return error;
}

static enum error check_link(const struct report_chain *chain, const json_t *page,
                             struct reason *why)
{
    int64_t number = json_member_int(page, "page", 0);
    struct digest previous;

    if (chain->totals != NULL) {
        return fail(why, ERROR_CORRUPT, "it follows the last page of the report");
    }
    if (chain->report != NULL && !json_equal(chain->report, json_object_get(page, "report"))) {
        return fail(why, ERROR_CORRUPT, "it belongs to another report");
    }
    if (number != chain->n_pages + 1) {
        return fail(why, ERROR_CORRUPT,
                    "it was signed as page %lld, so pages were removed, repeated or reordered",
                    (long long)number);
    }
    if (number > 1 && (digest_parse(json_member_bytes(page, "previous"), &previous) != OK ||
                       !digest_equal(&previous, &chain->previous))) {
        return fail(why, ERROR_CORRUPT, "it was signed as the successor of another page");
    }
    return OK;
}

/* A gap that continues on the next page is one gap. */
static void keep_gap(struct report_chain *chain, const json_t *gap)
{
    json_t *last = json_array_get(chain->gaps, json_array_size(chain->gaps) - 1);

    if (last != NULL && json_member_int(last, "last_revision", 0) == chain->revision - 1 &&
        json_equal(json_object_get(last, "reason"), json_object_get(gap, "reason"))) {
        json_object_set(last, "last_revision", json_object_get(gap, "last_revision"));
    } else if (json_array_size(chain->gaps) < REPORT_GAPS_KEPT) {
        json_array_append_new(chain->gaps, json_deep_copy(gap));
    }
}

/* Each revision must be a release or in a gap, so that completeness is counted, not just claimed.
 */
static enum error count_revisions(struct report_chain *chain, const json_t *page,
                                  struct reason *why)
{
    const json_t *releases = json_object_get(page, "releases");
    const json_t *gaps = json_object_get(page, "gaps");
    size_t i = 0, k = 0;

    while (i < json_array_size(releases) || k < json_array_size(gaps)) {
        const json_t *gap = json_array_get(gaps, k);
        int64_t last = json_member_int(gap, "last_revision", -1);

        if (chain->revision < 1 || chain->revision == INT64_MAX) {
            return fail(why, ERROR_CORRUPT, "its revisions are not valid");
        }
        if (json_member_int(json_array_get(releases, i), "revision", 0) == chain->revision) {
            chain->revision++;
            chain->n_releases++;
            i++;
        } else if (json_member_int(gap, "first_revision", 0) == chain->revision &&
                   last >= chain->revision && last < INT64_MAX) {
            keep_gap(chain, gap);
            chain->revision = last + 1;
            k++;
        } else {
            return fail(why, ERROR_CORRUPT, "it does not account for revision %lld",
                        (long long)chain->revision);
        }
    }
    return OK;
}

bool report_chain_has_all_releases(const struct report_chain *chain)
{
    return json_array_size(chain->gaps) == 0 &&
           json_array_size(json_object_get(chain->report, "unguarded")) == 0;
}

static enum error take_totals(struct report_chain *chain, json_t *totals, struct reason *why)
{
    if (chain->revision < 1 ||
        chain->revision - 1 != json_member_int(chain->report, "last_revision", -1) ||
        chain->n_releases != json_member_int(totals, "releases", -1) ||
        json_is_true(json_object_get(totals, "is_complete")) !=
            report_chain_has_all_releases(chain)) {
        return fail(why, ERROR_CORRUPT, "its totals do not match the pages");
    }
    chain->totals = json_incref(totals);
    return OK;
}

enum error report_chain_add(struct report_chain *chain, const json_t *envelope, json_t **page,
                            struct reason *why)
{
    json_t *predicate = NULL;
    struct digest digest;
    enum error error =
        report_envelope_read(envelope, &chain->key, STAGE_REPORT_TYPE, &predicate, &digest, why);

    error = error != OK ? error : check_link(chain, predicate, why);
    if (error == OK && chain->n_pages == 0) {
        chain->report = json_incref(json_object_get(predicate, "report"));
        chain->revision = json_member_int(chain->report, "first_revision", 0);
        chain->gaps = json_array();
    }
    error = error != OK ? error : count_revisions(chain, predicate, why);
    if (error == OK && json_object_get(predicate, "totals") != NULL) {
        error = take_totals(chain, json_object_get(predicate, "totals"), why);
    }
    if (error != OK) {
        reason_prefix(why, "page %lld", (long long)chain->n_pages + 1);
        json_decref(predicate);
        return error;
    }
    chain->previous = digest;
    chain->n_pages++;
    *page = predicate;
    return OK;
}

void report_chain_release(struct report_chain *chain)
{
    json_decref(chain->report);
    json_decref(chain->gaps);
    json_decref(chain->totals);
}
