#include "node/api/repositories/repositories.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/api/operation.h"
#include "store/catalog/config/overlaps.h"
#include "store/catalog/content/reserved_names.h"

#include <jansson.h>

constexpr unsigned LISTED_MAX = 1000;

static bool visit_overlap(void *data, const struct overlap *overlap)
{
    const struct stage_rule *rule = &overlap->rule;

    json_array_append_new(
        data,
        json_pack("{s:s, s:o, s:o, s:o, s:o, s:o}", "kind", overlap->kind, "name",
                  json_of_text(overlap->name), "pipeline", json_of_text(rule->pipeline), "stage",
                  json_of_text(rule->stage), "repositories", json_of_text(rule->pattern), "remedy",
                  json_sprintf("%s " BYTES_FMT, overlap->remedy, BYTES_ARG(overlap->name))));
    return json_array_size(data) < LISTED_MAX;
}

static bool visit_reserved(void *data, struct bytes repository, const struct stage_rule *rule)
{
    json_array_append_new(data, json_pack("{s:o, s:o, s:o, s:o}", "name", json_of_text(repository),
                                          "pipeline", json_of_text(rule->pipeline), "stage",
                                          json_of_text(rule->stage), "repositories",
                                          json_of_text(rule->pattern)));
    return json_array_size(data) < LISTED_MAX;
}

static enum error overlap_list(struct api_call *call)
{
    json_t *list = json_array(), *reserved = json_array();

    catalog_overlaps(call->txn, visit_overlap, list);
    reserved_names_in_use(call->txn, visit_reserved, reserved);
    call->answer = json_pack("{s:o, s:o}", "overlaps", list, "reserved", reserved);
    return OK;
}

const struct route routes_overlaps[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/overlaps", ACCESS_AUDIT, .view = overlap_list, .is_long = true),
    {},
};
