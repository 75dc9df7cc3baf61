#ifndef STORE_CATALOG_CONTENT_ARTIFACT_KIND_H
#define STORE_CATALOG_CONTENT_ARTIFACT_KIND_H

#include "base/bytes.h"

/* What a manifest is: an image, a Helm chart, a model, or another artifact. Retention rules go by
 * it in apply, so a change needs a feature level. */

struct catalog_txn;
struct digest;
struct manifest_record;

#define ARTIFACT_IMAGE "image"
#define ARTIFACT_MODEL "model" /* For machine learning. */
#define ARTIFACT_CHART "application/vnd.cncf.helm.config.v1+json"
/* The artifact types of ordinary images: the media types of their configs. */
#define ARTIFACT_OCI_IMAGE    "application/vnd.oci.image.config.v1+json"
#define ARTIFACT_DOCKER_IMAGE "application/vnd.docker.container.image.v1+json"

/* ARTIFACT_IMAGE for images that container engines run, and for indexes without an artifact type;
 * otherwise the artifact type, or the media type of the config. Borrowed from the transaction;
 * empty: there is no type, or no such manifest. */
struct bytes artifact_kind(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest);
/* The same for people: "image", "chart", "model" or "artifact". */
const char *artifact_kind_name(struct catalog_txn *txn, struct bytes repository,
                               const struct digest *digest);
/* name: "image", "chart", "model", or a type, which an image has too. */
bool artifact_is_of_kind(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, struct bytes name);

/* True if the manifest has a config that some container engine accepts. Unlike
 * manifest_is_runnable(), it believes no type of a layer, since Podman unpacks layers of any type.
 * So it is also true of cosign's signatures and BuildKit's attestations. For gates, which must not
 * mistake an image for something else. */
bool artifact_may_run(const struct manifest_record *manifest);

/* Tools go by the media types of descriptors, and not by the artifactType that the pusher states.
 * So a config that is not an image's has the note (see struct reference) of its media type, and the
 * first layer of one of Helm's types has the note of ARTIFACT_CHART. */
uint64_t artifact_type_note(struct bytes type);
/* True for the media types of a chart's config and content, which Helm finds in any descriptor. */
bool artifact_is_chart_part(const char *media_type);
/* True for the media types of WebAssembly modules and of Flux's artifacts. A layer of such a type
 * has the note of ARTIFACT_DEPLOYABLE, which is no media type. */
bool artifact_is_deployable_part(struct bytes media_type);
#define ARTIFACT_DEPLOYABLE "deployable part"
/* True for the weights of a model in a plain artifact, by the name of their file. Such a layer has
 * the note of ARTIFACT_MODEL. */
bool artifact_is_model_file(const char *path);
/* True if the manifest states this type, or has such a note. name: "chart", "model", or a type. */
bool artifact_is_taken_as(const struct manifest_record *manifest, struct bytes name);
/* True if an earlier version stored the manifest without the note of its config. */
bool artifact_has_unknown_config(const struct manifest_record *manifest);

#endif
