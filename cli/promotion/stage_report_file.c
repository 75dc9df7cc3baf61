#include "cli/promotion/stage_report_file.h"

#include "base/json.h"
#include "node/http/handler/envelope.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr size_t ENVELOPE_MAX = 2 * STATEMENT_MAX;

/* --- writing ---------------------------------------------------------------------------------- */

static enum error fail_to_write(const struct report_output *output, struct reason *why)
{
    return fail(why, ERROR_IO, "cannot write to %s: %s",
                output->path != NULL ? output->path : "standard output", strerror(errno));
}

enum error report_output_open(struct report_output *output, const char *path, struct reason *why)
{
    mode_t mask = umask(0);
    struct stat old;
    int descriptor;

    umask(mask);
    *output = (struct report_output){.file = path == NULL ? stdout : NULL, .path = path};
    if (path == NULL) {
        return OK;
    }
    buffer_init(&output->partial, PATH_MAX);
    buffer_print(&output->partial, "%s.partial-XXXXXX", path);
    /* The rename would replace a device or a link itself. */
    if (path[0] == '\0' || buffer_status(&output->partial) != OK ||
        (lstat(path, &old) == 0 && !S_ISREG(old.st_mode))) {
        buffer_clear(&output->partial);
        return fail(why, ERROR_INVALID, "\"%s\" is not a regular file: specify a file name", path);
    }
    descriptor = mkstemp((char *)output->partial.data);
    if (descriptor < 0) {
        buffer_clear(&output->partial);
        return fail_to_write(output, why);
    }
    (void)fchmod(descriptor, 0666 & ~mask); /* Some file systems have no modes. */
    output->file = fdopen(descriptor, "w");
    if (output->file == NULL) {
        enum error error = fail_to_write(output, why);

        close(descriptor);
        return error;
    }
    return OK;
}

enum error report_output_write(struct report_output *output, struct bytes text, struct reason *why)
{
    return output->file == NULL || text.size == 0 ||
                   fwrite(text.data, text.size, 1, output->file) == 1
               ? OK
               : fail_to_write(output, why);
}

enum error report_output_sync(struct report_output *output, struct reason *why)
{
    return output->file == NULL || (fflush(output->file) == 0 &&
                                    (output->path == NULL || fsync(fileno(output->file)) == 0))
               ? OK
               : fail_to_write(output, why);
}

enum error report_output_publish(struct report_output *output, struct reason *why)
{
    if (output->partial.size == 0) {
        return OK;
    }
    if (rename(buffer_string(&output->partial), output->path) != 0) {
        return fail_to_write(output, why);
    }
    buffer_clear(&output->partial);
    return OK;
}

void report_output_release(struct report_output *output)
{
    if (output->file != NULL && output->path != NULL) {
        (void)fclose(output->file);
    }
    if (output->partial.size > 0) {
        (void)unlink(buffer_string(&output->partial));
    }
    buffer_release(&output->partial);
}

bool report_paths_are_same(const char *a, const char *b)
{
    struct stat one, other;

    return strcmp(a, b) == 0 || (stat(a, &one) == 0 && stat(b, &other) == 0 &&
                                 one.st_dev == other.st_dev && one.st_ino == other.st_ino);
}

/* --- reading ---------------------------------------------------------------------------------- */

int report_input_peek(FILE *file)
{
    int c;

    do {
        c = getc(file);
    } while (c == ' ' || c == '\t' || c == '\r' || c == '\n');
    return c == EOF ? EOF : ungetc(c, file);
}

/* Copy an object up to its closing brace. False: the file or the buffer ends before that. */
static bool copy_object(FILE *file, struct buffer *out)
{
    bool is_in_string = false, is_escaped = false;
    size_t depth = 0;
    int c;

    while (out->size < ENVELOPE_MAX && (c = getc_unlocked(file)) != EOF) {
        buffer_append_byte(out, (uint8_t)c);
        if (is_escaped) {
            is_escaped = false;
        } else if (is_in_string) {
            is_escaped = c == '\\';
            is_in_string = c != '"';
        } else if (c == '"') {
            is_in_string = true;
        } else if (c == '{') {
            depth++;
        } else if (c == '}' && --depth == 0) {
            return true;
        }
    }
    return false;
}

enum error report_input_read(FILE *file, json_t **out, struct reason *why)
{
    int first = report_input_peek(file);
    struct buffer text;
    enum error error;

    buffer_init(&text, ENVELOPE_MAX);
    if (first == '{' && copy_object(file, &text)) {
        error = json_parse(buffer_view(&text), ENVELOPE_MAX, out, why);
    } else if (ferror(file)) {
        error = fail(why, ERROR_IO, "it cannot be read: %s", strerror(errno));
    } else if (feof(file)) {
        error = fail(why, ERROR_CORRUPT, "it ends too early");
    } else {
        error = fail(why, ERROR_CORRUPT, "it is not the JSON of a report or a receipt");
    }
    buffer_release(&text);
    return error;
}
