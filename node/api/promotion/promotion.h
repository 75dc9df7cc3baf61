#ifndef NODE_API_PROMOTION_PROMOTION_H
#define NODE_API_PROMOTION_PROMOTION_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>
#include <stdint.h>

struct api_call;
struct catalog_txn;
struct digest;
struct environment_instant;
struct pipeline;
struct stage;

/* Promotions and pipelines under /api/v1 (bodies: node/api/promotion/body.h,
 * promotion/policy/pipeline.h, promotion/views/view.h). Tables end with a row of zeros.
 *
 *   GET  /api/v1/pipelines                      {"pipelines": [...]}
 *   GET  /api/v1/pipelines/{name}               the document, its revision as ETag; ?number=N: an
 *                                               earlier one
 *   PUT  /api/v1/pipelines/{name}               If-Match; ?dry_run=1 only checks; 200
 *   DELETE /api/v1/pipelines/{name}             204; 202: it waits for approval
 *   GET  /api/v1/pipelines/{name}/revisions     ?n=&before=: newest first
 *   GET  /api/v1/pipelines/{name}/change        a change that waits for approval
 *   POST /api/v1/pipelines/{name}/change        {"decision": "approve" or "reject", "revision"}
 *   POST /api/v1/promotions                     Idempotency-Key; 200 committed, 202 open, 412 a
 *                                               gate says no, 409 TAG_MOVED
 *   GET  /api/v1/promotions                     ?pipeline=&state=&waits_for=&repository=&
 *                                               requester=&order=&n=&last=
 *   GET  /api/v1/promotions/{id}                ?wait=SECONDS until it is closed; ?watch=1: events
 *   GET  /api/v1/promotions/{id}/explain        only the gates, with a summary
 *   POST /api/v1/promotions/{id}/approvals      {"decision": "approve" or "reject", "comment",
 *                                               "plan_hash"}
 *   POST /api/v1/promotions/{id}/overrides      {"gates": [id, ...], "reason", "ttl", "plan_hash"}
 *   POST /api/v1/promotions/{id}/cancel         {"reason"}
 *   GET  /api/v1/promotions/{id}/receipt        its effects, as a signed statement (DSSE)
 *   POST /api/v1/imports                        {"from", "repository"}: adopt the images that a
 *                                               stage had in another registry
 *                                               (promotion/changes/import.h)
 *   GET  /api/v1/environments/{stage}           ?pipeline=: the stage's images, now or at
 *                                               ?revision=N, ?index=N, ?at=2026-11-23T18:00:00Z
 *   GET  /api/v1/environments/{stage}/history   ?pipeline=&n=&before=&at=: revisions, newest first
 *   GET  /api/v1/environments/{stage}/lock      ?pipeline=&format=json, env, kustomize or helm&
 *                                               tag=&registry=, and revision, index or at
 *   GET  /api/v1/digests/{digest}               its places, reports, holds and promotions
 *   GET  /api/v1/diff                           ?pipeline=&from=&to=: tags of two stages side by
 *                                               side
 *   GET  /api/v1/audit/entries                  ?after=&since=&n=&action=&actor=&from=&object=&
 *                                               pipeline=&promotion=: see docs/openapi.yaml
 *   GET  /api/v1/activity                       the same for everybody, limited to the records that
 *                                               the caller may see */
extern const struct route routes_promotion[];
/* Controls of promotions beside their gates: status reports, holds and quarantines.
 *
 *   POST   /api/v1/statuses          {"digest", "context", "state": "pending" | "success" |
 *                                    "failure" | "error", "url", "description", "ttl": "24h"}; the
 *                                    caller is the reporter; ?repository=; 201
 *   GET    /api/v1/statuses          ?digest=&repository=: {"digest", "statuses": [...]}
 *   POST   /api/v1/holds             {"pipeline", "stage", "repositories": GLOB, "reason", "until":
 *                                    "2099-12-24T00:00:00Z" or "for": "4h", "from": a time}; 201
 *                                    with the freeze, or 200 with the one that it repeats
 *   POST   /api/v1/quarantines       {"digest", "mode": "block-pull" | "block-promotion", "reason",
 *                                    "until" or "for"}; 201 {"id"}
 *   GET    /api/v1/holds             {"holds": [...]}, of both kinds
 *   DELETE /api/v1/holds/{id}        ?reason=: lift one of either kind; 204 */
extern const struct route routes_statuses[];
extern const struct route routes_holds[];
/* The late answer of a webhook's service:
 *
 *   POST   /api/v1/promotions/{id}/gates/{gate}  ?token=: {"decision": "approve" or "reject",
 *                                                "reason"}; 204 */
extern const struct route routes_webhook[];
/* Candidates: images that move through a pipeline together.
 *
 *   GET    /api/v1/candidates              ?pipeline=&n=&last=: {"candidates": [...]}
 *   POST   /api/v1/candidates              {"pipeline", "name", "items": [{"repo", "tag" or
 *                                          "digest"}]}; 201
 *   GET    /api/v1/candidates/{candidate}  ?pipeline=: with its images in each stage */
extern const struct route routes_candidates[];
extern const struct setting_handler pipeline_handler;

/* --- steps of routes_promotion (node/api/operation.h) ----------------------------------------- */

enum error pipeline_list(struct api_call *call);
enum error pipeline_get(struct api_call *call);
enum error pipeline_list_revisions(struct api_call *call);
enum error pipeline_check_name(struct api_call *call);
enum error pipeline_put(struct api_call *call); /* Also for `caisson apply`. */
enum error pipeline_put_view(struct api_call *call);
enum error pipeline_delete(struct api_call *call);
enum error policy_change_get(struct api_call *call);
enum error policy_change_check_name(struct api_call *call);
enum error policy_change_post(struct api_call *call);
enum error policy_change_post_view(struct api_call *call);
enum error promotion_list(struct api_call *call);
enum error promotion_explain(struct api_call *call);
void promotion_explain_answer(struct api_call *call);
enum error receipt_make_key(struct api_call *call);
enum error receipt_get(struct api_call *call);
enum error stage_import_post(struct api_call *call);
enum error stage_import_answer(struct api_call *call);
/* Would the cluster take these images? It has a view, although its method is POST. */
enum error import_check_post(struct api_call *call);
enum error environment_get(struct api_call *call);
enum error environment_diff(struct api_call *call);
enum error environment_history(struct api_call *call);
enum error environment_lock(struct api_call *call);
enum error withdrawn_tags_list(struct api_call *call);
enum error digest_get(struct api_call *call);
enum error audit_get(struct api_call *call);
enum error activity_get(struct api_call *call);

/* --- handlers of routes_promotion that wait for more than the log (call.h) -------------------- */

void promotion_post(struct exchange *exchange);
void promotion_get(struct exchange *exchange);
void promotion_post_approval(struct exchange *exchange);
void promotion_post_override(struct exchange *exchange);
void promotion_post_cancel(struct exchange *exchange);
/* For ?watch=1: the promotion's changes as server-sent events. */
void promotion_follow(struct exchange *exchange);

/* --- for the files of this folder ------------------------------------------------------------- */

/* Load the pipeline that the query names, and find the stage of the path in it. The caller
 * starts with NULL, and releases the pipeline in any case. ERROR_INVALID, ERROR_NOT_FOUND. */
enum error query_stage(struct api_call *call, struct pipeline **pipeline,
                       const struct stage **stage);
/* The instant given in the query by revision, index or at; default: now. */
enum error query_instant(struct api_call *call, const struct pipeline *pipeline,
                         const struct stage *stage, struct environment_instant *out);

/* The evidence about one digest, collected from several repositories. The caller owns the lists. */
struct digest_evidence {
    json_t *own;       /* Attached to the digest itself: {"evidence", "pipeline", "state", ..}. */
    json_t *platforms; /* Attached to the images of an index: {"image", "platform", "evidence"}. */
    bool is_cut;       /* Some images of the index were left out. */
    size_t spent;      /* Work done for these images, which is limited; starts at 0. */
};

/* Add the findings about the evidence attached to the digest, and to its images, in the repository.
 * left: manifests and references that may still be read to find an index that contains the
 * digest. */
void digest_evidence(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                     uint64_t now_ms, unsigned *left, struct digest_evidence *out);

#endif
