/* Fuzz target: the position of a page, ?last=, which becomes part of a key of the catalog,
 * and a cursor of the event log. */

#include "base/assert.h"
#include "base/bytes.h"
#include "node/api/list_page.h"
#include "node/events/event.h"
#include "store/catalog/name.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct list_position position;
    uint64_t number;

    if (event_cursor_number(bytes_of(data, size), &number)) {
        CHECK(size > CLUSTER_ID_DIGITS + 1 && number <= INT64_MAX);
    }
    if (list_position_read(bytes_of(data, size), TAG_MAX_SIZE, &position)) {
        CHECK(repository_name_is_valid(position.repository));
        CHECK(position.name.size > 0 && position.name.size <= TAG_MAX_SIZE);
        CHECK(position.name.data + position.name.size == data + size);
    }
    return 0;
}
