/* Fuzz target: the package list of a scanner. Input: JSON, or that in gzip. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/controls.h"
#include "base/error.h"
#include "cli/scans/package_list.h"

#include <stdlib.h>

constexpr size_t LIMIT = 4 << 20;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes input = bytes_of(data, size);
    struct package_summary summary;
    struct buffer text, probe;
    json_t *list;

    buffer_init(&text, LIMIT);
    buffer_init(&probe, PACKAGE_LIST_MAX);
    if (package_list_unpack(input, &text, NULL) == OK) {
        input = buffer_view(&text);
    }
    if (package_list_read(input, &list, NULL) == OK) {
        package_list_summarize(list, &summary);
        CHECK(control_find(bytes_of_string(summary.system)).size == 0);
        package_list_probe(list, &probe);
        CHECK(strlen(buffer_string(&probe)) == probe.size); /* It is used as a key. */
        free(package_list_installed(list));
        json_decref(list);
    }
    buffer_release(&probe);
    buffer_release(&text);
    return 0;
}
