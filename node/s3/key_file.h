#ifndef NODE_S3_KEY_FILE_H
#define NODE_S3_KEY_FILE_H

#include "base/bytes.h"
#include "base/error.h"

#include <uv.h>

/* A copy in memory of the file with the bucket's credentials. After the first key_file_read(), the
 * pool reads the file again every second. A disk that hangs therefore stops neither the loop nor
 * the requests to the bucket, which go on with the last copy. */

struct key_file;

struct key_file_copy {
    bool is_program;  /* See secret_program_is(). The other fields are then empty. */
    enum error error; /* That of secret_file_read(), with its reason. */
    struct reason why;
    struct buffer text;
};

/* Copies the path. read_cb runs on the loop after each read, whether it succeeded or not. */
struct key_file *key_file_open(uv_loop_t *loop, const char *path, void (*read_cb)(void *data),
                               void *data);
/* read_cb does not run again. The memory is released when the loop runs. Accepts NULL. */
void key_file_close(struct key_file *file);
/* Starts a read, unless one is under way. */
void key_file_read(struct key_file *file);
/* Returns the result of the last read, which is valid until the loop's next turn, or NULL if no
 * read has ended yet. */
const struct key_file_copy *key_file_last(const struct key_file *file);

#endif
