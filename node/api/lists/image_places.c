#include "node/api/lists/image_places.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/decision.h"
#include "node/http/anonymous.h"
#include "node/http/exchange.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/releases.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/wanted_copies.h"

#include <stdlib.h>

constexpr unsigned USERS_MAX = 200; /* Repositories that are examined for one image. */
constexpr unsigned STAGED_MAX = 64; /* Repositories whose releases are read for one list. */

/* A repository of a stage. */
struct staged {
    struct pipeline *pipeline;
    struct releases releases;
};

struct image_places {
    struct catalog_txn *txn;
    struct access_view access;
    bool is_visitor;
    struct staged *staged[STAGED_MAX];
    size_t n_staged;
};

struct image_places *image_places_open(struct exchange *exchange, struct catalog_txn *txn)
{
    struct image_places *places = memory_zero(sizeof *places);

    places->txn = txn;
    places->is_visitor = anonymous_is_visitor(exchange);
    exchange_view_access(exchange, txn, &places->access);
    return places;
}

void image_places_close(struct image_places *places)
{
    for (size_t i = 0; places != NULL && i < places->n_staged; i++) {
        releases_close(&places->staged[i]->releases);
        pipeline_release(places->staged[i]->pipeline);
        free(places->staged[i]);
    }
    free(places);
}

/* NULL: the repository is in no stage, or the list has met too many. */
static struct staged *staged_of(struct image_places *places, struct bytes repository)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct staged *staged;

    for (size_t i = 0; i < places->n_staged; i++) {
        if (bytes_equal(places->staged[i]->releases.repository, repository)) {
            return places->staged[i];
        }
    }
    stage = repository_stage(places->txn, repository, &pipeline);
    if (stage == NULL || places->n_staged == STAGED_MAX) {
        pipeline_release(pipeline);
        return NULL;
    }
    staged = places->staged[places->n_staged++] = memory_alloc(sizeof *staged);
    staged->pipeline = pipeline;
    releases_open(places->txn, stage, repository, &ENVIRONMENT_NOW, &staged->releases);
    return staged;
}

static json_t *place_of(struct image_places *places, struct bytes repository,
                        const struct digest *digest)
{
    struct staged *staged = places->is_visitor ? NULL : staged_of(places, repository);
    json_t *place = json_pack("{s:o}", "repository", json_of_text(repository));

    if (staged != NULL) {
        const struct stage *stage = staged->releases.stage;
        enum release_state state = releases_state_of(&staged->releases, digest);

        json_object_update_new(place, json_pack("{s:s, s:s, s:i, s:s}", "pipeline",
                                                staged->pipeline->name, "stage", stage->name,
                                                "position", (int)(stage - staged->pipeline->stages),
                                                "state", release_state_name(state)));
    }
    return place;
}

json_t *image_places_json(struct image_places *places, const struct digest *digest)
{
    json_t *list = json_array();
    struct bytes repository;
    unsigned n = 0;

    CONTENT_USER_FOR_EACH (repository, places->txn, digest) {
        if (access_view_may(&places->access, ACTION_PULL, repository) &&
            image_has_tag(places->txn, repository, digest)) {
            json_array_append_new(list, place_of(places, repository, digest));
        }
        if (++n == USERS_MAX) {
            break;
        }
    }
    return list;
}
