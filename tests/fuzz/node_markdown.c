/* Fuzz target: the Markdown of a README. */

#include "base/bytes.h"
#include "tests/lib/markdown_check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    (void)markdown_check(bytes_of(data, size));
    return 0;
}
