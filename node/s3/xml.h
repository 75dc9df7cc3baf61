#ifndef NODE_S3_XML_H
#define NODE_S3_XML_H

#include "base/bytes.h"
#include "base/error.h"

/* The XML of buckets: expat, within limits, and without document types or entities. Pure. */

constexpr size_t XML_SIZE_MAX = 4 * 1024 * 1024;
constexpr int XML_PATH_MAX = 255;
constexpr size_t XML_TEXT_MAX = 16 * 1024;

/* Called at the end of each element, with its path ("Error/Code") and the text since the last tag.
 * False refuses the document. */
typedef bool (*xml_visit)(void *data, const char *path, const char *text);

/* ERROR_INVALID: not XML, over a limit, or refused. Elements may have been visited even then. */
enum error xml_read(struct bytes document, xml_visit visit, void *data);
/* Append text as the content of an element. */
void xml_escape(struct buffer *out, const char *text);

#endif
