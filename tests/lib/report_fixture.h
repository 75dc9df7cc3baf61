#ifndef TESTS_LIB_REPORT_FIXTURE_H
#define TESTS_LIB_REPORT_FIXTURE_H

#include "store/catalog/scans/scan_blob.h"
#include "tests/lib/catalog_fixture.h"

/* Made-up scan reports and OpenVEX documents. Tests write both in the short form that was stored
 * below LEVEL_12 (former_report.h, former_packages.h), so one test can run at any level. From that
 * level on, these functions make of it what a node would store.
 *
 * There, an entry may have a package URL for its package, as in "CVE-1 pkg:npm/a@1", and a key of
 * a statement's "packages" may be one. Without one, a report's package has a package URL only if
 * the details have an "arch". Details may also have a scanner's own output as "result". */

struct promotion_request;
struct scan_report;

/* Is the fixture at LEVEL_12 or above? */
bool has_report_blobs(struct catalog_fixture *fixture);

/* The details to store at the level of the fixture, which the caller frees. Any other details stay
 * as they are. *blob is their report on members 1 and 2, with algorithm 0 if they have none. */
char *report_details(struct catalog_fixture *fixture, const char *details, struct scan_blob *blob);

/* The report of these details, as it is stored at the level of the fixture. The caller closes it.
 */
struct scan_report *report_open(struct catalog_fixture *fixture, const char *details);

/* The blob that report_details() has made, borrowed; empty: there is none. */
struct bytes report_blob(const struct digest *blob);

/* Let no node reach this blob, until report_details() makes it again. */
void report_hide(const struct digest *blob);

/* Record the excerpts that the gates need for this request, as a node would. It takes no time. */
void reports_read(struct catalog_fixture *fixture, const struct promotion_request *request);

#endif
