#include "node/core/embedded.h"

static const uint8_t openapi[] = {
#embed "docs/openapi.yaml"
};
static const uint8_t page[] = {
#embed "page.html"
};
static const uint8_t page_gzip[] = {
#embed "page.html.gz"
};

const struct bytes embedded_openapi = {openapi, sizeof openapi};
const struct bytes embedded_page = {page, sizeof page};
const struct bytes embedded_page_gzip = {page_gzip, sizeof page_gzip};
