/* Generated families of clusters write to one place. The model knows nothing of indexes and
 * ancestors: it has, for each state, the set of backups that it descends from. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/pack.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/blob_list.h"
#include "cli/backup/choice.h"
#include "cli/backup/contents.h"
#include "cli/backup/prune.h"
#include "cli/backup/scratch.h"
#include "store/catalog/backup/lineage.h"
#include "store/catalog/snapshot_stream.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr unsigned SEEDS = 60;
constexpr unsigned BACKUPS_MAX = 16;
constexpr unsigned CLUSTERS_MAX = 6;
constexpr unsigned BLOBS = 12;
#define BIT(n) (UINT32_C(1) << (n))

/* A cluster at one moment. */
struct moment {
    struct lineage lineage;
    uint64_t index;
    uint32_t history; /* The backups that it descends from. A backup descends from itself. */
    unsigned cluster;
};

struct backup {
    struct moment moment;
    char name[RESTORE_POINT_NAME_MAX];
    bool is_without_bucket;
    unsigned blob;
};

struct family {
    char directory[40];
    struct backup_store *store;
    uint64_t random;
    bool has_old_program; /* Some descriptions lack the ancestors. */
    struct moment clusters[CLUSTERS_MAX];
    struct backup backups[BACKUPS_MAX];
    unsigned n_clusters, n_backups;
    uint32_t present;
    struct reason why;
};

static unsigned n_inherited_removed, n_refused;

static unsigned below(struct family *family, unsigned limit)
{
    family->random = family->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(family->random >> 33) % limit;
}

/* --- files ------------------------------------------------------------------------------------ */

static bool exists(const struct family *family, const char *path)
{
    char whole[PATH_MAX];

    snprintf(whole, sizeof whole, "%s/%s", family->directory, path);
    return access(whole, F_OK) == 0;
}

static void keep_file(struct family *family, const char *path, struct bytes content,
                      const struct contents *list)
{
    struct backup_store_draft draft;

    assert_int_equal(backup_store_draft(family->store, &draft, &family->why), OK);
    if (list != NULL) {
        assert_int_equal(blob_list_write(list, draft.fd, &family->why), OK);
    } else {
        assert_int_equal(write(draft.fd, content.data, content.size), content.size);
    }
    assert_int_equal(backup_store_keep(family->store, &draft, path, &family->why), OK);
}

static struct content_item blob_of(unsigned number, char path[BACKUP_STORE_PATH_MAX])
{
    struct content_item item = {.size = 1};

    digest_of(DIGEST_SHA256, bytes_of(&number, sizeof number), &item.digest);
    content_path(&item.digest, path);
    return item;
}

static void write_backup(struct family *family, const struct backup *backup)
{
    char path[BACKUP_STORE_PATH_MAX];
    struct content_item item = blob_of(backup->blob, path);
    json_t *about = json_pack("{s:i, s:o*}", "version", 1, ABOUT_WITHOUT_BUCKET,
                              backup->is_without_bucket ? json_object() : NULL);
    struct buffer text;

    keep_file(family, path, BYTES_LITERAL("x"), NULL);
    restore_point_path(backup->name, RESTORE_POINT_BLOBS, path);
    keep_file(family, path, BYTES_NONE, &(struct contents){.items = &item, .n = 1});

    buffer_init(&text, 4096);
    buffer_append(&text, BYTES_LITERAL("size"));
    pack_array(&text, 4);
    pack_uint(&text, FRAME_HEAD);
    pack_string(&text, BYTES_LITERAL(SNAPSHOT_MAGIC));
    pack_uint(&text, SNAPSHOT_FORMAT);
    pack_uint(&text, backup->moment.index);
    restore_point_path(backup->name, RESTORE_POINT_STATE, path);
    keep_file(family, path, buffer_view(&text), NULL);

    buffer_clear(&text);
    lineage_write(&backup->moment.lineage, about);
    if (family->has_old_program && below(family, 2) == 0) {
        json_object_del(about, "ancestors");
    }
    json_write(&text, about);
    restore_point_path(backup->name, RESTORE_POINT_ABOUT, path);
    keep_file(family, path, buffer_view(&text), NULL);
    buffer_release(&text);
    json_decref(about);
}

/* --- properties ------------------------------------------------------------------------------- */

static uint32_t select_backups(const struct family *family, const struct backup *like,
                               bool is_by_cluster)
{
    uint32_t found = 0;

    for (unsigned i = 0; i < family->n_backups; i++) {
        const struct backup *backup = &family->backups[i];

        if (is_by_cluster ? backup->moment.cluster == like->moment.cluster
                          : backup->is_without_bucket == like->is_without_bucket) {
            found |= BIT(i);
        }
    }
    return found;
}

static unsigned count(uint32_t set)
{
    return (unsigned)__builtin_popcount(set);
}

/* An ancestor has not gone on, and nobody but the caller has inherited all its backups. */
static void check_inherited(const struct family *family, const struct backup *removed,
                            uint32_t before, uint32_t history)
{
    uint32_t of_ancestor = before & select_backups(family, removed, true);

    assert_int_equal(of_ancestor & ~history, 0);
    for (unsigned i = 0; i < family->n_backups && !family->has_old_program; i++) {
        if (before & ~history & BIT(i)) {
            assert_int_not_equal(of_ancestor & ~family->backups[i].moment.history, 0);
        }
    }
    n_inherited_removed++;
}

static void check_removal(const struct family *family, const struct backup *made, uint32_t before,
                          unsigned n_kept)
{
    uint32_t history = made->moment.history, removed = before & ~family->present;
    uint32_t kind = select_backups(family, made, false), own = select_backups(family, made, true);

    assert_int_equal(removed & ~(history & kind), 0);
    assert_true(count(family->present & kind & own) <= n_kept);
    if ((before & ~history) == 0) {
        assert_true(count(family->present & kind) <= n_kept);
    }
    for (unsigned i = 0; i < family->n_backups; i++) {
        if (removed & BIT(i)) {
            assert_true(count((family->present & history & kind) >> i) >= n_kept);
        }
        if (removed & ~own & BIT(i)) {
            check_inherited(family, &family->backups[i], before, history);
        }
    }
}

static void check_blobs(const struct family *family, bool is_pruned)
{
    for (unsigned blob = 0; blob < BLOBS; blob++) {
        char path[BACKUP_STORE_PATH_MAX];
        bool is_needed = false;

        for (unsigned i = 0; i < family->n_backups; i++) {
            is_needed |= (family->present & BIT(i)) && family->backups[i].blob == blob;
        }
        (void)blob_of(blob, path);
        if (is_needed || is_pruned) {
            assert_int_equal(exists(family, path), is_needed);
        }
    }
}

static void check_choice(struct family *family, const struct backup *newest)
{
    char name[RESTORE_POINT_NAME_MAX];
    enum error error = choice_find(family->store, NULL, name, &family->why);
    bool is_one_line = (family->present & ~newest->moment.history) == 0;

    if (error == OK) {
        assert_true(is_one_line);
        assert_string_equal(name, newest->name);
    } else {
        assert_int_equal(error, ERROR_INVALID);
        assert_true(!is_one_line || family->has_old_program);
        assert_non_null(strstr(family->why.text, newest->moment.lineage.cluster));
        n_refused++;
    }
    for (unsigned i = 0; i < family->n_backups; i++) {
        const struct backup *backup = &family->backups[i];

        if ((family->present & select_backups(family, backup, true)) >> i == 1) {
            assert_int_equal(
                choice_find(family->store, backup->moment.lineage.cluster, name, &family->why), OK);
            assert_string_equal(name, backup->name);
        }
    }
}

/* --- events ----------------------------------------------------------------------------------- */

/* from: the state that is restored or recovered; NULL: the cluster is new. */
static void found(struct family *family, const struct moment *from)
{
    struct moment *cluster = &family->clusters[family->n_clusters];
    struct lineage *lineage = &cluster->lineage;

    if (from != NULL) {
        *cluster = *from;
        memmove(lineage->ancestors + 1, lineage->ancestors,
                lineage->n_ancestors++ * sizeof *lineage->ancestors);
        memcpy(lineage->ancestors[0].cluster, from->lineage.cluster, LINEAGE_ID_SIZE);
        lineage->ancestors[0].index = from->index;
    }
    cluster->cluster = family->n_clusters++;
    memset(lineage->cluster, 'a' + (int)cluster->cluster, LINEAGE_ID_SIZE - 1);
}

static void back_up(struct family *family, struct moment *cluster)
{
    unsigned number = family->n_backups++, n_kept = 1 + below(family, 4);
    struct backup *made = &family->backups[number];
    struct prune_order order = {.made = made->name};
    uint32_t before = family->present |= BIT(number);

    cluster->index += 1 + below(family, 3);
    cluster->history |= BIT(number);
    *made = (struct backup){.moment = *cluster, .is_without_bucket = below(family, 5) == 0};
    made->blob = below(family, BLOBS);
    restore_point_name(1000 * (uint64_t)(number + 1), made->name);
    write_backup(family, made);
    order.keep = (struct keep_rule){&cluster->lineage, n_kept, made->is_without_bucket};
    assert_int_equal(prune(family->store, &order, &family->why), OK);
    for (unsigned i = 0; i < family->n_backups; i++) {
        char path[BACKUP_STORE_PATH_MAX];

        restore_point_path(family->backups[i].name, RESTORE_POINT_ABOUT, path);
        family->present &= exists(family, path) ? UINT32_MAX : ~BIT(i);
    }
    check_removal(family, made, before, n_kept);
    check_blobs(family, before != family->present);
    check_choice(family, made);
}

/* Mostly the youngest cluster acts, so that there are several generations. */
static void step(struct family *family)
{
    unsigned acting = below(family, 8) == 0 ? below(family, family->n_clusters)
                                            : family->n_clusters - 1;
    unsigned event = family->n_clusters < CLUSTERS_MAX ? below(family, 24) : UINT32_MAX;

    if (event == 0) {
        found(family, NULL);
    } else if (event <= 2) {
        found(family, &family->clusters[acting]);
    } else if (event <= 6 && family->n_backups > 0) {
        unsigned from = event == 3 ? below(family, family->n_backups) : family->n_backups - 1;

        found(family, &family->backups[from].moment);
    } else {
        back_up(family, &family->clusters[acting]);
    }
}

static void test_choice__families_share_a_place(void **)
{
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct family *family = calloc(1, sizeof *family);

        family->random = seed;
        family->has_old_program = seed % 4 == 0;
        /* In memory, because each backup syncs a dozen times. */
        snprintf(family->directory, sizeof family->directory, "/dev/shm/cli_choice.XXXXXX");
        assert_non_null(mkdtemp(family->directory));
        assert_int_equal(backup_store_begin(family->directory, &family->store, &family->why), OK);
        found(family, NULL);
        while (family->n_backups < BACKUPS_MAX) {
            step(family);
        }
        backup_store_close(family->store);
        scratch_remove(family->directory);
        free(family);
    }
    assert_true(n_inherited_removed > SEEDS && n_refused > SEEDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_choice__families_share_a_place)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
