#include "promotion/gates/denials.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/evidence/license.h"
#include "promotion/gates/denied_package.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/sbom.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/scan_search.h"
#include "store/catalog/level.h"

#include <string.h>
#include <strings.h>

#define DIGITS        "0123456789"
#define REMOVE_SPACES "remove the spaces"
constexpr int QUOTE_SIZE = 100;

struct search {
    unsigned level;
    const struct stage *stage;
    const struct gate *gate;
    json_t *found;
};

/* Does nothing if the remedy is NULL. */
static void add(const struct search *search, const char *key, const char *entry, const char *remedy)
{
    if (remedy != NULL) {
        json_array_append_new(search->found,
                              json_pack("{s:s, s:s, s:s, s:s, s:s}", "stage", search->stage->name,
                                        "gate", search->gate->id, "key", key, "entry", entry,
                                        "remedy", remedy));
    }
}

/* Each database has its own form of ids. All have a prefix with a dash, except plain numbers. */
static bool has_form_of_id(const char *id)
{
    size_t size = strlen(id);

    if (strncasecmp(id, "CVE", 3) == 0) {
        bool lacks_part = size >= strlen("CVE-2026") && strchr(id + 4, '-') == NULL;

        return id[3] == '-' && strspn(id + 3, DIGITS "-") == size - 3 && id[size - 1] != '-' &&
               !lacks_part;
    }
    if (strspn(id, DIGITS "-") == size) {
        return strchr(id, '-') == NULL;
    }
    return strchr(id, '-') != NULL && strchr(id, '/') == NULL;
}

static void search_vulnerabilities(const struct search *search)
{
    const struct vulnerabilities_settings *settings = search->gate->settings;

    for (size_t i = 0; i < json_array_size(settings->deny); i++) {
        const char *id = json_string_value(json_array_get(settings->deny, i));
        struct bytes text = bytes_of_string(id);

        if (!scan_id_is_plausible(text) && scan_id_is_plausible(bytes_trim(text))) {
            add(search, "deny", id, REMOVE_SPACES);
        } else if (!scan_id_is_plausible(text) ||
                   (search->level >= LEVEL_12 && !has_form_of_id(id))) {
            add(search, "deny", id,
                "name each vulnerability by its whole id, such as CVE-2026-1111, in an entry of "
                "its own, or limit them by severity with max");
        }
    }
}

static void search_sbom(const struct search *search)
{
    const struct sbom_settings *settings = search->gate->settings;

    for (size_t i = 0; i < json_array_size(settings->licenses); i++) {
        const char *license = json_string_value(json_array_get(settings->licenses, i));

        add(search, "deny_licenses", license, license_pattern_fault(license));
    }
    for (size_t i = 0; i < settings->n_packages; i++) {
        const struct denied_package *denied = &settings->packages[i];

        add(search, "deny_packages", denied->purl, denied_package_fault(denied));
        for (size_t k = 0; k < json_array_size(denied->versions); k++) {
            const char *version = json_string_value(json_array_get(denied->versions, k));

            add(search, "deny_packages", version, denied_version_fault(version));
        }
    }
}

static void search_gate(struct search *search, const struct gate *gate)
{
    search->gate = gate;
    if (gate->kind == &gate_kind_vulnerabilities) {
        search_vulnerabilities(search);
    } else if (gate->kind == &gate_kind_sbom && search->level >= LEVEL_12) {
        search_sbom(search);
    }
    for (size_t i = 0; i < gate->n_parts; i++) {
        search_gate(search, &gate->parts[i]);
    }
}

json_t *denials_find_futile(const struct pipeline *pipeline, unsigned level)
{
    struct search search = {.level = level, .found = json_array()};

    for (size_t i = 0; i < pipeline->n_stages; i++) {
        search.stage = &pipeline->stages[i];
        for (size_t k = 0; k < search.stage->n_gates; k++) {
            search_gate(&search, &search.stage->gates[k]);
        }
    }
    return search.found;
}

bool denial_is_spaced(const json_t *futile)
{
    return bytes_equal_string(json_member_bytes(futile, "remedy"), REMOVE_SPACES);
}

static bool is_listed(const json_t *list, const json_t *futile)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), futile)) {
            return true;
        }
    }
    return false;
}

static enum error refuse(const json_t *futile, struct reason *why)
{
    const char *stage = json_member_string(futile, "stage"),
               *gate = json_member_string(futile, "gate");
    const char *entry = json_member_string(futile, "entry");
    char shown[QUOTE_SIZE];

    letters_copy(shown, sizeof shown, entry, strlen(entry));
    if (denial_is_spaced(futile)) {
        return fail(why, ERROR_INVALID,
                    "stage %s, gate %s: deny: \"%s\" has spaces around it: did you mean \"%.*s\"?",
                    stage, gate, shown, BYTES_ARG(bytes_trim(bytes_of_string(shown))));
    }
    return fail(why, ERROR_INVALID, "stage %s, gate %s: %s: \"%s\" can never match: %s", stage,
                gate, json_member_string(futile, "key"), shown,
                json_member_string(futile, "remedy"));
}

enum error denials_check(const struct pipeline *pipeline, const struct pipeline *in_force,
                         unsigned level, struct reason *why)
{
    json_t *found = denials_find_futile(pipeline, level);
    json_t *stored = in_force != NULL ? denials_find_futile(in_force, level) : NULL;
    enum error error = OK;

    for (size_t i = 0; i < json_array_size(found) && error == OK; i++) {
        if (!is_listed(stored, json_array_get(found, i))) {
            error = refuse(json_array_get(found, i), why);
        }
    }
    json_decref(stored);
    json_decref(found);
    return error;
}
