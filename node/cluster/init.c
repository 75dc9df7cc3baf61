#include "node/cluster/init.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/password.h"
#include "base/random.h"
#include "base/tls/algorithms.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_names.h"
#include "node/cluster/files.h"
#include "node/cluster/join_token.h"
#include "node/core/control/level_file.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/member_labels.h"
#include "store/catalog/members.h"

#include <string.h>

/* Creates everything in memory, then writes the directory in one go. If that fails, the next
 * attempt treats the directory as empty. */

constexpr unsigned BOOTSTRAP_MAX = 256 * 1024;
#define ADMIN_NAME "admin"

/* --- bootstrap commands ----------------------------------------------------------------------- */

static void pack_command(struct buffer *out, struct buffer *command)
{
    CHECK(buffer_status(command) == OK);
    pack_bin(out, buffer_view(command));
    memory_wipe(command->data, command->size);
    buffer_clear(command);
}

static struct member_record first_member(const struct node_identity *identity)
{
    return (struct member_record){
        .id = identity->member,
        .name = bytes_of_string(identity->name),
        .raft_address = bytes_of_string(identity->raft_address),
        .data_address = bytes_of_string(identity->data_address),
        .client_address = bytes_of_string(identity->client_address),
    };
}

void cluster_pack_create(const struct cluster_files *files, struct bytes ca_key,
                         const char *password, unsigned level, struct buffer *command)
{
    const struct node_identity *identity = &files->identity;
    struct cluster_record cluster = {bytes_of_string(identity->cluster), buffer_view(&files->ca),
                                     ca_key};
    struct member_record first = first_member(identity);
    struct user_record admin = {.name = BYTES_LITERAL(ADMIN_NAME)};
    struct buffer bindings;
    struct command_id id;
    uint8_t salt[16], hash[32];

    command_id_make(&id);
    if (password == NULL) {
        command_cluster_create(command, &id, &cluster, &first, NULL, level);
        return;
    }
    random_bytes(salt, sizeof salt);
    CHECK(password_hash(bytes_of_string(password), salt, hash) == OK);
    admin.salt = bytes_of(salt, sizeof salt);
    admin.hash = bytes_of(hash, sizeof hash);
    buffer_init(&bindings, 256);
    pack_array(&bindings, 1);
    pack_array(&bindings, 2);
    pack_text(&bindings, "**");
    pack_uint(&bindings, ACTION_PULL | ACTION_PUSH | ACTION_APPROVE | ACTION_ADMIN);
    admin.bindings = buffer_view(&bindings);
    command_cluster_create(command, &id, &cluster, &first, &admin, level);
    buffer_release(&bindings);
}

static void pack_token(const char *secret, uint64_t ttl_ms, uint64_t uses, struct bytes nodes,
                       struct buffer *command)
{
    uint64_t expires_ms = clock_wall_ms() + (ttl_ms == 0 ? JOIN_TOKEN_TTL_MAX_MS : ttl_ms);
    struct command_id id;
    uint8_t hash[32];

    join_token_hash(secret, hash);
    command_id_make(&id);
    command_join_token_put_for(command, &id, BYTES_LITERAL("cluster"), bytes_of(hash, sizeof hash),
                               expires_ms, uses == 0 ? JOIN_TOKEN_FIRST_USES : uses, nodes,
                               program_level());
}

/* A first member has the only vote, whatever its configuration says. False: it has no labels. */
static bool pack_labels(const struct cluster_files *files, struct buffer *command)
{
    struct label_change labels = files->labels;
    struct command_id id;

    labels.votes = VOTES_KEEP;
    if (label_change_is_empty(&labels)) {
        return false;
    }
    command_id_make(&id);
    command_member_update(command, &id, BYTES_LITERAL("cluster"), files->identity.member, &labels);
    return true;
}

static void pack_bootstrap(const struct cluster_init *init, struct bytes ca_key, const char *secret,
                           struct buffer *out)
{
    const char *password = init->admin_password != NULL ? init->admin_password : init->password;
    struct buffer command, labels;
    bool has_labels;

    buffer_init(&command, BOOTSTRAP_MAX);
    buffer_init(&labels, BOOTSTRAP_MAX);
    has_labels = pack_labels(&init->files, &labels);
    pack_array(out, has_labels ? 3 : 2);
    cluster_pack_create(&init->files, ca_key, password, program_level(), &command);
    pack_command(out, &command);
    if (has_labels) {
        pack_command(out, &labels);
    }
    pack_token(secret, init->token_ttl_ms, init->token_uses, init->token_nodes, &command);
    pack_command(out, &command);
    buffer_release(&labels);
    buffer_release(&command);
}

enum error cluster_sign_member(struct cluster_files *files, struct bytes ca_key, struct reason *why)
{
    const struct node_identity *identity = &files->identity;
    struct buffer request;
    enum error error;

    buffer_init(&request, CLUSTER_PEM_MAX);
    error = tls_make_request(&files->key, &request, why);
    if (error == OK) {
        error = tls_sign_request(buffer_view(&files->ca), ca_key, buffer_view(&request),
                                 identity->cluster, identity->member, &files->certificate, why);
    }
    buffer_release(&request);
    return error;
}

enum error cluster_make_certificates(struct cluster_files *files, struct buffer *ca_key,
                                     struct reason *why)
{
    enum error error = tls_make_ca(files->identity.cluster, &files->ca, ca_key, why);

    return error == OK ? cluster_sign_member(files, buffer_view(ca_key), why) : error;
}

enum error cluster_make_identity(struct cluster_files *files, struct buffer *ca_key,
                                 struct reason *why)
{
    struct node_identity *identity = &files->identity;
    enum error error = algorithms_check(why);

    random_hex(identity->cluster, 16);
    do {
        identity->member = random_u64();
    } while (identity->member == 0);
    return error == OK ? cluster_make_certificates(files, ca_key, why) : error;
}

enum error cluster_make_token(const struct cluster_files *files, struct join_token *out,
                              char text[JOIN_TOKEN_MAX], struct reason *why)
{
    enum error error = tls_certificate_sha256(buffer_view(&files->ca), out->ca_sha256, why);

    if (error == OK) {
        memcpy(out->cluster, files->identity.cluster, sizeof out->cluster);
        random_hex(out->secret, 16);
        join_token_format(out, text);
    }
    return error;
}

enum error cluster_add_token(const struct cluster_files *files, uint64_t ttl_ms,
                             char text[JOIN_TOKEN_MAX], struct reason *why)
{
    struct join_token token = {};
    struct buffer command;
    enum error error = cluster_make_token(files, &token, text, why);

    if (error == OK) {
        buffer_init(&command, BOOTSTRAP_MAX);
        pack_token(token.secret, ttl_ms, 0, BYTES_NONE, &command);
        error = cluster_files_add_bootstrap(files, buffer_view(&command), why);
        buffer_release(&command);
    }
    memory_wipe(&token, sizeof token);
    return error;
}

enum error cluster_add_labels(const struct cluster_files *files, struct reason *why)
{
    struct buffer command;
    enum error error = OK;

    buffer_init(&command, BOOTSTRAP_MAX);
    if (pack_labels(files, &command)) {
        error = cluster_files_add_bootstrap(files, buffer_view(&command), why);
    }
    buffer_release(&command);
    return error;
}

static enum error write_cluster(struct cluster_init *init, struct bytes ca_key, struct reason *why)
{
    struct join_token token = {};
    struct buffer bootstrap;
    enum error error = cluster_make_token(&init->files, &token, init->token, why);

    if (error != OK) {
        return error;
    }
    if (init->admin_password == NULL) {
        random_hex(init->password, 16);
    }
    buffer_init(&bootstrap, BOOTSTRAP_MAX);
    pack_bootstrap(init, ca_key, token.secret, &bootstrap);
    CHECK(buffer_status(&bootstrap) == OK);
    error = cluster_files_create(&init->files, buffer_view(&bootstrap), why);
    memory_wipe(bootstrap.data, bootstrap.size);
    buffer_release(&bootstrap);
    memory_wipe(&token, sizeof token);
    return error;
}

enum error cluster_init(struct cluster_init *init, struct reason *why)
{
    const struct node_identity *identity = &init->files.identity;
    struct buffer ca_key;
    enum error error;

    PRE(identity->name[0] != '\0' && identity->raft_address[0] != '\0');
    PRE(init->admin_password == NULL ||
        (init->admin_password[0] != '\0' && strlen(init->admin_password) <= PASSWORD_SIZE_MAX));
    init->password[0] = '\0';
    init->token[0] = '\0';
    buffer_init(&ca_key, CLUSTER_PEM_MAX);
    error = cluster_make_identity(&init->files, &ca_key, why);
    if (error == OK) {
        error = write_cluster(init, buffer_view(&ca_key), why);
    }
    if (ca_key.data != NULL) {
        memory_wipe(ca_key.data, ca_key.size);
    }
    buffer_release(&ca_key);
    return error;
}
