#include "store/catalog/audit/changes/webhook_records.h"

#include "base/bytes.h"
#include "store/catalog/audit/changes/records.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/name.h"

static void put_text(json_t *object, const char *key, struct bytes text)
{
    if (text.size > 0) {
        json_object_set_new(object, key, record_text(text));
    }
}

static void put_patterns(json_t *object, const char *key, struct bytes patterns)
{
    json_t *list = json_array();
    struct bytes pattern;

    NAME_FOR_EACH (pattern, patterns) {
        json_array_append_new(list, record_text(pattern));
    }
    json_object_set_new(object, key, list);
}

json_t *webhook_settings_json(const struct webhook_record *record)
{
    json_t *object = json_object();
    struct buffer url;

    buffer_init(&url, WEBHOOK_URL_MAX);
    if (webhook_url_origin(record->url, &url) && url.size < record->url.size) {
        buffer_append_string(&url, WEBHOOK_URL_REST);
    }
    put_text(object, "url", buffer_view(&url));
    buffer_release(&url);
    put_text(object, "url_secret", record->url_secret);
    json_object_set_new(object, "format", json_string(webhook_format_names[record->format]));
    put_patterns(object, "events", record->events);
    put_patterns(object, "repositories", record->repositories);
    put_text(object, "min_severity", record->min_severity);
    put_text(object, "registry", record->registry);
    put_text(object, "secret", record->secret);
    put_text(object, "secret_header", record->secret_header);
    json_object_set_new(object, "paused", json_boolean(record->is_paused));
    return object;
}

void show_webhook(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct webhook_record record, before;

    webhook_unpack(key, value, &record);
    buffer_append(&out->object, key);
    out->fields = webhook_settings_json(&record);
    if (other.size == 0) {
        return;
    }
    /* Only in the newer version: the part of the URL that is not shown may be all that differs. */
    webhook_unpack(key, other, &before);
    if (record.revision > before.revision && record.url.size > 0 && before.url.size > 0 &&
        !bytes_equal(record.url, before.url)) {
        json_object_set_new(out->fields, "whole_url", json_string("changed"));
    }
}

/* Only a resend gives a state another generation: progress has no fields, and so no record. */
void show_resend(struct shown *out, struct bytes key, struct bytes value, struct bytes other)
{
    struct webhook_state state, before;

    if (other.size == 0) {
        return;
    }
    webhook_state_unpack(value, &state);
    webhook_state_unpack(other, &before);
    if (state.generation != before.generation) {
        buffer_append(&out->object, key);
        out->fields = json_pack("{s:I}", "position", (json_int_t)state.position);
    }
}
