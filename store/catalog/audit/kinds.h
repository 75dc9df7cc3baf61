#ifndef STORE_CATALOG_AUDIT_KINDS_H
#define STORE_CATALOG_AUDIT_KINDS_H

/* Every kind of record in the audit trail, in order; ends with NULL. Queries for other kinds are
 * refused as misspelt (tests/cluster/monitoring/test_audit.py compares it with the sources). */
extern const char *const audit_kinds[];

#endif
