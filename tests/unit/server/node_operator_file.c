/* Seeded histories of changing files, against a model. tests/cluster/server/test_operator_files.py
 * has the time limit, and real connections. */

#include "base/assert.h"
#include "base/tls/tls_authority.h"
#include "node/core/files/operator_file.h"
#include "tests/lib/directory.h"
#include "tests/lib/seeds.h"
#include "tests/lib/test.h"

#include <fcntl.h>
#include <openssl/pem.h>
#include <string.h>
#include <unistd.h>

constexpr unsigned N_CAS = 4;
constexpr unsigned N_FILES = 3;
constexpr unsigned N_READS = 12;

static struct test_directory scratch;
static uint64_t random_state;

static unsigned below(unsigned n)
{
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(random_state >> 33) % n;
}

static const char *path_of(const char *name)
{
    static char path[200];

    snprintf(path, sizeof path, "%s/%s", scratch.path, name);
    return path;
}

/* Keeps the inode, or replaces the file in one step. */
static void save(const char *name, struct bytes text, bool is_in_place)
{
    FILE *file = fopen(path_of(is_in_place ? name : "new"), "w");
    char from[200];

    assert_non_null(file);
    assert_true(text.size == 0 || fwrite(text.data, 1, text.size, file) == text.size);
    assert_int_equal(fclose(file), 0);
    snprintf(from, sizeof from, "%s", path_of("new"));
    assert_true(is_in_place || rename(from, path_of(name)) == 0);
}

/* --- CAs -------------------------------------------------------------------------------------- */

static struct {
    struct buffer pem;
    X509 *certificate;
    char hashed[32], misnamed[32];
} cas[N_CAS];

static void make_cas(void)
{
    for (unsigned i = 0; i < N_CAS; i++) {
        struct buffer key;
        char cluster[33];
        BIO *in;

        buffer_init(&key, 4096);
        buffer_init(&cas[i].pem, 4096);
        snprintf(cluster, sizeof cluster, "%032u", i);
        assert_int_equal(tls_make_ca(cluster, &cas[i].pem, &key, NULL), OK);
        in = BIO_new_mem_buf(cas[i].pem.data, (int)cas[i].pem.size);
        cas[i].certificate = PEM_read_bio_X509(in, NULL, NULL, NULL);
        snprintf(cas[i].hashed, sizeof cas[i].hashed, "certs/%08lx.0",
                 X509_subject_name_hash(cas[i].certificate));
        snprintf(cas[i].misnamed, sizeof cas[i].misnamed, "certs/%08u.0", i);
        BIO_free(in);
        buffer_release(&key);
    }
}

/* Returns a bit for each CA that the store trusts. */
static unsigned trusted_by(const struct ca_store *store)
{
    unsigned set = 0;

    for (unsigned i = 0; i < N_CAS; i++) {
        X509_STORE_CTX *check = X509_STORE_CTX_new();

        assert_int_equal(X509_STORE_CTX_init(check, store->x509, cas[i].certificate, NULL), 1);
        set |= X509_verify_cert(check) == 1 ? 1u << i : 0;
        X509_STORE_CTX_free(check);
    }
    return set;
}

/* Returns the CAs that the bundle has now; 0 if it is of no use. */
static unsigned change_bundle(void)
{
    unsigned set = below(1u << N_CAS), fate = below(8);
    struct buffer text;

    buffer_init(&text, 65536);
    for (unsigned i = 0; i < N_CAS; i++) {
        buffer_print(&text, "# CA %u\n%s", i, set >> i & 1 ? buffer_string(&cas[i].pem) : "");
    }
    if (fate == 0) { /* A writer has not finished. */
        buffer_append(&text, bytes_slice(buffer_view(&cas[0].pem), 0, 40 + below(200)));
    }
    save("bundle", buffer_view(&text), below(2) == 0);
    buffer_release(&text);
    assert_true(fate != 1 || unlink(path_of("bundle")) == 0);
    return fate > 1 ? set : 0;
}

static void run_ca_history(unsigned seed)
{
    char bundle[200], directory[200];
    const struct ca_source source = {bundle, directory, .is_lazy = seed % 2 == 0};
    unsigned in_bundle = 0, in_directory = 0, before = 0;
    struct ca_store held = {};

    random_state = seed;
    test_directory_make(&scratch);
    snprintf(bundle, sizeof bundle, "%s", path_of("bundle"));
    snprintf(directory, sizeof directory, "%s", path_of("certs"));
    assert_int_equal(mkdir(directory, 0700), 0);
    for (unsigned step = 0; step < 30; step++) {
        unsigned action = below(5), i = below(N_CAS), wanted;
        struct ca_store store;
        struct reason why;
        enum error error;

        if (action < 2) {
            in_bundle = change_bundle();
        } else if (action == 2) {
            in_directory ^= 1u << i;
            save(cas[i].hashed, buffer_view(&cas[i].pem), true);
            assert_true((in_directory >> i & 1) || unlink(path_of(cas[i].hashed)) == 0);
        } else if (action == 3) {
            save(cas[i].misnamed, buffer_view(&cas[i].pem), true);
        }
        error = ca_store_load(&source, &store, &why);
        wanted = in_bundle | in_directory;
        if ((error == OK) != (in_bundle != 0) || (error == OK && trusted_by(&store) != wanted)) {
            fail_msg("seed %u, step %u: the CAs are not those of the files", seed, step);
        }
        if (error != OK) {
            assert_null(store.x509);
            assert_non_null(strstr(why.text, bundle));
            continue;
        }
        if (held.x509 != NULL && !source.is_lazy) {
            assert_int_equal(trusted_by(&held), before); /* A handshake may still be using it. */
            assert_true(wanted == before || store.version != held.version);
            ca_store_release(&held);
            assert_int_equal(ca_store_load(&source, &held, &why), OK);
            assert_ptr_equal(held.x509, store.x509); /* Nothing is parsed twice. */
        }
        ca_store_release(&held);
        held = store;
        before = wanted;
    }
    ca_store_release(&held);
    test_directory_remove(&scratch);
}

static void test_cas__are_always_those_of_the_files(void **)
{
    for (unsigned seed = 1; seed <= SEEDS_OF(12); seed++) {
        run_ca_history(seed);
    }
}

static void test_cas__of_a_text_are_parsed_once(void **)
{
    for (unsigned set = 0; set < 1u << N_CAS; set++) {
        enum error wanted = set != 0 ? OK : ERROR_INVALID;
        struct ca_store first, second;
        struct buffer text;

        buffer_init(&text, 65536);
        buffer_print(&text, "Our CAs\r\n");
        for (unsigned i = 0; i < N_CAS; i++) {
            buffer_append(&text, (set >> i & 1) ? buffer_view(&cas[i].pem) : BYTES_LITERAL("\n"));
        }
        assert_int_equal(ca_store_of_text(buffer_view(&text), &first, NULL), wanted);
        assert_int_equal(ca_store_of_text(buffer_view(&text), &second, NULL), wanted);
        assert_int_equal(wanted == OK ? trusted_by(&first) : 0, set);
        assert_ptr_equal(first.x509, second.x509);
        ca_store_release(&first);
        ca_store_release(&second);
        buffer_release(&text);
    }
}

/* --- reads ------------------------------------------------------------------------------------ */

static struct secret {
    char name[8];
    unsigned version;
} secrets[N_FILES];

static struct reading {
    struct file_read read;
    const struct secret *secret; /* NULL: the pipe. */
    unsigned version;            /* The secret's version when the read began. */
    bool is_awaited;
} readings[N_READS];

static void change_secret(struct secret *secret)
{
    char text[32];

    snprintf(text, sizeof text, "%s %u\r\n", secret->name, ++secret->version);
    save(secret->name, bytes_of_string(text), false);
}

static void read_cb(struct file_read *read, struct file_copy *copy)
{
    struct reading *reading = container_of(read, struct reading, read);
    const char *text = buffer_string(&copy->text);
    char *end;

    assert_true(reading->is_awaited);
    assert_non_null(reading->secret);
    reading->is_awaited = false;
    assert_int_equal(copy->error, OK);
    assert_memory_equal(text, reading->secret->name, 2);
    assert_in_range(strtoul(text + 3, &end, 10), reading->version, reading->secret->version);
    assert_string_equal(end, "");
}

static void start_reading(uv_loop_t *loop, struct reading *reading, const struct secret *secret)
{
    const struct operator_file file = {FILE_SECRET, scratch.path,
                                       secret != NULL ? secret->name : "pipe", 100};

    reading->secret = secret;
    reading->version = secret != NULL ? secret->version : 0;
    file_read_start(loop, &reading->read, &file, read_cb);
    reading->is_awaited = true;
}

static void cancel_reading(struct reading *reading)
{
    file_read_cancel(&reading->read);
    reading->is_awaited = false;
}

static void run_read_history(unsigned seed)
{
    uv_loop_t loop;

    random_state = seed;
    assert_int_equal(uv_loop_init(&loop), 0);
    for (unsigned step = 0; step < 200; step++) {
        struct reading *reading = &readings[below(N_READS)];
        struct secret *secret = &secrets[below(N_FILES)];
        unsigned action = below(8);

        if (action < 2) {
            change_secret(secret);
        } else if (action == 2) {
            (void)uv_run(&loop, UV_RUN_NOWAIT);
        } else if (action == 3) {
            cancel_reading(reading);
        } else if (!reading->is_awaited) {
            start_reading(&loop, reading, action == 4 ? NULL : secret);
        }
    }
    for (unsigned i = 0; i < N_READS; i++) {
        if (readings[i].secret == NULL) {
            cancel_reading(&readings[i]);
        }
    }
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0); /* It does not wait for the pipe. */
    for (unsigned i = 0; i < N_READS; i++) {
        assert_false(readings[i].is_awaited);
    }
    assert_int_equal(uv_loop_close(&loop), 0);
}

static void test_reads__are_fresh_and_do_not_wait_for_a_file_that_hangs(void **)
{
    test_directory_make(&scratch);
    for (unsigned i = 0; i < N_FILES; i++) {
        snprintf(secrets[i].name, sizeof secrets[i].name, "s%u", i);
        change_secret(&secrets[i]);
    }
    for (unsigned seed = 1; seed <= SEEDS_OF(30); seed++) {
        int pipe;

        assert_int_equal(mkfifo(path_of("pipe"), 0600), 0); /* Opening it waits for a writer. */
        run_read_history(seed);
        pipe = open(path_of("pipe"), O_RDWR);
        assert_int_equal(unlink(path_of("pipe")), 0);
        assert_int_equal(close(pipe), 0);
    }
    test_directory_remove(&scratch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cas__are_always_those_of_the_files),
        cmocka_unit_test(test_cas__of_a_text_are_parsed_once),
        cmocka_unit_test(test_reads__are_fresh_and_do_not_wait_for_a_file_that_hangs),
    };

    make_cas();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
