#include "promotion/gates/fact_summary.h"

#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "store/catalog/replay.h"

#include <stdlib.h>

/* Parsed details take many times the memory of their text. Beyond this size they are parsed each
 * time. */
constexpr size_t PARSED_MAX = 1024 * 1024;

void parsed_facts_release(struct parsed_facts *parsed)
{
    for (size_t i = 0; i < parsed->n; i++) {
        json_decref(parsed->list[i].details);
    }
    free(parsed->list);
}

static json_t *parse(struct parsed_facts *parsed, const struct evidence_fact *fact)
{
    json_t *details = NULL;

    for (size_t i = 0; i < parsed->n; i++) {
        if (parsed->list[i].text == fact->details.data) {
            return json_incref(parsed->list[i].details);
        }
    }
    if (json_parse(fact->details, EVIDENCE_PACKAGES_MAX, &details, NULL) == OK &&
        parsed->size + fact->details.size <= PARSED_MAX) {
        parsed->list = memory_resize_array(parsed->list, parsed->n + 1, sizeof *parsed->list);
        parsed->list[parsed->n++] = (struct parsed_fact){fact->details.data, json_incref(details)};
        parsed->size += fact->details.size;
    }
    return details;
}

/* An SBOM that only lacks the names of files still has all packages and licenses. */
static bool is_cut(const struct evidence_case *one, const json_t *details)
{
    return json_is_true(json_object_get(details, "truncated")) &&
           (json_object_get(details, "filesOmitted") == NULL ||
            replays_below(one->input->txn, LEVEL_11));
}

json_t *fact_details(const struct evidence_case *one, const struct evidence_fact *fact)
{
    json_t *details = parse(one->parsed, fact);

    if (is_cut(one, details)) {
        json_decref(details);
        return NULL;
    }
    return details;
}

json_t *fact_summary(const struct evidence_case *one, const struct evidence_fact *fact)
{
    json_t *details;

    if (replays_below(one->input->txn, EVIDENCE_REPORTS_LEVEL)) {
        return fact_details(one, fact);
    }
    details = parse(one->parsed, fact);
    if (is_cut(one, details) && json_object_get(details, "scanner") == NULL) {
        json_decref(details);
        return NULL;
    }
    return details;
}
