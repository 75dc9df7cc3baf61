#ifndef CLI_TRANSFER_REGISTRY_SOURCE_H
#define CLI_TRANSFER_REGISTRY_SOURCE_H

#include "base/error.h"
#include "cli/transfer/source.h"

/* A registry as a source. All that is known about registries is in node/remotes/upstream. */

struct endpoint;
struct reader;
struct reader_blob_ask;

/* Another registry, over HTTP: location is "https://host" or "http://host". A path limits the
 * import to one repository or to those below it: "https://host/team". Parameters as of
 * source_open. */
enum error registry_source_open(const struct source_options *given, struct source **out,
                                struct reason *why);
/* Our own cluster. The endpoint has to outlive the source. */
struct source *registry_source_on(struct endpoint *endpoint);

/* Only the reader for these options, which the caller closes. */
enum error registry_source_reader(const struct source_options *given, struct reader **out,
                                  struct reason *why);
/* reader_blob_open() as a stream. */
enum error registry_source_stream(struct reader *reader, const struct reader_blob_ask *ask,
                                  struct source_stream **out, struct reason *why);

#endif
