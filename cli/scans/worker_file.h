#ifndef CLI_SCANS_WORKER_FILE_H
#define CLI_SCANS_WORKER_FILE_H

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/signature.h"

#include <jansson.h>
#include <stdint.h>

/* The file of `caisson scan worker`, in YAML: where the registry is, and the two secrets of a
 * scanner. `caisson scanner create --worker-file` writes it:
 *
 *   worker_file_prepare --> worker_file_make --> (register the key) --> worker_file_write
 *
 * What is scanned, and with which tool and database, is the registry's to say. */

struct cli_client;

struct worker_file {
    const char *scanner; /* Also the name of its account. */
    const char *server, *password;
    /* PEM; NULL: the system's CAs. Not a path, so that one file is all that another machine, or a
     * service without a home, needs. */
    const char *ca;
    uint8_t private_key[SIGNATURE_KEY_SIZE];
    /* What people may add. NULL and 0: the defaults. */
    const char *program;  /* The tool's file. */
    uint64_t timeout_ms;  /* The time limit for one run of the tool. */
    uint64_t max_memory;  /* Bytes, as are the next. */
    uint64_t max_scratch; /* The size limit for the tool's temporary files. */
    /* Private: owns the texts. */
    json_t *document;
    const char *ca_file; /* The client's CA file, until it is written. */
};

/* Changes nothing. ERROR_EXISTS: there is such a file; it may be the only copy of a key. */
enum error worker_file_check_new(const char *path, struct reason *why);
/* The same; then make the file's directory, and see that it can be written, before anything is
 * changed in the registry. */
enum error worker_file_prepare(const char *path, struct reason *why);
/* A file for the client's registry, with a new key pair. Appends the public key as PEM. The client
 * must outlive it. */
void worker_file_make(struct worker_file *out, const char *scanner, const struct cli_client *client,
                      struct buffer *public_pem);
/* Write what was made, for its owner alone. password: of the scanner's account. */
enum error worker_file_write(const struct worker_file *file, const char *password, const char *path,
                             struct reason *why);

/* ERROR_INVALID with the path and the member; the errors of reading a file. */
enum error worker_file_read(const char *path, struct worker_file *out, struct reason *why);
/* After worker_file_make(), and after worker_file_read() in any case. */
void worker_file_release(struct worker_file *file);

#endif
