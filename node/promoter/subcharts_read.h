#ifndef NODE_PROMOTER_SUBCHARTS_READ_H
#define NODE_PROMOTER_SUBCHARTS_READ_H

#include "base/bytes.h"

/* Finds the subcharts in a Helm chart, at any depth, and the images that they declare. */

struct evidence_source;

/* Appends the description of promotion/record/subcharts.h to out, which must have room for
 * SUBCHARTS_TEXT_MAX bytes. Only the manifest and fetch() of the source are used. A chart that
 * cannot be read is described as such. This takes too long for the event loop. */
void subcharts_read(const struct evidence_source *source, struct buffer *out);

#endif
