#include "node/cluster/files.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_chain.h"
#include "base/tls/tls_names.h"
#include "node/cluster/damaged_member.h"
#include "node/cluster/data_path.h"
#include "node/cluster/data_state.h"
#include "node/cluster/file_modes.h"
#include "node/cluster/tls_identity.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Everything is written durably, and node.json last: after an earlier crash, init and join treat
 * the directory as empty; after a later one it is complete. */

constexpr unsigned FILE_MAX = 64 * 1024;
constexpr unsigned BOOTSTRAP_MAX = 256 * 1024;

const char *const registry_directories[REGISTRY_DIRECTORIES_N] = {
    "log", "snapshots", "meta", "blobs", "uploads", "quarantine"};

/* --- node.json -------------------------------------------------------------------------------- */

static const char *const plain_http_words[] = {[PLAIN_HTTP_NEVER] = "never",
                                               [PLAIN_HTTP_ALWAYS] = "always",
                                               [PLAIN_HTTP_LOOPBACK] = "loopback"};

const char *plain_http_word(enum plain_http when)
{
    return plain_http_words[when];
}

enum plain_http plain_http_of(const char *word, enum plain_http otherwise)
{
    for (size_t i = 0; word != NULL && i < sizeof plain_http_words / sizeof *plain_http_words;
         i++) {
        if (strcmp(word, plain_http_words[i]) == 0) {
            return (enum plain_http)i;
        }
    }
    return otherwise;
}

static void write_identity(const struct node_identity *identity, struct buffer *out)
{
    char member[17];
    json_t *object;

    snprintf(member, sizeof member, "%016llx", (unsigned long long)identity->member);
    object = json_pack("{s:i, s:s, s:s, s:s, s:s, s:s, s:s, s:s}", "version", 1, "cluster",
                       identity->cluster, "member", member, "name", identity->name, "raft_address",
                       identity->raft_address, "data_address", identity->data_address,
                       "client_address", identity->client_address, "created", identity->created);
    CHECK(object != NULL);
    if (identity->raft_listen[0] != '\0' && identity->data_listen[0] != '\0') {
        CHECK(json_object_set_new(object, "raft_listen", json_string(identity->raft_listen)) == 0);
        CHECK(json_object_set_new(object, "data_listen", json_string(identity->data_listen)) == 0);
    }
    if (identity->listen[0] != '\0') {
        CHECK(json_object_set_new(object, "listen", json_string(identity->listen)) == 0);
    }
    if (identity->listens_at_address) {
        CHECK(json_object_set_new(object, "listens_at_address", json_true()) == 0);
    }
    CHECK(json_object_set_new(object, "plain_http",
                              json_string(plain_http_word(identity->plain_http))) == 0);
    if (identity->tls_names[0] != '\0') {
        CHECK(json_object_set_new(object, "tls_names", json_string(identity->tls_names)) == 0);
    }
    json_write(out, object);
    buffer_append_byte(out, '\n');
    json_decref(object);
}

/* Leaves field empty if it returns false. */
static bool copy_member(const json_t *object, const char *key, char *field, size_t size)
{
    const char *text = json_member_string(object, key);

    return snprintf(field, size, "%s", text != NULL && strlen(text) < size ? text : "") > 0;
}

static bool read_identity_object(const json_t *object, struct node_identity *identity)
{
    char member[17];

    if (json_member_int(object, "version", 0) != 1 ||
        !copy_member(object, "member", member, sizeof member)) {
        return false;
    }
    return hex_parse_u64(bytes_of_string(member), &identity->member) && identity->member != 0 &&
           copy_member(object, "cluster", identity->cluster, sizeof identity->cluster) &&
           strlen(identity->cluster) == 32 &&
           copy_member(object, "name", identity->name, sizeof identity->name) &&
           copy_member(object, "raft_address", identity->raft_address,
                       sizeof identity->raft_address) &&
           copy_member(object, "data_address", identity->data_address,
                       sizeof identity->data_address) &&
           copy_member(object, "client_address", identity->client_address,
                       sizeof identity->client_address) &&
           copy_member(object, "created", identity->created, sizeof identity->created);
}

/* Read members that files of earlier versions lack. Of the listeners, both or neither. */
static void read_optional(const json_t *object, struct node_identity *identity)
{
    /* Only versions before 0.12 omit it, and they served plain HTTP without a certificate. */
    identity->plain_http =
        json_object_get(object, "plain_http") == NULL
            ? PLAIN_HTTP_ALWAYS
            : plain_http_of(json_member_string(object, "plain_http"), PLAIN_HTTP_NEVER);
    (void)copy_member(object, "tls_names", identity->tls_names, sizeof identity->tls_names);
    identity->listens_at_address = json_is_true(json_object_get(object, "listens_at_address"));
    (void)copy_member(object, "listen", identity->listen, sizeof identity->listen);
    if (!copy_member(object, "raft_listen", identity->raft_listen, sizeof identity->raft_listen) ||
        !copy_member(object, "data_listen", identity->data_listen, sizeof identity->data_listen)) {
        identity->raft_listen[0] = identity->data_listen[0] = '\0';
    }
}

static enum error read_identity(const char *directory, const char *name, struct node_identity *out,
                                struct reason *why)
{
    json_t *object = NULL;
    struct buffer text;
    enum error error = durable_read(directory, name, FILE_MAX, &text, why);

    if (error == OK) {
        error = json_parse(buffer_view(&text), FILE_MAX, &object, why);
        if (error != OK || !read_identity_object(object, out)) {
            error = fail(why, ERROR_CORRUPT,
                         "%s/%s is damaged; restore it from a copy if you have one", directory,
                         name);
        } else {
            read_optional(object, out);
        }
    } else if (error == ERROR_NOT_FOUND) {
        error =
            fail(why, ERROR_NOT_FOUND,
                 "%s contains no node; create one with `caisson cluster init` or `cluster join`",
                 directory);
    }
    json_decref(object);
    buffer_release(&text);
    return error;
}

enum error cluster_files_identity(const char *directory, struct node_identity *out,
                                  struct reason *why)
{
    return read_identity(directory, IDENTITY_FILE, out, why);
}

bool cluster_files_given_up(const char *directory, struct node_identity *out)
{
    return read_identity(directory, GIVEN_UP_FILE, out, NULL) == OK;
}

/* --- keys and certificates -------------------------------------------------------------------- */

static enum error check_certificate(const struct cluster_files *files, struct reason *why)
{
    char cluster[33];
    uint64_t member;
    struct bytes certificate = buffer_view(&files->certificate);
    struct reason inner;
    enum error error = tls_certificate_node(certificate, cluster, &member, &inner);

    if (error == OK &&
        (strcmp(cluster, files->identity.cluster) != 0 || member != files->identity.member)) {
        return fail(why, ERROR_FOREIGN,
                    "%s: the certificate belongs to node %016llx in cluster %s, " IDENTITY_FILE
                    " specifies node %016llx in cluster %s: the files of two nodes are mixed",
                    files->directory, (unsigned long long)member, cluster,
                    (unsigned long long)files->identity.member, files->identity.cluster);
    }
    if (error == OK) {
        error = tls_check_identity(certificate, buffer_view(&files->key), buffer_view(&files->ca),
                                   &inner);
    }
    if (error != OK) {
        return fail(why, ERROR_CORRUPT,
                    "%s/tls: %s: node.crt, node.key or ca.crt is damaged; restore the file from a "
                    "copy if you have one",
                    files->directory, inner.text);
    }
    return OK;
}

static enum error read_tls(struct cluster_files *files, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    struct reason inner = {""};
    enum error error = file_modes_check_user(files->directory, &inner);

    data_path_join(files->directory, "tls", path);
    error = error != OK ? error : durable_read(path, "node.key", FILE_MAX, &files->key, &inner);
    error = error != OK ? error
                        : durable_read(path, "node.crt", FILE_MAX, &files->certificate, &inner);
    error = error != OK ? error : durable_read(path, "ca.crt", FILE_MAX, &files->ca, &inner);
    if (error == ERROR_NOT_FOUND) {
        return fail(why, ERROR_FOREIGN, "%s; restore it from a copy if you have one", inner.text);
    }
    if (error != OK) {
        return fail(why, error, "%s", inner.text);
    }
    tls_identity_find_key(files);
    if (durable_read(path, BRIDGES_FILE, FILE_MAX, &files->client_bridges, NULL) != OK ||
        tls_authorities_check(buffer_view(&files->client_bridges), &(size_t){0}, NULL) != OK) {
        buffer_clear(&files->client_bridges); /* Clients with the present CA do not need them. */
    }
    return check_certificate(files, why);
}

enum error cluster_files_check_tls(const char *directory, const struct node_identity *identity,
                                   struct reason *why)
{
    struct cluster_files files;
    enum error error;

    cluster_files_init(&files);
    snprintf(files.directory, sizeof files.directory, "%s", directory);
    files.identity = *identity;
    error = read_tls(&files, why);
    cluster_files_release(&files);
    return error;
}

void cluster_files_init(struct cluster_files *files)
{
    *files = (struct cluster_files){};
    buffer_init(&files->key, FILE_MAX);
    buffer_init(&files->certificate, FILE_MAX);
    buffer_init(&files->ca, FILE_MAX);
    buffer_init(&files->client_bridges, FILE_MAX);
    files->lock = -1;
}

enum error cluster_files_open(const char *directory, struct cluster_files *out, struct reason *why)
{
    enum error error;

    cluster_files_init(out);
    if (snprintf(out->directory, sizeof out->directory, "%s", directory) >=
        (int)sizeof out->directory) {
        return fail(why, ERROR_INVALID, "the path of the data directory is too long");
    }
    /* A directory without a member gets no lock file. */
    error = data_path_exists(directory, IDENTITY_FILE) ? durable_lock(directory, &out->lock, why)
                                                       : OK;
    error = error != OK ? error : cluster_files_identity(directory, &out->identity, why);
    error = error != OK ? error : read_tls(out, why);
    if (error == OK) {
        file_modes_restore(directory);
    }
    return error;
}

enum error cluster_files_write_bridges(const struct cluster_files *files, struct reason *why)
{
    char path[DATA_PATH_SIZE];

    data_path_join(files->directory, "tls", path);
    return files->client_bridges.size == 0
               ? data_path_remove(path, BRIDGES_FILE, why)
               : durable_write(path, BRIDGES_FILE, 0644, buffer_view(&files->client_bridges), why);
}

static enum error write_tls(const struct cluster_files *files, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    enum error error;

    data_path_join(files->directory, "tls", path);
    error = durable_make_directory(path, why);
    if (error == OK) {
        FAILPOINT("identity.before_key");
        error = durable_write(path, "node.key", 0600, buffer_view(&files->key), why);
    }
    if (error == OK) {
        error = durable_write(path, "node.crt", 0644, buffer_view(&files->certificate), why);
    }
    if (error == OK) {
        error = durable_write(path, "ca.crt", 0644, buffer_view(&files->ca), why);
    }
    return error == OK ? cluster_files_write_bridges(files, why) : error;
}

static enum error make_registry_directories(const struct cluster_files *files, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    enum error error = OK;

    for (size_t i = 0; error == OK && i < REGISTRY_DIRECTORIES_N; i++) {
        data_path_join(files->directory, registry_directories[i], path);
        error = durable_make_directory(path, why);
    }
    return error;
}

enum error cluster_files_lock(struct cluster_files *files, struct reason *why)
{
    enum error error = durable_make_directory(files->directory, why);

    PRE(files->lock == -1);
    return error == OK ? durable_lock(files->directory, &files->lock, why) : error;
}

static enum error judge_place(const struct cluster_files *files, bool *is_vacant,
                              struct reason *why)
{
    struct data_state data_state;

    data_state_read(files->directory, &data_state);
    *is_vacant = data_state_is_vacant(&data_state);
    return files->gives_up &&
                   (data_state_has_member(&data_state) || data_state.kind == DATA_RESTORING)
               ? OK
               : data_state_check_vacant(&data_state, "", why);
}

enum error cluster_files_check_place(const struct cluster_files *files, struct reason *why)
{
    return judge_place(files, &(bool){false}, why);
}

enum error cluster_files_claim(struct cluster_files *files, struct reason *why)
{
    enum error error = OK;
    bool is_vacant = true;

    /* In a directory that does not belong to a node, not even the lock file is created. */
    if (files->lock == -1) {
        error = cluster_files_check_place(files, why);
        error = error != OK && error != ERROR_EXISTS ? error : cluster_files_lock(files, why);
    }
    error = error != OK ? error : judge_place(files, &is_vacant, why);
    if (error == OK && !is_vacant) {
        error = damaged_member_mark(files->directory, why);
    }
    return error;
}

enum error cluster_files_move(const struct cluster_files *files, struct reason *why)
{
    struct buffer text;
    enum error error;

    PRE(files->lock >= 0);
    buffer_init(&text, FILE_MAX);
    write_identity(&files->identity, &text);
    FAILPOINT("identity.before_write");
    error = durable_write(files->directory, IDENTITY_FILE, 0644, buffer_view(&text), why);
    FAILPOINT("identity.after_write");
    buffer_release(&text);
    return error;
}

static void fill_listeners(struct node_identity *identity)
{
    if (identity->raft_listen[0] == '\0') {
        memcpy(identity->raft_listen, identity->raft_address, sizeof identity->raft_listen);
    }
    if (identity->data_listen[0] == '\0') {
        memcpy(identity->data_listen, identity->data_address, sizeof identity->data_listen);
    }
}

enum error cluster_files_create(struct cluster_files *files, struct bytes bootstrap,
                                struct reason *why)
{
    enum error error;

    PRE(files->identity.member != 0 && strlen(files->identity.cluster) == 32);
    error = files->is_restored ? OK : cluster_files_claim(files, why);
    if (error == OK) {
        file_modes_claim(files->directory);
        error = damaged_member_clear(files->directory, why);
    }
    if (error == OK) {
        error = make_registry_directories(files, why);
    }
    if (error == OK) {
        error = write_tls(files, why);
    }
    if (error == OK && bootstrap.size > 0) {
        error = durable_write(files->directory, BOOTSTRAP_FILE, 0600, bootstrap, why);
    }
    if (error == OK && bootstrap.size == 0) {
        /* Remove a file left by an interrupted init, or this node would propose its commands. */
        error = cluster_files_bootstrap_done(files, why);
    }
    if (error == OK) {
        fill_listeners(&files->identity);
        clock_format(clock_wall_ms(), files->identity.created);
        error = cluster_files_move(files, why);
    }
    return error == OK ? damaged_member_finish(files->directory, why) : error;
}

void cluster_files_release(struct cluster_files *files)
{
    if (files->key.data != NULL) {
        memory_wipe(files->key.data, files->key.size);
    }
    buffer_release(&files->key);
    buffer_release(&files->certificate);
    buffer_release(&files->ca);
    buffer_release(&files->client_bridges);
    if (files->lock >= 0) {
        close(files->lock);
        files->lock = -1;
    }
}

/* --- bootstrap -------------------------------------------------------------------------------- */

enum error cluster_files_bootstrap(const struct cluster_files *files, struct buffer *text,
                                   struct bytes commands[BOOTSTRAP_COMMANDS_MAX], size_t *n,
                                   struct reason *why)
{
    struct unpacker in;
    enum error error = durable_read(files->directory, BOOTSTRAP_FILE, BOOTSTRAP_MAX, text, why);

    *n = 0;
    if (error != OK) {
        return error == ERROR_NOT_FOUND ? OK : error;
    }
    unpack_start(&in, buffer_view(text));
    *n = unpack_array(&in);
    if (*n > BOOTSTRAP_COMMANDS_MAX) {
        *n = 0;
    }
    for (size_t i = 0; i < *n; i++) {
        commands[i] = unpack_bin(&in, BOOTSTRAP_MAX);
    }
    if (*n == 0 || unpack_end(&in) != OK) {
        *n = 0;
        return fail(why, ERROR_CORRUPT,
                    "%s/" BOOTSTRAP_FILE
                    " is damaged; create the cluster again in an empty directory",
                    files->directory);
    }
    return OK;
}

bool cluster_files_has_bootstrap(const char *directory)
{
    char path[DATA_PATH_SIZE];

    return snprintf(path, sizeof path, "%s/" BOOTSTRAP_FILE, directory) < (int)sizeof path &&
           access(path, F_OK) == 0;
}

bool cluster_files_never_ran(const char *directory)
{
    return cluster_files_has_bootstrap(directory) && !data_path_exists(directory, "log/vote");
}

enum error cluster_files_add_bootstrap(const struct cluster_files *files, struct bytes command,
                                       struct reason *why)
{
    struct bytes commands[BOOTSTRAP_COMMANDS_MAX];
    struct buffer old, text;
    size_t n;
    enum error error = cluster_files_bootstrap(files, &old, commands, &n, why);

    if (error == OK && n == BOOTSTRAP_COMMANDS_MAX) {
        error = fail(why, ERROR_TOO_LARGE,
                     "%zu commands will be applied at the node's next start: start the node", n);
    }
    buffer_init(&text, BOOTSTRAP_MAX);
    if (error == OK) {
        pack_array(&text, n + 1);
        for (size_t i = 0; i < n; i++) {
            pack_bin(&text, commands[i]);
        }
        pack_bin(&text, command);
        error = buffer_status(&text);
    }
    if (error == OK) {
        error = durable_write(files->directory, BOOTSTRAP_FILE, 0600, buffer_view(&text), why);
    }
    if (old.data != NULL) {
        memory_wipe(old.data, old.size);
    }
    if (text.data != NULL) {
        memory_wipe(text.data, text.size);
    }
    buffer_release(&old);
    buffer_release(&text);
    return error;
}

enum error cluster_files_bootstrap_done(const struct cluster_files *files, struct reason *why)
{
    char path[DATA_PATH_SIZE];

    data_path_join(files->directory, BOOTSTRAP_FILE, path);
    FAILPOINT("bootstrap.before_done");
    if (unlink(path) != 0) {
        return errno == ENOENT ? OK : fail_errno(why, errno, "remove %s", path);
    }
    return durable_sync_directory(files->directory, why);
}
