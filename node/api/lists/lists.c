#include "node/api/lists/lists.h"

#include "node/api/lists/channels.h"
#include "node/api/lists/chart_values.h"
#include "node/api/lists/deleted_repositories.h"
#include "node/api/lists/findings.h"
#include "node/api/lists/sbom.h"
#include "node/api/lists/stage_changes.h"
#include "node/api/lists/stage_state.h"
#include "node/api/lists/tags.h"
#include "node/api/operation.h"
#include "node/core/route.h"

#include <jansson.h>
#include <stddef.h>

const struct route routes_lists[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/board", ACCESS_LOGIN, .view = board_get, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/channels", ACCESS_LOGIN, .view = channels_get, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/withdrawals", ACCESS_LOGIN, .view = withdrawals_get,
              .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/deleted-repositories", ACCESS_LOGIN,
              .view = deleted_repositories_get, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/digests", ACCESS_LOGIN, .view = digests_get, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/environments/{stage}/changes", ACCESS_LOGIN,
              .view = stage_changes_get, .state_size = sizeof(struct stage_changes),
              .state_release = stage_changes_release, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/promotions/{id}/changes", ACCESS_LOGIN,
              .view = promotion_changes_get, .state_size = sizeof(struct stage_changes),
              .state_release = stage_changes_release, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/environments/{stage}/images", ACCESS_LOGIN,
              .view = stage_images_get, .state_size = sizeof(struct stage_listing),
              .state_release = stage_images_release, .is_long = true),
    ROUTE(HTTP_GET_, "/api/v1/events", ACCESS_LOGIN, events_get),
    API_ROUTE(HTTP_GET_, "/api/v1/findings", ACCESS_LOGIN, .view = findings_get,
              .state_size = sizeof(struct findings_search),
              .state_release = findings_release_search, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/images", ACCESS_LOGIN, .view = images_get, .is_long = true),
    /* Also without a login, where something is public: is_browsing() in node/http/caller.c. */
    API_ROUTE(HTTP_GET_, "/api/v1/repositories", ACCESS_LOGIN, .view = repositories_get,
              .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/repositories/{name}/tags", ACCESS_PULL, .view = tags_get,
              .state_size = sizeof(struct tags_state), .state_release = tags_release,
              .is_long = true),
    ROUTE(HTTP_GET_, "/api/v1/repositories/{name}/images/{digest}", ACCESS_PULL, image_get),
    API_ROUTE(HTTP_GET_, "/api/v1/repositories/{name}/images/{digest}/sbom", ACCESS_PULL,
              .view = sbom_get, .state_size = sizeof(struct sbom_state)),
    ROUTE(HTTP_GET_, "/api/v1/repositories/{name}/readme", ACCESS_PULL, readme_get),
    ROUTE(HTTP_GET_, "/api/v1/repositories/{name}/images/{digest}/attachments", ACCESS_PULL,
          attachments_get),
    ROUTE(HTTP_GET_, "/api/v1/repositories/{name}/images/{digest}/attachments/{attachment}",
          ACCESS_PULL, attachments_get),
    ROUTE(HTTP_GET_,
          "/api/v1/repositories/{name}/images/{digest}/attachments/{attachment}/document",
          ACCESS_PULL, attachment_document_get),
    API_ROUTE(HTTP_GET_, "/api/v1/repositories/{name}/images/{digest}/values", ACCESS_PULL,
              .view = chart_values_get, .state_size = sizeof(struct chart_values)),
    API_ROUTE(HTTP_GET_, "/api/v1/search", ACCESS_LOGIN, .view = search_get,
              .state_size = sizeof(struct findings_search),
              .state_release = findings_release_search, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/usage", ACCESS_AUDIT, .view = usage_get, .is_long = true),
    API_ROUTE(HTTP_GET_, "/helm/index.yaml", ACCESS_LOGIN, .view = charts_get,
              .state_size = sizeof(json_t *), .state_release = charts_release, .is_long = true),
    API_ROUTE(HTTP_GET_, "/helm/{name}/index.yaml", ACCESS_LOGIN, .view = charts_get,
              .state_size = sizeof(json_t *), .state_release = charts_release, .is_long = true),
    {},
};
