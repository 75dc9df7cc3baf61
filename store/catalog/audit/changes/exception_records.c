#include "store/catalog/audit/changes/exception_records.h"

#include "base/bytes.h"
#include "base/json.h"
#include "store/catalog/audit/changes/records.h"
#include "store/catalog/scans/exceptions.h"

json_t *exception_settings_json(const struct exception_record *exception)
{
    return json_pack("{s:o, s:o, s:o*, s:o, s:o}", "vulnerability",
                     record_text(exception->vulnerability), "repositories",
                     record_text(exception->repositories), "package",
                     exception->package.size > 0 ? record_text(exception->package) : NULL, "until",
                     json_of_time(exception->until_ms), "reason", record_text(exception->reason));
}

json_t *exception_audit_json(const struct exception_record *exception)
{
    json_t *object = exception_settings_json(exception);

    json_object_set_new(object, "author", record_text(exception->author));
    return object;
}

void show_exception(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct exception_record exception;

    (void)other;
    exception_unpack(key, value, &exception);
    buffer_append(&out->object, key);
    out->fields = exception_audit_json(&exception);
}
