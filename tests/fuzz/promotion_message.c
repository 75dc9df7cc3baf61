/* Fuzz target: written messages, which can be cut anywhere and quote what users wrote. */

#include "base/bytes.h"
#include "promotion/wording/message.h"
#include "promotion/wording/sentence.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = bytes_to_string(bytes_slice(bytes_of(data, size), 0, MESSAGE_SIZE));
    const struct bytes written = bytes_of_string(text);
    json_t *gate = json_pack("{s:o}", "detail", message_to_json(written));
    struct message_clause clause;

    (void)message_find(written, SAY_FINDING, &clause);
    json_decref(sentence_json(written));
    sentence_restore_gate(gate);
    json_decref(gate);
    free(text);
    return 0;
}
