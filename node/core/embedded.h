#ifndef NODE_CORE_EMBEDDED_H
#define NODE_CORE_EMBEDDED_H

#include "base/bytes.h"

/* The files that are built into the program. No NUL follows their bytes. */

/* The description of /api/v1: docs/openapi.yaml. */
extern const struct bytes embedded_openapi;
/* page.html with its style and scripts (cmake/page.cmake): plain, and compressed by gzip. */
extern const struct bytes embedded_page;
extern const struct bytes embedded_page_gzip;

#endif
