#ifndef CLI_INPUT_H
#define CLI_INPUT_H

#include "base/bytes.h"

#include <jansson.h>

/* Input of commands: files and standard input. Each function prints a message when it fails. */

/* A password or token from a file, or from standard input for "-": the first line without its end,
 * at most 12,288 bytes. The caller wipes and free()s it; NULL after a message. */
char *cli_read_secret(const char *path);
/* The same for a password that is to be stored here, which has at most PASSWORD_SIZE_MAX bytes. */
char *cli_read_new_password(const char *path);

/* Read a whole text file, or standard input for "-", as of plain_text_decode(). CLI_OK, or
 * CLI_USAGE after a message. Initializes the buffer, which the caller always releases. */
int cli_read_file(const char *path, size_t limit, struct buffer *out);

/* A YAML or JSON document from a file, "-" for standard input; NULL after a message. */
json_t *cli_read_yaml(const char *path);
/* The same for a document that has only texts, so that the tag 1.10 needs no quotes. */
json_t *cli_read_yaml_texts(const char *path);

/* Can the file be read more than once? Standard input ("-") and pipes, such as <(command),
 * cannot. */
bool cli_is_regular(const char *path);

/* Add the content of a file to body under key: a secret as of cli_read_secret(), or a whole PEM
 * file. False after a message. */
bool cli_add_secret(json_t *body, const char *key, const char *path);
bool cli_add_pem(json_t *body, const char *key, const char *path);

#endif
