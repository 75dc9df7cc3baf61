#include "tests/lib/audit_fixture.h"

#include "store/catalog/audit/trail.h"

size_t audited_count(struct catalog_fixture *fixture, const char *kind)
{
    struct audit_record record;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        n += bytes_equal_string(record.kind, kind);
    }
    catalog_read_end(&txn);
    return n;
}

json_t *audited_details(struct catalog_fixture *fixture, const char *kind)
{
    struct audit_record record;
    struct catalog_txn txn;
    json_t *details = NULL;

    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH_BACK (record, &txn, 0) {
        if (bytes_equal_string(record.kind, kind)) {
            details = json_loadb((const char *)record.details.data, record.details.size, 0, NULL);
            break;
        }
    }
    catalog_read_end(&txn);
    assert_non_null(details);
    return details;
}
