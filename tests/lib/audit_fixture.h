#ifndef TESTS_LIB_AUDIT_FIXTURE_H
#define TESTS_LIB_AUDIT_FIXTURE_H

#include "tests/lib/catalog_fixture.h"

#include <jansson.h>

/* Reads the audit trail of a catalog. A kind is a text such as "promotion.committed". */

size_t audited_count(struct catalog_fixture *fixture, const char *kind);

/* The details of the newest record of this kind, which must exist. The caller owns them. */
json_t *audited_details(struct catalog_fixture *fixture, const char *kind);

#endif
