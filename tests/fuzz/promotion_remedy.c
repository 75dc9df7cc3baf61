/* Fuzz target: the rewording of stored texts, which can quote what users wrote. */

#include "base/assert.h"
#include "base/bytes.h"
#include "promotion/wording/migrations/remedy.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = bytes_to_string(bytes_slice(bytes_of(data, size), 0, REMEDY_SIZE));
    char whole[REMEDY_SIZE], start[40];

    (void)remedy_respell_in_error(text, whole, sizeof whole);
    (void)remedy_reword_detail(text, whole, sizeof whole);
    (void)remedy_reword_detail(text, start, sizeof start);
    CHECK(strncmp(whole, start, sizeof start - 1) == 0);
    free(text);
    return 0;
}
