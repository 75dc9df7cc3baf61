#ifndef PROMOTION_REPORTS_MIGRATIONS_FORMER_REPORT_H
#define PROMOTION_REPORTS_MIGRATIONS_FORMER_REPORT_H

#include "base/bytes.h"

#include <jansson.h>

/* The form in which reports were stored below LEVEL_12: inside the facts of attached reports, and
 * as the blobs of workers' results, which receipts keep.
 *
 *   {"vulnerabilities": {"critical": {"fixable": ["CVE-2026-1111 openssl"], "unfixable": []},
 *                        "low": {"fixable": 4012, "unfixable": []}, ..},
 *    "aliases": {"GHSA-jfh8-c2jp-5v3q": ["CVE-2021-44228"]}, "versions": {"openssl": ["3.0.1"]},
 *    "fixes": {"critical": ["3.0.12"]}, "modules": {"openssl": [..]}, "arch": "amd64"}
 *
 * An entry has "@" and the version if "versions" has several for its package. A number stands for a
 * list that was too long to keep. "fixes" follows the fixable entries. */

struct scan_report;

/* For scan_report_open(). NULL: the text is not of this form. */
struct scan_report *former_report_open(struct bytes text);

/* While a cluster is being upgraded, members of the last release must understand what is stored.
 * This changes the summary of a blob into details of that form. If those would have more than max
 * bytes as text, they keep only the counts, and "truncated". That release judges them strictly, and
 * its searches say that they have not read everything. */
void former_report_write(struct bytes blob, size_t max, json_t *summary);

#endif
