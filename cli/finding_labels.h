#ifndef CLI_FINDING_LABELS_H
#define CLI_FINDING_LABELS_H

#include <jansson.h>

/* Copies of the rows of findings, as a new list, in which no two of an image look alike: namesakes
 * go by their package URLs, and an advisory about several CVEs also names each row's CVE. */
json_t *cli_findings_labeled(const json_t *findings);

#endif
