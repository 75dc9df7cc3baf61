#ifndef TESTS_LIB_REGISTRY_SCAN_FIXTURE_H
#define TESTS_LIB_REGISTRY_SCAN_FIXTURE_H

#include "base/digest.h"
#include "tests/lib/finding_fixture.h"

/* The registry's scanners beside the pipeline of finding_fixture.h, with made-up results. */

#define SCANNER_KEYS                                                                               \
    "\"keys\":{\"ci\":{\"pem\":\"x\"," ALL_GRANTS "},\"registry\":{\"scanner\":\"trivy\"}}"

/* Details with these high vulnerabilities, as a list in JSON. */
#define HIGH(entries)                                                                              \
    "{\"scanner\":\"trivy\",\"incomplete\":[],\"vulnerabilities\":{\"high\":{\"fixable\":"         \
    "[" entries "]}}}"

/* Add or change the scanner "trivy". */
void scanner_cover(struct catalog_fixture *fixture, const char *pattern);
/* Its result, from a database of this moment. details: see report_fixture.h. */
void scanner_find(struct catalog_fixture *fixture, const struct digest *image, const char *details);
/* The same, but always as a blob on members 1 and 2, which reports_read() does not reach. Returns
 * its digest. */
struct digest scanner_hand_in_blob(struct catalog_fixture *fixture, const struct digest *image,
                                   const char *details);
void scanner_give_up(struct catalog_fixture *fixture, const struct digest *image,
                     const char *cause);

/* As scanner_cover() and scanner_find(), for a scanner of any name. Results need the key "key". */
void scanner_put(struct catalog_fixture *fixture, const char *name, const char *key,
                 const char *pattern);
void scanner_find_as(struct catalog_fixture *fixture, const char *name, const struct digest *image,
                     const char *details);

/* Push an image that runs; tag NULL: none. */
struct digest runnable_image(struct catalog_fixture *fixture, const char *repository,
                             const char *name, const char *tag);
/* Push an index "1.0" of an image for amd64, one for arm64, and an attestation. */
struct digest runnable_index(struct catalog_fixture *fixture, const char *repository,
                             struct digest *amd, struct digest *arm);

#endif
