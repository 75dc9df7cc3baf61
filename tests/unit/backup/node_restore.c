/* The first node of a new cluster, made from the state of another one. */

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "node/cluster/data_path.h"
#include "node/cluster/data_state.h"
#include "node/cluster/files.h"
#include "node/cluster/restore.h"
#include "store/blobs/place.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog_restore.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "store/catalog/recovery/adoption.h"
#include "tests/lib/catalog_fixture.h"

#include <ftw.h>

#define OLD_CLUSTER "00000000000000000000000000000001"

/* --- what is restored ------------------------------------------------------------------------- */

struct backup {
    struct buffer bytes;
    size_t at;
    uint64_t index;
};

static enum error backup_sink(void *data, struct bytes piece)
{
    struct backup *backup = data;

    buffer_append(&backup->bytes, piece);
    return buffer_status(&backup->bytes);
}

static enum error backup_read(void *data, void *out, size_t size, size_t *n)
{
    struct backup *backup = data;
    struct bytes piece = bytes_slice(buffer_view(&backup->bytes), backup->at, size);

    if (piece.size > 0) {
        memcpy(out, piece.data, piece.size);
    }
    backup->at += piece.size;
    *n = piece.size;
    return OK;
}

/* A cluster with an image and a user. */
static void make_backup(struct backup *backup)
{
    const struct cluster_record cluster = {text_of(OLD_CLUSTER), text_of("certificate"),
                                           text_of("old key")};
    const struct member_record first = {.id = 1,
                                        .name = text_of("node-1"),
                                        .raft_address = text_of("127.0.0.1:1"),
                                        .data_address = text_of("127.0.0.1:2"),
                                        .client_address = text_of("127.0.0.1:3")};
    const struct user_record ann = {.name = text_of("ann"), .bindings = BYTES_LITERAL("\x90")};
    struct catalog_fixture fixture;
    struct catalog_view *view;
    struct buffer command;
    struct command_id id;
    struct reason why;

    fixture_init(&fixture);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_cluster_create(&command, &id, &cluster, &first, NULL, LEVEL_FIRST);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(fixture_put_user(&fixture, &ann), OK);
    (void)fixture_image(&fixture, "dev/a", "image", "1.0");
    *backup = (struct backup){.at = 0};
    buffer_init(&backup->bytes, (size_t)1 << 24);
    view = catalog_view_open(fixture.catalog, &backup->index);
    assert_int_equal(catalog_view_write(view, backup_sink, backup, &why), OK);
    catalog_view_close(view);
    fixture_release(&fixture);
}

/* --- the new node ----------------------------------------------------------------------------- */

struct place {
    char root[40];
    char directory[60];
    struct reason why;
};

static int remove_entry(const char *path, const struct stat *, int flag, struct FTW *)
{
    (void)flag;
    return remove(path);
}

static int setup(void **state)
{
    struct place *place = calloc(1, sizeof *place);

    snprintf(place->root, sizeof place->root, "/tmp/node_restore.XXXXXX");
    assert_non_null(mkdtemp(place->root));
    snprintf(place->directory, sizeof place->directory, "%s/data", place->root);
    *state = place;
    return 0;
}

static int teardown(void **state)
{
    struct place *place = *state;

    nftw(place->root, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    free(place);
    return 0;
}

static enum error begin(struct place *place, struct cluster_restore *restore, struct backup *backup)
{
    const struct restore_state state = {backup->index, backup_read, backup};
    struct node_identity *identity = &restore->files.identity;

    backup->at = 0;
    *restore = (struct cluster_restore){.admin_password = "a new password"};
    cluster_files_init(&restore->files);
    snprintf(restore->files.directory, sizeof restore->files.directory, "%s", place->directory);
    snprintf(identity->name, sizeof identity->name, "node-9");
    snprintf(identity->raft_address, sizeof identity->raft_address, "127.0.0.1:5109");
    snprintf(identity->data_address, sizeof identity->data_address, "127.0.0.1:5209");
    snprintf(identity->client_address, sizeof identity->client_address, "127.0.0.1:5009");
    return cluster_restore_begin(restore, &state, &place->why);
}

static void save(struct place *place, const struct cluster_restore *restore, const char *text)
{
    struct digest digest = digest_of_text(text);

    assert_int_equal(blob_save(restore->blobs, &digest, text_of(text), &place->why), OK);
}

/* The catalog that the new node opens. */
static void check_catalog(struct place *place, const struct node_identity *identity)
{
    struct digest image = digest_of_text("image"), lost = digest_of_text("layer of image");
    struct catalog_fixture fixture = {.n_rows = 0};
    struct cluster_record cluster;
    struct member_record member;
    struct blob_record blob;
    struct user_record user;
    struct catalog_txn txn;
    uint64_t live[HOLDERS_MAX];

    snprintf(fixture.directory, sizeof fixture.directory, "%.50s/meta", place->directory);
    fixture_add_rows(&fixture, catalog_commands, catalog_commands_n);
    fixture_open(&fixture);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_cluster(&txn, &cluster), OK);
    assert_true(bytes_equal_string(cluster.id, identity->cluster));
    assert_int_equal(catalog_member(&txn, identity->member, &member), OK);
    assert_true(bytes_equal_string(member.raft_address, "127.0.0.1:5109"));
    assert_int_equal(table_count(&txn, TABLE_MEMBERS), 1);
    assert_true(catalog_adopted(&txn) > 0);
    assert_int_equal(catalog_user(&txn, text_of("ann"), &user), OK);
    assert_int_equal(catalog_user(&txn, text_of("admin"), &user), OK);
    assert_int_equal(catalog_blob(&txn, &image, &blob), OK);
    assert_int_equal(catalog_live_holders(&txn, &blob, live), 1);
    assert_true(live[0] == identity->member);
    assert_int_equal(catalog_blob(&txn, &lost, &blob), OK);
    assert_int_equal(catalog_live_holders(&txn, &blob, live), 0);
    catalog_read_end(&txn);
    catalog_close(fixture.catalog);
}

static void test_restore__makes_a_node_that_opens(void **state)
{
    struct place *place = *state;
    struct bytes commands[BOOTSTRAP_COMMANDS_MAX];
    struct cluster_restore restore;
    struct cluster_files files;
    struct node_identity identity;
    struct backup backup;
    struct buffer text;
    uint64_t n_missing;
    size_t n;

    make_backup(&backup);
    assert_int_equal(begin(place, &restore, &backup), OK);
    save(place, &restore, "image");
    save(place, &restore, "config of image");
    assert_int_equal(cluster_restore_finish(&restore, &n_missing, &place->why), OK);
    assert_int_equal(n_missing, 1);
    assert_true(strlen(restore.token) > 0);
    identity = restore.files.identity;
    assert_string_not_equal(identity.cluster, OLD_CLUSTER);
    cluster_restore_release(&restore);

    assert_int_equal(cluster_files_open(place->directory, &files, &place->why), OK);
    assert_true(files.identity.member == identity.member);
    assert_int_equal(cluster_files_bootstrap(&files, &text, commands, &n, &place->why), OK);
    assert_int_equal(n, 1); /* The join token. */
    buffer_release(&text);
    cluster_files_release(&files);
    assert_false(data_path_exists(place->directory, RESTORING_FILE));
    check_catalog(place, &identity);

    assert_int_equal(begin(place, &restore, &backup), ERROR_EXISTS);
    cluster_restore_release(&restore);
    buffer_release(&backup.bytes);
}

static void test_restore__goes_on_after_it_was_cut_short(void **state)
{
    struct place *place = *state;
    struct data_state found;
    struct cluster_restore restore;
    struct backup backup;
    uint64_t n_missing;

    make_backup(&backup);
    assert_int_equal(begin(place, &restore, &backup), OK);
    save(place, &restore, "image");
    cluster_restore_release(&restore);
    /* Nobody else takes the directory meanwhile. */
    data_state_read(place->directory, &found);
    assert_int_equal(data_state_check_vacant(&found, "", &place->why), ERROR_FOREIGN);
    assert_non_null(strstr(place->why.text, "Run the same command again"));

    assert_int_equal(begin(place, &restore, &backup), OK);
    save(place, &restore, "config of image");
    save(place, &restore, "layer of image");
    assert_int_equal(cluster_restore_finish(&restore, &n_missing, &place->why), OK);
    assert_int_equal(n_missing, 0);
    cluster_restore_release(&restore);
    buffer_release(&backup.bytes);
}

static void test_restore__refuses_a_damaged_state_and_other_files(void **state)
{
    struct place *place = *state;
    struct cluster_restore restore;
    struct backup backup;
    char path[60];

    make_backup(&backup);
    backup.bytes.data[backup.bytes.size / 2] ^= 1;
    assert_int_equal(begin(place, &restore, &backup), ERROR_CORRUPT);
    cluster_restore_release(&restore);
    backup.bytes.data[backup.bytes.size / 2] ^= 1;
    assert_int_equal(begin(place, &restore, &backup), OK);
    cluster_restore_release(&restore);

    snprintf(place->directory, sizeof place->directory, "%s", place->root);
    assert_int_equal(durable_write(place->root, "notes.txt", 0600, BYTES_LITERAL("x"), NULL), OK);
    assert_int_equal(begin(place, &restore, &backup), ERROR_FOREIGN);
    cluster_restore_release(&restore);
    snprintf(path, sizeof path, "%s/lock", place->root);
    assert_int_equal(access(path, F_OK), -1);
    buffer_release(&backup.bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_restore__makes_a_node_that_opens, setup, teardown),
        cmocka_unit_test_setup_teardown(test_restore__goes_on_after_it_was_cut_short, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_restore__refuses_a_damaged_state_and_other_files,
                                        setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
