#include "node/cluster/join_request.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/tls/tls_authority.h"
#include "node/cluster/damaged_member.h"
#include "node/cluster/files.h"
#include "store/catalog/member_labels.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

constexpr unsigned FILE_MAX = 64 * 1024;

static void add_text(struct hasher *hasher, const char *text)
{
    hasher_update(hasher, bytes_of(text, strlen(text) + 1));
}

/* Add the member in the directory to the hash: damaged or not, its file is unique. Without a member
 * nothing is added. */
static enum error add_resident(struct hasher *hasher, const char *directory, struct reason *why)
{
    static const char *const names[] = {IDENTITY_FILE, GIVEN_UP_FILE};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct buffer text;
        enum error error = durable_read(directory, names[i], FILE_MAX, &text, why);

        hasher_update(hasher, buffer_view(&text));
        buffer_release(&text);
        if (error != ERROR_NOT_FOUND) {
            return error;
        }
    }
    return OK;
}

static void add_labels(struct hasher *hasher, const struct label_change *labels)
{
    struct buffer packed;

    if (!label_change_is_empty(labels)) {
        buffer_init(&packed, FILE_MAX);
        label_change_pack(&packed, labels);
        hasher_update(hasher, buffer_view(&packed));
        buffer_release(&packed);
    }
}

/* A hash of everything that the request is valid for. */
static enum error purpose_of(const struct cluster_files *files, const char *token,
                             char text[DIGEST_TEXT_MAX], struct reason *why)
{
    const struct node_identity *identity = &files->identity;
    struct hasher hasher;
    struct digest digest;
    enum error error;

    hasher_init(&hasher, DIGEST_SHA256);
    add_text(&hasher, token);
    add_text(&hasher, identity->name);
    add_text(&hasher, identity->raft_address);
    add_text(&hasher, identity->data_address);
    add_text(&hasher, identity->client_address);
    add_labels(&hasher, &files->labels);
    error = add_resident(&hasher, files->directory, why);
    hasher_peek(&hasher, &digest);
    digest_format(&digest, text);
    return error;
}

/* False: there is no request, or it was made for another join. */
static bool read_old(struct cluster_files *files, const char *purpose, struct buffer *csr)
{
    json_t *object = NULL;
    struct buffer text;
    bool is_good = durable_read(files->directory, JOINING_FILE, FILE_MAX, &text, NULL) == OK &&
                   json_parse(buffer_view(&text), FILE_MAX, &object, NULL) == OK;
    const char *was_for = json_member_string(object, "for");
    const char *key = json_member_string(object, "key");
    const char *request = json_member_string(object, "request");

    is_good = is_good && was_for != NULL && strcmp(was_for, purpose) == 0 && key != NULL &&
              request != NULL;
    if (is_good) {
        buffer_append_string(&files->key, key);
        buffer_append_string(csr, request);
    }
    json_decref(object);
    buffer_release(&text);
    return is_good;
}

static enum error write_new(struct cluster_files *files, const char *purpose, struct buffer *csr,
                            struct reason *why)
{
    enum error error = tls_make_request(&files->key, csr, why);
    struct buffer text;
    json_t *object;

    if (error != OK) {
        return error;
    }
    object = json_pack("{s:s, s:s%, s:s%}", "for", purpose, "key", (const char *)files->key.data,
                       files->key.size, "request", (const char *)csr->data, csr->size);
    CHECK(object != NULL);
    buffer_init(&text, FILE_MAX);
    json_write(&text, object);
    json_decref(object);
    FAILPOINT("join.before_keep");
    error = durable_write(files->directory, JOINING_FILE, 0600, buffer_view(&text), why);
    FAILPOINT("join.after_keep");
    memory_wipe(text.data, text.size);
    buffer_release(&text);
    return error;
}

enum error join_request_take(struct cluster_files *files, const char *token, struct buffer *csr,
                             bool *is_old, struct reason *why)
{
    char purpose[DIGEST_TEXT_MAX];
    enum error error;

    PRE(files->lock >= 0);
    buffer_clear(&files->key);
    buffer_clear(csr);
    error = purpose_of(files, token, purpose, why);
    *is_old = error == OK && read_old(files, purpose, csr);
    return error != OK || *is_old ? error : write_new(files, purpose, csr, why);
}

enum error join_request_forget(const struct cluster_files *files, struct reason *why)
{
    char path[512];

    CHECK(snprintf(path, sizeof path, "%s/" JOINING_FILE, files->directory) < (int)sizeof path);
    if (unlink(path) != 0) {
        return errno == ENOENT ? OK : fail_errno(why, errno, "remove %s", path);
    }
    return durable_sync_directory(files->directory, why);
}
