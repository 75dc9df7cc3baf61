#ifndef NODE_CORE_YAML_JSON_H
#define NODE_CORE_YAML_JSON_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Converts files that people write, such as settings and release sets, to JSON.
 *
 * Only the reader of a value knows whether 007 or 1.10 is a number or a name. So a file has two
 * readings of the same shape, which differ only in numbers and booleans. */
struct yaml_json {
    json_t *written; /* They are texts, as written. */
    json_t *typed; /* They have the types of the core schema of YAML 1.2, if JSON has the value. */
};

enum yaml_reading {
    YAML_READ_ONE, /* The only document. A second one is refused. */
    YAML_READ_ALL, /* A list of all documents that are not empty. */
    /* The same for a file that may belong to another program, whose tags (!name) are ignored. */
    YAML_READ_FOREIGN,
};

/* A file whose path ends in ".json" is JSON, and any other is YAML. libyaml reads most JSON too,
 * but not the surrogate pairs ("\ud83d\ude80") that Python writes. A real number of JSON stays a
 * number in both readings, because its digits are lost.
 *
 * Duplicate keys are refused. ERROR_INVALID with the line and the problem, ERROR_TOO_LARGE. Release
 * *out in any case. */
enum error yaml_json_read(const char *path, struct bytes text, enum yaml_reading reading,
                          struct yaml_json *out, struct reason *why);
void yaml_json_release(struct yaml_json *file);
/* The typed reading of one YAML document. The caller releases *out. The errors are the same. */
enum error yaml_to_json(struct bytes text, json_t **out, struct reason *why);

#endif
