#include "promotion/record/scan_exceptions.h"

#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/reports/scan_match.h"
#include "store/catalog/scans/exceptions.h"

#include <stdio.h>
#include <string.h>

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

/* The exceptions for exactly this ID. */
static const json_t *exceptions_of(const json_t *set, const char *id)
{
    char key[EXCEPTION_TEXT_MAX + 1];

    if ((size_t)snprintf(key, sizeof key, "%s", id) >= sizeof key) {
        return NULL;
    }
    letters_to_capitals(key);
    return json_object_get(set, key);
}

json_t *scan_exceptions_find(const json_t *set, struct scan_texts ids,
                             const struct scan_package *package)
{
    SCAN_TEXT_FOR_EACH (id, ids) {
        const json_t *list = exceptions_of(set, id);

        for (size_t i = 0; i < json_array_size(list); i++) {
            const char *only = json_member_string(json_array_get(list, i), "package");

            if (only == NULL || only[0] == '\0' ||
                scan_package_matches(package, only, DOUBT_EXCLUDES)) {
                return json_object_get(json_array_get(list, i), "name");
            }
        }
    }
    return NULL;
}

struct matching {
    const json_t *set;
    json_t *names;
};

static enum scan_verdict ask_set(void *data, struct scan_texts ids,
                                 const struct scan_package *package)
{
    struct matching *matching = data;
    json_t *name = scan_exceptions_find(matching->set, ids, package);

    if (name != NULL && !json_list_has(matching->names, json_bytes(name))) {
        json_array_append(matching->names, name);
    }
    return name != NULL ? VERDICT_EXEMPT : VERDICT_SILENT;
}

json_t *scan_exceptions_match(const json_t *set, const struct scan_finding *finding)
{
    struct matching matching = {.set = set};

    if (set == NULL) {
        return NULL;
    }
    matching.names = json_array();
    if (!scan_finding_is_exempt(finding, ask_set, &matching)) {
        json_decref(matching.names);
        return NULL;
    }
    return matching.names;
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

void scan_exceptions_mark(struct catalog_txn *txn, const json_t *set,
                          const struct scan_finding *finding, json_t *row)
{
    json_t *names = scan_exceptions_match(set, finding);
    json_t *exception = scan_exception_json(txn, json_string_value(json_array_get(names, 0)));

    if (exception != NULL) {
        json_object_set_new(row, "exception", exception);
    }
    json_decref(names);
}
