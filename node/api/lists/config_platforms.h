#ifndef NODE_API_LISTS_CONFIG_PLATFORMS_H
#define NODE_API_LISTS_CONFIG_PLATFORMS_H

#include "base/bytes.h"

#include <jansson.h>

/* Gives one request the platforms of images without an index. Only their configs name them, and
 * those are blobs that another node may have. As with node/api/lists/scan_reader.h, the view asks,
 * waits if something is lacking, and runs again. The answers are cached for all requests. */

struct api_call;
struct catalog_txn;
struct config_platforms;
struct digest;
struct worker;

struct config_platforms *config_platforms_open(struct worker *worker);
/* Not during a wait. It accepts NULL. */
void config_platforms_close(struct config_platforms *platforms);

/* Appends the platform of the repository's image to the list. Appends nothing for an index, and if
 * the config names no platform, may not be pulled, could not be loaded or is still lacking. */
void config_platforms_add(struct config_platforms *platforms, struct catalog_txn *txn,
                          struct bytes repository, const struct digest *image, json_t *list);
/* Was something asked for that is not loaded yet? */
bool config_platforms_lack(const struct config_platforms *platforms);
/* For the `wait` of a view: loads what is lacking, and then calls api_resume_view(). It begins no
 * further load after a few seconds, and nothing is lacking afterwards. */
void config_platforms_wait(struct config_platforms *platforms, struct api_call *call);

#endif
