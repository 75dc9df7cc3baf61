#include "cli/doctor/trusted_roots.h"

#include "base/base64.h"
#include "base/clock.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/doctor/findings.h"
#include "promotion/evidence/authority.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"

#include <stdlib.h>
#include <string.h>

/* The age of a file says little, since some instances keep their keys for years. */

constexpr uint64_t NOTICE_MS = 30 * 24 * 3600 * 1000ULL;
#define REMEDY                                                                                     \
    "Download a current trusted_root.json for the pipeline's trusted_root_file, and run caisson "  \
    "apply."

static bool is_valid_at(const json_t *entry, uint64_t at_ms)
{
    const json_t *key = json_object_get(entry, "publicKey");
    const json_t *range = json_object_get(key != NULL ? key : entry, "validFor");
    uint64_t start_ms, end_ms;

    return range == NULL ||
           (clock_parse(json_member_bytes(range, "start"), &start_ms) == OK && start_ms <= at_ms &&
            (clock_parse(json_member_bytes(range, "end"), &end_ms) != OK || at_ms <= end_ms));
}

/* True if the entry has a chain whose first certificate has ended by then. */
static bool has_ended(const json_t *entry, uint64_t at_ms)
{
    const json_t *chain = json_object_get(json_object_get(entry, "certChain"), "certificates");
    struct buffer der;
    X509 *certificate = NULL;
    bool is_over;

    buffer_init(&der, MATERIAL_SIZE_MAX);
    if (base64_decode(json_member_bytes(json_array_get(chain, 0), "rawBytes"), BASE64_EITHER,
                      &der) == OK &&
        der.size > 0) {
        certificate = d2i_X509(NULL, &(const uint8_t *){der.data}, (long)der.size);
    }
    is_over = certificate != NULL && time_of_asn1(X509_get0_notAfter(certificate)) < at_ms;
    X509_free(certificate);
    buffer_release(&der);
    return is_over;
}

/* like: only entries with the same "uri" count; NULL: all. */
static bool has_usable(const json_t *list, const json_t *like, uint64_t at_ms)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if ((like == NULL ||
             bytes_equal(json_member_bytes(entry, "uri"), json_member_bytes(like, "uri"))) &&
            is_valid_at(entry, at_ms) && !has_ended(entry, at_ms)) {
            return true;
        }
    }
    return false;
}

/* A file may join several instances, so each authority that it calls current needs a certificate or
 * a successor of its own. */
static bool covers(const json_t *list, uint64_t at_ms)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if (is_valid_at(entry, at_ms) && !has_usable(list, entry, at_ms)) {
            return false;
        }
    }
    return json_array_size(list) == 0 || has_usable(list, NULL, at_ms);
}

static void find_in_root(const char *pipeline, const char *id, const json_t *trusted_root,
                         struct findings *out)
{
    static const struct {
        const char *member, *noun;
    } lists[] = {{"certificateAuthorities", "CA"},
                 {"tlogs", "transparency log"},
                 {"ctlogs", "CT log"},
                 {"timestampAuthorities", "timestamp authority"}};
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const json_t *list = json_object_get(trusted_root, lists[i].member);
        bool is_covered = covers(list, now_ms);

        if (!is_covered || !covers(list, now_ms + NOTICE_MS)) {
            findings_add(out, FINDING_SOON, "trust",
                         "in pipeline %s, the trusted_root of %s lacks a %s that is valid %s",
                         pipeline, id, lists[i].noun, is_covered ? "in 30 days" : "now");
            findings_fix(out, REMEDY);
            return;
        }
    }
}

void trusted_roots_find(const json_t *answer, struct findings *out)
{
    json_t *pipeline, *root;
    const char *id;
    size_t i;

    json_array_foreach(json_object_get(answer, "pipelines"), i, pipeline)
    {
        json_object_foreach(json_object_get(json_object_get(pipeline, "document"), "roots"), id,
                            root)
        {
            find_in_root(cli_text_or(pipeline, "name", "?"), id,
                         json_object_get(root, "trustedRoot"), out);
        }
    }
}

/* A gate has a refusal only as text, and may be a part of another gate. */
static bool names_stale_root(const json_t *gate)
{
    char *text = json_dumps(gate, JSON_COMPACT);
    bool is_named = text != NULL && strstr(text, REFUSAL_STALE_ROOT) != NULL;

    free(text);
    return is_named;
}

void trusted_root_refusals_find(const json_t *answer, struct findings *out)
{
    json_t *reported = json_object(), *promotion;
    size_t i;

    json_array_foreach(json_object_get(answer, "promotions"), i, promotion)
    {
        const char *pipeline = cli_text_or(promotion, "pipeline", "?");

        if (json_object_get(reported, pipeline) == NULL &&
            names_stale_root(json_object_get(promotion, "gates"))) {
            json_object_set_new(reported, pipeline, json_true());
            findings_add(out, FINDING_SOON, "trust",
                         "the trusted_root of pipeline %s may be out of date: promotion %s has a "
                         "signature whose CA, log or timestamp authority it does not list",
                         pipeline, cli_text_or(promotion, "id", "?"));
            findings_fix(out, REMEDY);
        }
    }
    json_decref(reported);
}
