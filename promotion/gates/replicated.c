#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/sites.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

/* "replicated": all promoted content is on enough current members. Every promotion needs two copies
 * anyway; this gate is for stages that need more, such as a copy on every node before prod. With
 * "verify": "rehash", a copy counts only if its member has read and proved it within
 * "verifiedWithin" (promotion/record/proof.h).
 *
 * Only the active site counts, unless "sites" names sites, each of which must then have that many
 * files. The entries that record those files precede the promotion's, so whatever part of the log a
 * site has, a promoted image is whole there. */

constexpr uint64_t VERIFIED_WITHIN_MS = 7 * 24 * 3600 * 1000;
constexpr int SITES_MAX = 2; /* The active site and the standby site. */

struct replicated_settings {
    uint64_t nodes;
    uint64_t within_ms; /* 0: no proof needed. */
    bool is_for_all_sites;
    char sites[SITES_MAX][SITE_NAME_MAX + 1];
    size_t n_sites;
};

static enum error parse_verify(const struct gate_document *document,
                               struct replicated_settings *settings, struct reason *why)
{
    static const char *const ways[] = {"rehash", NULL};
    size_t way = 1; /* None. */
    uint64_t within_ms = VERIFIED_WITHIN_MS;
    enum error error =
        document_choice(document->object, document->place, "verify", ways, &way, why);

    if (error != OK) {
        return error;
    }
    error = gate_duration(document, "verifiedWithin", &within_ms, why);
    if (error == OK && (way != 0 || within_ms == 0)) {
        return fail(why, ERROR_INVALID,
                    "%s: %s is the maximum age of a proof, and requires \"verify\": \"rehash\"",
                    document->place, field_name("verifiedWithin"));
    }
    settings->within_ms = way == 0 ? within_ms : 0;
    return error == ERROR_NOT_FOUND ? OK : error;
}

static enum error parse_sites(const struct gate_document *document, struct gate *gate,
                              struct reason *why)
{
    const json_t *sites = json_object_get(document->object, "sites"), *name;
    struct replicated_settings *settings = gate->settings;
    size_t i;

    if (sites == NULL) {
        return OK;
    }
    gate->level = LEVEL_8;
    settings->nodes = 1;
    settings->is_for_all_sites = bytes_equal_string(json_bytes(sites), "all");
    if (!settings->is_for_all_sites &&
        (json_array_size(sites) == 0 || json_array_size(sites) > SITES_MAX)) {
        return fail(why, ERROR_INVALID, "%s: sites must be \"all\", or a list of one or two sites",
                    document->place);
    }
    json_array_foreach(sites, i, name)
    {
        if (site_name_check(json_bytes(name), why) != OK) {
            reason_prefix(why, "%s", document->place);
            return ERROR_INVALID;
        }
        snprintf(settings->sites[settings->n_sites++], sizeof settings->sites[0], "%s",
                 json_string_value(name));
    }
    return OK;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct replicated_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = parse_sites(document, gate, why);

    if (error == OK) {
        error = document_number(document->object, document->place, "nodes", 1, HOLDERS_MAX,
                                &settings->nodes, why);
    }
    if (error == OK && settings->nodes == 0) {
        return fail(why, ERROR_INVALID,
                    "%s: nodes is missing: specify how many nodes must have a copy, such as 3",
                    document->place);
    }
    return error == OK ? parse_verify(document, settings, why) : error;
}

struct copies_count {
    size_t digests, lacking, unproven;
    size_t cold; /* How many of the lacking blobs are in the bucket and not reserved. */
    const struct digest *first;        /* The first blob that lacks copies or their proofs. */
    const struct promotion_item *item; /* The image that it belongs to. */
};

/* site NULL: the gate names no site. */
static void count_closure(const struct gate_input *input, const struct site_record *site,
                          const struct promotion_item *item, struct copies_count *count)
{
    const struct replicated_settings *settings = input->gate->settings;
    uint64_t since_ms = input->now_ms > settings->within_ms
                            ? stamp_at(input->txn, input->now_ms - settings->within_ms)
                            : 0;
    bool is_standby = site != NULL && site->is_standby;

    for (size_t i = 0; i < item->closure.n; i++) {
        const struct digest *digest = &item->closure.entries[i].digest;
        struct blob_record blob;
        bool is_known = catalog_blob(input->txn, digest, &blob) == OK;
        size_t copies = !is_known      ? 0
                        : site != NULL ? catalog_site_copies(input->txn, &blob, is_standby, NULL)
                                       : catalog_durable_copies(input->txn, &blob);
        bool is_unproven = settings->within_ms > 0 &&
                           (!is_known || catalog_site_copies(input->txn, &blob, is_standby,
                                                             &since_ms) < settings->nodes);

        count->digests++;
        if (count->first == NULL && (copies < settings->nodes || is_unproven)) {
            count->first = digest;
            count->item = item;
        }
        count->lacking += copies < settings->nodes;
        count->cold += is_known && copies < settings->nodes && blob_is_cold(&blob);
        count->unproven += is_unproven;
    }
}

static struct copies_count count_copies(const struct gate_input *input,
                                        const struct site_record *site)
{
    struct copies_count count = {};

    for (size_t i = 0; i < input->promotion->n_items; i++) {
        count_closure(input, site, &input->promotion->items[i], &count);
    }
    return count;
}

static void refuse_unproven(const struct gate_input *input, const struct copies_count *count,
                            struct gate_outcome *out)
{
    const struct replicated_settings *settings = input->gate->settings;

    gate_wait(out, "REPLICAS_UNPROVEN",
              MESSAGE(SAY_UNPROVEN, count->unproven, count->digests, settings->nodes,
                      settings->within_ms, count->first),
              MESSAGE(FIX_UNPROVEN, settings->nodes, count->item->source, &count->item->root));
}

/* --- with sites ------------------------------------------------------------------------------- */

/* A standby site drops its files of content that is kept only in the bucket, and does not fetch
 * them again, so they prove nothing. Returns false after setting a refusal. */
static bool check_is_kept(const struct gate_input *input, const struct site_record *site,
                          struct gate_outcome *out)
{
    for (size_t i = 0; site->is_standby && i < input->promotion->n_items; i++) {
        struct bytes target = input->promotion->items[i].target;
        struct replication_setting setting;

        catalog_setting(input->txn, target, &setting);
        if (setting.store == STORE_BUCKET) {
            gate_fail(out, "SITE_KEEPS_NO_COPY",
                      MESSAGE(SAY_SITE_KEEPS_NO_COPY, target, site->name),
                      MESSAGE(FIX_SITE_KEEPS_NO_COPY));
            return false;
        }
    }
    return true;
}

/* Returns false after setting a refusal. */
static bool check_site(const struct gate_input *input, const struct site_record *site,
                       struct gate_outcome *out)
{
    const struct replicated_settings *settings = input->gate->settings;
    const struct copies_count count = count_copies(input, site);

    if (count.lacking == 0) {
        if (count.unproven > 0) {
            refuse_unproven(input, &count, out);
        }
        return count.unproven == 0;
    }
    gate_wait(out, "SITE_BEHIND",
              MESSAGE(SAY_SITE_BEHIND, count.lacking, count.digests, settings->nodes, site->name,
                      count.first),
              MESSAGE(FIX_SITE_BEHIND, site->name));
    return false;
}

/* Returns the number of sites, or 0 after setting a refusal. */
static size_t find_sites(const struct gate_input *input, struct site_record sites[SITES_MAX],
                         struct gate_outcome *out)
{
    const struct replicated_settings *settings = input->gate->settings;
    struct placement active;

    if (settings->is_for_all_sites) {
        catalog_active_site(input->txn, &sites[0]);
        catalog_placement(input->txn, &active);
        return active.n_far > 0 && catalog_standby_site(input->txn, &sites[1]) ? 2 : 1;
    }
    for (size_t i = 0; i < settings->n_sites; i++) {
        if (catalog_site(input->txn, bytes_of_string(settings->sites[i]), &sites[i]) != OK) {
            gate_wait(out, "SITE_BEHIND", MESSAGE(SAY_NO_SITE, settings->sites[i]),
                      MESSAGE(FIX_NO_SITE));
            return 0;
        }
    }
    return settings->n_sites;
}

static void decide_for_sites(const struct gate_input *input, struct gate_outcome *out)
{
    const struct replicated_settings *settings = input->gate->settings;
    struct site_record sites[SITES_MAX] = {{.name = BYTES_LITERAL("")},
                                           {.name = BYTES_LITERAL("")}};
    size_t n = find_sites(input, sites, out);

    for (size_t i = 0; i < n; i++) {
        if (!check_is_kept(input, &sites[i], out) || !check_site(input, &sites[i], out)) {
            return;
        }
    }
    if (n > 0) {
        gate_say(out,
                 MESSAGE(SAY_REPLICATED_IN_SITES, settings->nodes, sites[0].name, sites[1].name,
                         MESSAGE(settings->within_ms > 0 ? SAY_PROVEN : SAY_NOTHING)));
    }
}

/* --- the decision ----------------------------------------------------------------------------- */

static void decide_as_set(const struct gate_input *input, struct gate_outcome *out)
{
    const struct replicated_settings *settings = input->gate->settings;
    struct copies_count count;

    if (settings->is_for_all_sites || settings->n_sites > 0) {
        decide_for_sites(input, out);
        return;
    }
    count = count_copies(input, NULL);
    if (count.lacking == 0 && count.unproven == 0) {
        gate_say(out, MESSAGE(SAY_REPLICATED, count.digests, settings->nodes,
                              MESSAGE(settings->within_ms > 0 ? SAY_PROVEN : SAY_NOTHING)));
        return;
    }
    if (count.lacking == 0) {
        refuse_unproven(input, &count, out);
        return;
    }
    gate_wait(
        out, "REPLICAS_MISSING",
        MESSAGE(SAY_COPIES_MISSING, count.lacking, count.digests, settings->nodes, count.first),
        MESSAGE(count.cold > 0 ? FIX_REPLICAS_IN_BUCKET : FIX_REPLICAS_MISSING));
}

/* Leave out the sites that have no nodes, and ask for no more copies than the active site has
 * nodes. */
static void fit_to_cluster(struct catalog_txn *txn, struct replicated_settings *settings)
{
    struct placement placement;
    struct site_record site;
    size_t n_sites = 0, n_nodes;

    catalog_placement(txn, &placement);
    for (size_t i = 0; i < settings->n_sites; i++) {
        if (catalog_site(txn, bytes_of_string(settings->sites[i]), &site) == OK &&
            (!site.is_standby || placement.n_far > 0)) {
            memmove(settings->sites[n_sites++], settings->sites[i], sizeof settings->sites[0]);
        }
    }
    settings->n_sites = n_sites;
    n_nodes = placement.n - placement.n_witnesses;
    if (n_nodes > 0 && n_nodes < settings->nodes) {
        settings->nodes = n_nodes;
    }
}

/* A take-over or a recovery leaves fewer nodes, and must not block the way back from a bad release.
 */
static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    struct replicated_settings settings =
        *(const struct replicated_settings *)input->gate->settings;
    struct gate gate = *input->gate;
    struct gate_input fitted = *input;

    if (promotion_is(input->promotion, KIND_ROLLBACK) && !replays_below(input->txn, LEVEL_9)) {
        fit_to_cluster(input->txn, &settings);
    }
    gate.settings = &settings;
    fitted.gate = &gate;
    decide_as_set(&fitted, out);
}

static const char *const members[] = {"nodes", "sites", "verify", "verifiedWithin", NULL};

const struct gate_kind gate_kind_replicated = {
    .name = "replicated", .members = members, .parse = parse, .decide = decide};
