#ifndef CLI_DRILL_HTTP_H
#define CLI_DRILL_HTTP_H

#include <jansson.h>
#include <stdint.h>

/* The HTTP client of a drill: blocking, one for each thread. */

struct digest;
struct drill_call;
struct drill_http;
struct drill_setup;
struct reason;

uint64_t drill_now_us(const struct drill_setup *setup);

void drill_http_open(struct drill_http *http, const struct drill_setup *setup);
void drill_http_close(struct drill_http *http);
/* Returns the HTTP status; 0 if there was no response, with the reason in http->error. */
long drill_http_call(struct drill_http *http, const struct drill_call *call);
/* After a call that failed: the server's message with http->error, or only the latter. The text is
 * in *out. */
const char *drill_http_reason(const struct drill_http *http, struct reason *out);
/* GET a JSON document from one node; NULL if there is no valid response. The caller releases it
 * (json_decref). */
json_t *drill_http_json(struct drill_http *http, unsigned node, const char *path,
                        uint64_t timeout_ms);
/* Deletes what is at the path, or a manifest. They begin at *node, and advance it after a failure.
 * False: every node of the active site has failed. */
bool drill_http_delete(struct drill_http *http, const char *path, unsigned *node);
bool drill_http_delete_manifest(struct drill_http *http, const char *repository,
                                const struct digest *digest, unsigned *node);

#endif
