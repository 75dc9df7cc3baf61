#include "node/s3/xml.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/secret_file.h"

#include <expat.h>
#include <stdio.h>
#include <string.h>

constexpr int ATTRIBUTES_MAX = 2048; /* expat keeps all attributes of a tag in memory. */

struct reader {
    XML_Parser parser;
    xml_visit visit;
    void *data;
    char path[XML_PATH_MAX + 1];
    struct buffer text;
    bool is_refused; /* expat may call some more handlers after a stop. */
};

static void refuse(struct reader *reader)
{
    reader->is_refused = true;
    XML_StopParser(reader->parser, XML_FALSE);
}

static void start_cb(void *data, const char *name, const char **attributes)
{
    struct reader *reader = data;
    size_t size = strlen(reader->path), room = sizeof reader->path - size;

    (void)attributes;
    buffer_clear(&reader->text);
    if ((size_t)snprintf(reader->path + size, room, "%s%s", size > 0 ? "/" : "", name) >= room) {
        refuse(reader);
    }
}

static void text_cb(void *data, const char *text, int size)
{
    struct reader *reader = data;

    buffer_append(&reader->text, bytes_of(text, (size_t)size));
}

static void end_cb(void *data, const char *name)
{
    struct reader *reader = data;
    char *slash = strrchr(reader->path, '/');

    (void)name;
    if (reader->is_refused || buffer_status(&reader->text) != OK ||
        !reader->visit(reader->data, reader->path, buffer_string(&reader->text))) {
        refuse(reader);
    }
    buffer_clear(&reader->text);
    *(slash != NULL ? slash : reader->path) = '\0';
}

static void doctype_cb(void *data, const char *name, const char *system, const char *public,
                       int has_subset)
{
    (void)name, (void)system, (void)public, (void)has_subset;
    refuse(data);
}

/* No tag can contain "<", so a long one has many "=" before the next. */
static bool has_long_tag(struct bytes document)
{
    size_t n = 0;

    for (size_t i = 0; i < document.size && n <= ATTRIBUTES_MAX; i++) {
        n = document.data[i] == '<' ? 0 : n + (document.data[i] == '=');
    }
    return n > ATTRIBUTES_MAX;
}

enum error xml_read(struct bytes document, xml_visit visit, void *data)
{
    struct reader reader = {.visit = visit, .data = data};
    enum XML_Status status;

    /* S3 sends spaces while it completes an upload. */
    while (document.size > 0 && document.data[0] <= ' ') {
        document = bytes_slice(document, 1, document.size);
    }
    if (document.size == 0 || document.size > XML_SIZE_MAX || has_long_tag(document) ||
        bytes_find(document, '\0') >= 0) {
        return ERROR_INVALID;
    }
    reader.parser = XML_ParserCreate("UTF-8");
    CHECK(reader.parser != NULL);
    buffer_init(&reader.text, XML_TEXT_MAX);
    XML_SetUserData(reader.parser, &reader);
    XML_SetElementHandler(reader.parser, start_cb, end_cb);
    XML_SetCharacterDataHandler(reader.parser, text_cb);
    XML_SetStartDoctypeDeclHandler(reader.parser, doctype_cb);
    status = XML_Parse(reader.parser, (const char *)document.data, (int)document.size, XML_TRUE);
    XML_ParserFree(reader.parser);
    secret_release(&reader.text);
    return status == XML_STATUS_OK && !reader.is_refused ? OK : ERROR_INVALID;
}

void xml_escape(struct buffer *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (strchr("<>&", *text) != NULL) {
            buffer_print(out, "&#%d;", *text);
        } else {
            buffer_append_byte(out, (uint8_t)*text);
        }
    }
}
