/* Fuzz target: the quick parser for findings must agree with jansson. Input: a blob of findings. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/api/lists/scan_parse.h"
#include "promotion/evidence/scan_blobs.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    json_t *expected = NULL, *value = scan_parse(bytes_of(data, size));

    if (scan_findings_parse(bytes_of(data, size), &expected) == OK) {
        CHECK(json_equal(value, expected));
        json_decref(expected);
    } else {
        CHECK(value == NULL);
    }
    json_decref(value);
    return 0;
}
