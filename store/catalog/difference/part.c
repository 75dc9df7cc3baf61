#include "store/catalog/difference/part.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"

#include <stdio.h>

void part_init(struct part *part)
{
    *part = (struct part){.before = NULL};
    buffer_init(&part->name, PART_NAME_MAX);
}

void part_release(struct part *part)
{
    buffer_release(&part->name);
    json_decref(part->before);
    json_decref(part->after);
}

void part_set_kind(struct part *part, const char *kind)
{
    snprintf(part->kind, sizeof part->kind, "%s", kind);
}

void part_set_name(struct part *part, struct bytes name)
{
    buffer_clear(&part->name);
    buffer_append(&part->name, name);
}

void part_drop_member(struct part *part, const char *member)
{
    (void)json_object_del(part->before, member);
    (void)json_object_del(part->after, member);
}

json_t *part_document(struct bytes text)
{
    struct reason why;
    json_t *document;

    return json_parse(text, text.size, &document, &why) == OK ? document : json_object();
}
