#include "promotion/record/scan_exceptions.h"

#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "store/catalog/scans/exceptions.h"

#include <stdio.h>
#include <string.h>

/* Bounds the work for a report with thousands of findings that share thousands of aliases. */
constexpr unsigned ALIASES_MAX = 64;

json_t *scan_exceptions_for(struct catalog_txn *txn, struct bytes repository, uint64_t now_ms)
{
    struct exception_record exception;
    json_t *set = NULL;

    EXCEPTION_FOR_EACH (exception, txn) {
        char id[EXCEPTION_TEXT_MAX + 1];

        if (!exception_applies(&exception, repository, now_ms)) {
            continue;
        }
        snprintf(id, sizeof id, BYTES_FMT, BYTES_ARG(exception.vulnerability));
        set = set != NULL ? set : json_object();
        if (json_object_get(set, id) == NULL) {
            json_object_set_new(set, id, json_array());
        }
        json_array_append_new(json_object_get(set, id),
                              json_pack("{s:o, s:o}", "name", json_of_text(exception.name),
                                        "package", json_of_text(exception.package)));
    }
    return set;
}

/* The name of the first exception for exactly this id that covers the package. Borrowed. */
static json_t *find_name(const json_t *set, const char *id, const char *package)
{
    char key[EXCEPTION_TEXT_MAX + 1];
    const json_t *list;

    if (id == NULL || strlen(id) >= sizeof key) {
        return NULL;
    }
    snprintf(key, sizeof key, "%s", id);
    letters_to_capitals(key);
    list = json_object_get(set, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct bytes only = json_member_bytes(json_array_get(list, i), "package");

        if (only.size == 0 || bytes_equal_string(only, package)) {
            return json_object_get(json_array_get(list, i), "name");
        }
    }
    return NULL;
}

static bool is_cve(const char *id)
{
    char prefix[sizeof "CVE-"];

    snprintf(prefix, sizeof prefix, "%.4s", id != NULL ? id : "");
    letters_to_capitals(prefix);
    return strcmp(prefix, "CVE-") == 0;
}

static json_t *match(const json_t *set, const char *id, const json_t *aliases, const char *package)
{
    json_t *name = find_name(set, id, package), *of_cves;
    size_t n_cves = is_cve(id);

    if (name != NULL || json_array_size(aliases) > ALIASES_MAX) {
        return name != NULL ? json_pack("[O]", name) : NULL;
    }
    of_cves = json_array();
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        const char *alias = json_string_value(json_array_get(aliases, i));
        json_t *found = find_name(set, alias, package);

        n_cves += is_cve(alias);
        name = name != NULL ? name : found;
        if (found != NULL && is_cve(alias)) {
            json_array_append(of_cves, found);
        }
    }
    if (n_cves > 1 && json_array_size(of_cves) == n_cves) {
        return of_cves;
    }
    json_decref(of_cves);
    return n_cves <= 1 && name != NULL ? json_pack("[O]", name) : NULL;
}

static const json_t *aliases_in(const json_t *details, const char *id)
{
    return json_object_get(json_object_get(details, "aliases"), id);
}

json_t *scan_exceptions_match(const json_t *set, const json_t *details, const char *id,
                              const char *package)
{
    return set != NULL ? match(set, id, aliases_in(details, id), package) : NULL;
}

json_t *scan_exception_json(struct catalog_txn *txn, const char *name)
{
    struct exception_record exception;

    if (name == NULL || catalog_exception(txn, bytes_of_string(name), &exception) != OK) {
        return NULL;
    }
    return json_pack("{s:s, s:o, s:o, s:o}", "name", name, "reason", json_of_text(exception.reason),
                     "author", json_of_text(exception.author), "until",
                     json_of_time(exception.until_ms));
}

void scan_exceptions_mark(struct catalog_txn *txn, const json_t *set, const json_t *details,
                          json_t *finding)
{
    const char *id = json_member_string(finding, "vulnerability");
    const char *package = json_member_string(finding, "package");
    json_t *names, *exception;

    if (set == NULL || id == NULL) {
        return;
    }
    names = match(set, id,
                  details != NULL ? aliases_in(details, id) : json_object_get(finding, "aliases"),
                  package != NULL ? package : "");
    exception = scan_exception_json(txn, json_string_value(json_array_get(names, 0)));
    if (exception != NULL) {
        json_object_set_new(finding, "exception", exception);
    }
    json_decref(names);
}
