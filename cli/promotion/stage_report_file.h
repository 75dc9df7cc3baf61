#ifndef CLI_PROMOTION_STAGE_REPORT_FILE_H
#define CLI_PROMOTION_STAGE_REPORT_FILE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdio.h>

/* The files of a stage's report, written and read in pieces, because they may be larger than the
 * memory. */

/* --- writing ---------------------------------------------------------------------------------- */

/* It has the name PATH.partial-XXXXXX until it is whole. All functions ignore one that is zeros. */
struct report_output {
    FILE *file;
    /* Private. */
    const char *path;
    struct buffer partial;
};

/* path must outlast the output; NULL is stdout. Call report_output_release() in any case. */
enum error report_output_open(struct report_output *output, const char *path, struct reason *why);
enum error report_output_write(struct report_output *output, struct bytes text, struct reason *why);
/* Make the content durable. Do this for all files before you publish the first. */
enum error report_output_sync(struct report_output *output, struct reason *why);
/* Give the file its name, which replaces any other. */
enum error report_output_publish(struct report_output *output, struct reason *why);
/* Removes the file unless it was published. */
void report_output_release(struct report_output *output);
/* Would publishing a file under one of these paths replace the other? */
bool report_paths_are_same(const char *a, const char *b);

/* --- reading ---------------------------------------------------------------------------------- */

/* Skip white space, and return the next byte without consuming it, or EOF. */
int report_input_peek(FILE *file);
/* Read one JSON object, however it is formatted. The caller owns *out. */
enum error report_input_read(FILE *file, json_t **out, struct reason *why);

#endif
