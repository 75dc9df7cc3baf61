#include "tests/lib/catalog_fixture.h"

#include "store/catalog/table_walk.h"
#include <sys/mman.h>

void fixture_add_rows(struct catalog_fixture *fixture, const struct command_row *rows, size_t n)
{
    size_t i;

    for (i = 0; i < n; i++) {
        assert_true(fixture->n_rows < FIXTURE_ROWS_MAX);
        fixture->rows[fixture->n_rows++] = &rows[i];
    }
}

void fixture_open(struct catalog_fixture *fixture)
{
    struct reason why = {""};
    enum error error =
        catalog_open(fixture->directory, fixture->rows, fixture->n_rows, &fixture->catalog, &why);

    if (error != OK) {
        print_error("%s\n", why.text);
    }
    assert_int_equal(error, OK);
}

void fixture_init(struct catalog_fixture *fixture)
{
    *fixture = (struct catalog_fixture){.time_ms = 1000};
    snprintf(fixture->directory, sizeof fixture->directory, "/tmp/caisson-catalog-XXXXXX");
    assert_non_null(mkdtemp(fixture->directory));
    buffer_init(&fixture->result_bytes, (size_t)256 * 1024);
    fixture_add_rows(fixture, catalog_commands, catalog_commands_n);
    fixture_open(fixture);
}

static void fixture_empty_directory(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *item;

    assert_non_null(dir);
    while ((item = readdir(dir)) != NULL) {
        if (item->d_name[0] != '.') {
            assert_int_equal(unlinkat(dirfd(dir), item->d_name, 0), 0);
        }
    }
    closedir(dir);
}

void fixture_release(struct catalog_fixture *fixture)
{
    catalog_close(fixture->catalog);
    buffer_release(&fixture->result_bytes);
    fixture_empty_directory(fixture->directory);
    assert_int_equal(rmdir(fixture->directory), 0);
}

struct command_id fixture_id(struct catalog_fixture *fixture)
{
    struct command_id id = {};

    fixture->ids++;
    memcpy(id.bytes, &fixture->ids, sizeof fixture->ids);
    return id;
}

enum error fixture_apply(struct catalog_fixture *fixture, struct buffer *command)
{
    struct bytes view = buffer_view(command);
    struct catalog_entry entry = {.index = ++fixture->index,
                                  .term = 1,
                                  .time_ms = fixture->time_ms += 10,
                                  .commands = &view,
                                  .n = 1,
                                  .is_followed = fixture->is_followed};
    enum error error;

    assert_int_equal(buffer_status(command), OK);
    buffer_clear(&fixture->result_bytes);
    catalog_apply(fixture->catalog, &entry, &fixture->result_bytes);
    error = command_result_read(buffer_view(&fixture->result_bytes), &fixture->result);
    assert_int_equal(error, OK);
    buffer_release(command);
    return fixture->result.error;
}

struct bytes text_of(const char *text)
{
    return bytes_of_string(text);
}

struct digest digest_of_text(const char *text)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, bytes_of_string(text), &digest);
    return digest;
}

struct buffer fixture_command(void)
{
    struct buffer command;

    buffer_init(&command, (size_t)512 * 1024);
    return command;
}

enum error fixture_blob(struct catalog_fixture *fixture, const char *repository,
                        const char *content)
{
    static const uint64_t holders[] = {1, 2};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest digest = digest_of_text(content);

    command_blob_commit(&command, &id, text_of("ci"), text_of(repository), &digest, strlen(content),
                        0, holders, 2, 0);
    return fixture_apply(fixture, &command);
}

struct manifest_put fixture_put_of(const char *repository, const char *content)
{
    static const uint64_t holders[] = {1, 2};

    return (struct manifest_put){.repository = text_of(repository),
                                 .digest = digest_of_text(content),
                                 .size = strlen(content),
                                 .media_type = text_of(IMAGE_TYPE),
                                 .artifact_type = text_of(""),
                                 .annotations = text_of(""),
                                 .holders = holders,
                                 .n_holders = 2};
}

enum error fixture_put(struct catalog_fixture *fixture, const struct manifest_put *put)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_manifest_put(&command, &id, text_of("ci"), put);
    return fixture_apply(fixture, &command);
}

struct digest fixture_image(struct catalog_fixture *fixture, const char *repository,
                            const char *name, const char *tag)
{
    char config[128], layer[128];
    struct manifest_put put = fixture_put_of(repository, name);
    struct bytes tags[1];
    struct reference references[2];

    snprintf(config, sizeof config, "config of %s", name);
    snprintf(layer, sizeof layer, "layer of %s", name);
    assert_int_equal(fixture_blob(fixture, repository, config), OK);
    assert_int_equal(fixture_blob(fixture, repository, layer), OK);
    references[0] = (struct reference){
        REFERENCE_CONFIG, digest_of_text(config), strlen(config), false, "", 0, false};
    references[1] = (struct reference){
        REFERENCE_LAYER, digest_of_text(layer), strlen(layer), false, "", 0, false};
    put.references = references;
    put.n_references = 2;
    if (tag != NULL) {
        tags[0] = text_of(tag);
        put.tags = tags;
        put.n_tags = 1;
    }
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

enum error fixture_put_user(struct catalog_fixture *fixture, const struct user_record *user)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct user_record stored = *user;

    if (user->salt.size == 0) {
        stored.salt = text_of("0123456789abcdef");
        stored.hash = text_of("0123456789abcdef0123456789abcdef");
    }
    command_user_put(&command, &id, text_of("admin"), &stored);
    return fixture_apply(fixture, &command);
}

void fixture_set_level(struct catalog_fixture *fixture, unsigned level)
{
    struct member_record member = {.id = 1,
                                   .name = text_of("node-1"),
                                   .raft_address = text_of("127.0.0.1:1"),
                                   .data_address = text_of("127.0.0.1:2"),
                                   .client_address = text_of("127.0.0.1:3")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_member_put(&command, &id, text_of("node/x"), &member, BYTES_NONE, NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(fixture);
    command_member_announce(&command, &id, text_of("node/x"), 1, level, text_of("1.0"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

void fixture_hash(struct catalog_fixture *fixture, char text[65])
{
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    catalog_txn_hash(&txn, text);
    assert_int_equal(table_walk_all(&txn, NULL), OK);
    catalog_read_end(&txn);
}

void fixture_flip_bit(const uint8_t *at, unsigned bit)
{
    uint8_t *byte = (uint8_t *)(uintptr_t)at;
    uint8_t *page = byte - (uintptr_t)at % (uintptr_t)sysconf(_SC_PAGESIZE);

    /* LMDB's map is shared with the file. */
    assert_int_equal(mprotect(page, 1, PROT_READ | PROT_WRITE), 0);
    *byte ^= (uint8_t)(1u << bit);
    assert_int_equal(mprotect(page, 1, PROT_READ), 0);
}

enum error fixture_delete_manifest(struct catalog_fixture *fixture, const char *repository,
                                   const struct digest *digest)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_manifest_delete(&command, &id, text_of("cleaner"), text_of(repository), digest);
    return fixture_apply(fixture, &command);
}

enum error fixture_unlink(struct catalog_fixture *fixture, const char *repository,
                          const char *content)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest digest = digest_of_text(content);

    command_blob_unlink(&command, &id, text_of("cleaner"), text_of(repository), &digest);
    return fixture_apply(fixture, &command);
}

enum error fixture_tag(struct catalog_fixture *fixture, const char *repository, const char *tag,
                       struct digest *out)
{
    struct tag_record record;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_tag(&txn, text_of(repository), text_of(tag), &record);
    *out = record.digest;
    catalog_read_end(&txn);
    return error;
}

enum error fixture_manifest(struct catalog_fixture *fixture, const char *repository,
                            const struct digest *digest)
{
    struct manifest_record record;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_manifest(&txn, text_of(repository), digest, &record);
    catalog_read_end(&txn);
    return error;
}

void fixture_end(struct catalog_fixture *fixture)
{
    char hash[65];

    fixture_hash(fixture, hash);
    fixture_release(fixture);
}
