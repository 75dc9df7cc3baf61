/* Fuzz target: package URLs, which anyone who can attach an SBOM chooses. Input: a text. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/text/package_url.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = bytes_to_string(bytes_of(data, size));
    char written[PACKAGE_URL_TEXT_MAX], value[PACKAGE_URL_MAX];
    struct package_url url, again;

    (void)package_url_read(text, &url);
    (void)package_url_arch(text, value);
    (void)package_url_decode(text, value);
    if (package_url_read_normal(text, &url)) {
        package_url_write(&url, written);
        CHECK(package_url_read_normal(written, &again));
        CHECK(strcmp(url.type, again.type) == 0);
        CHECK(strcmp(url.name, again.name) == 0);
        CHECK(strcmp(url.version, again.version) == 0);
    }
    free(text);
    return 0;
}
