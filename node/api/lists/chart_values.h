#ifndef NODE_API_LISTS_CHART_VALUES_H
#define NODE_API_LISTS_CHART_VALUES_H

#include "base/digest.h"
#include "base/error.h"
#include "node/content/background_read.h"

/* GET /api/v1/repositories/{name}/images/{digest}/values: the values.yaml of a Helm chart. */

struct api_call;

/* The state of the operation (node/api/operation.h). It owns nothing. */
struct chart_values {
    struct digest archive;
    struct background_read read;
    bool is_read;
    enum error error;
    struct reason why;
};

/* Its view. */
enum error chart_values_get(struct api_call *call);

#endif
