/* Fuzz target: what a scan worker hands in. Input: JSON, read as an envelope, as a statement, as
 * a report to trim, as an attachment for people, and as a stored blob. */

#include "base/assert.h"
#include "base/json.h"
#include "promotion/evidence/reading.h"
#include "promotion/evidence/scan_result.h"
#include "promotion/evidence/scan_trim.h"
#include "promotion/reports/scan_report.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_as_attachment(struct bytes input, const struct digest *image)
{
    struct buffer content, document;
    struct reason why;
    json_t *reading;

    buffer_init(&content, input.size + 1);
    buffer_append(&content, input);
    CHECK((reading_make(buffer_view(&content), image, NULL, &reading, &why) == OK) ==
          (reading != NULL));
    json_decref(reading);
    buffer_clear(&content);
    buffer_append(&content, input);
    buffer_init(&document, input.size + 1);
    CHECK(reading_unwrap(buffer_view(&content), image, &document, &why) == OK ||
          document.size == 0);
    CHECK(buffer_status(&document) == OK);
    buffer_release(&document);
    buffer_release(&content);
}

static void read_as_blob(struct bytes input)
{
    struct scan_report *report = scan_report_open(input);

    if (report != NULL) {
        json_decref(reading_of_packages(report, NULL));
        scan_report_close(scan_report_copy(report));
    }
    scan_report_close(report);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct digest image = {.algorithm = DIGEST_SHA256, .size = 32};
    uint8_t private_key[SIGNATURE_KEY_SIZE], key[SIGNATURE_KEY_SIZE];
    struct scan_unchanged_list same;
    struct scan_reduced result;
    json_t *statement = NULL;
    struct reason why;

    read_as_attachment(bytes_of(data, size), &image);
    read_as_blob(bytes_of(data, size));
    signature_make_key(private_key, key);
    CHECK(scan_envelope_open(bytes_of(data, size), bytes_of(key, sizeof key), &statement, &why) !=
          OK);
    if (json_parse(bytes_of(data, size), SCAN_STATEMENT_MAX, &statement, NULL) != OK) {
        return 0;
    }
    CHECK((scan_result_read(statement, &image, &result, &why) == OK) == (result.summary != NULL));
    CHECK((scan_same_read(statement, &same, &why) == OK) == (same.images != NULL));
    json_decref(scan_trim_trivy(statement));
    json_decref(scan_trim_grype(statement));
    scan_reduced_release(&result);
    free(same.images);
    json_decref(statement);
    return 0;
}
