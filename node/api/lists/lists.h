#ifndef NODE_API_LISTS_LISTS_H
#define NODE_API_LISTS_LISTS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

struct api_call;

/* Lists and views for people: sorted, searched and paged by the server, so that a browser needs one
 * call for each view. Each shows only what the caller may see, and its cost depends on the output,
 * not on the catalog. Bodies: docs/openapi.yaml. The table ends with a row of zeros. */
extern const struct route routes_lists[];

/* --- steps (node/api/operation.h) ------------------------------------------------------------- */

/* The images of a pipeline, with the newest tag and incoming promotions for each stage. */
enum error board_get(struct api_call *call);
/* The charts that the caller may pull, in all repositories, or in one and those below it, in the
 * format for `helm repo add`. May wait for the remotes of a virtual repository. Its state is a
 * json_t *, for charts_release(). */
enum error charts_get(struct api_call *call);
void charts_release(void *state);
/* The images whose digest begins with some digits. */
enum error digests_get(struct api_call *call);
/* The images of a repository, also those without a tag. */
enum error images_get(struct api_call *call);
/* Repositories, all or by folder, in several orders. */
enum error repositories_get(struct api_call *call);
/* Find images by tag, digest, commit, repository or vulnerability. Its state is a struct
 * findings_search. */
enum error search_get(struct api_call *call);
/* The space that repositories use, alone and together. */
enum error usage_get(struct api_call *call);

/* --- handlers --------------------------------------------------------------------------------- */

/* The attachments of an image, or a page of the content of one. */
void attachments_get(struct exchange *exchange);
/* The document in an attachment, without its envelope and statement, as a download. */
void attachment_document_get(struct exchange *exchange);
/* Changes as server-sent events. */
void events_get(struct exchange *exchange);
/* The text that describes a repository. It may come from another node. */
void readme_get(struct exchange *exchange);
/* An image for people, and its differences from another one. Configs may come from other nodes. */
void image_get(struct exchange *exchange);

#endif
