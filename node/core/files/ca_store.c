#include "node/core/files/ca_store.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cache.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "base/tls/tls_pem.h"
#include "base/turn.h"
#include "node/core/files/system_cas.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr size_t TEXT_MAX = 16 * 1024 * 1024;
constexpr unsigned DIRECTORY_MS = 10000;
/* A file system gives the same time to changes that are less than this apart. */
constexpr unsigned SAME_TIME_MS = 2000;
/* A parsed certificate takes about this many times the memory of its PEM text. */
constexpr unsigned PARSED_TIMES = 4;

/* What was found on the disk. */
struct content {
    struct buffer file;
    struct buffer stamp;     /* Changes with the names in the directory. */
    struct buffer directory; /* A name and its text for each file, both ending with a NUL. */
    bool is_stamp_new;       /* The next change may leave the stamp as it is. */
};

/* Entries stay for the life of the process. Their sources come from its settings, so they are
 * few. */
struct entry {
    struct list link;
    char *file, *directory; /* "": none. */
    bool is_lazy;
    struct content content;
    uint64_t directory_due_ms; /* When its files must be read again. */
    STACK_OF(X509) * parsed;   /* The certificates of the file. */
    bool is_whole;             /* None of them is damaged. */
    struct ca_store store;
};

/* It is held for parsing, so that threads do not repeat it, but never while a disk is used. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct list entries = {&entries, &entries};
static _Atomic uint64_t last_version;
static struct cache_kind texts = {.limit = 2 * CACHE_MIB, .n_buckets = 64};

/* --- reading ---------------------------------------------------------------------------------- */

/* Unlike durable_read(), this also reads a pipe, as in `--ca-file <(...)`. */
static enum error read_text(const char *path, struct buffer *out, struct reason *why)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    enum error error = OK;
    uint8_t chunk[65536];
    ssize_t n;

    if (fd < 0) {
        return fail_errno(why, errno, "open %s", path);
    }
    while (error == OK && (n = read(fd, chunk, sizeof chunk)) != 0) {
        if (n > 0) {
            buffer_append(out, bytes_of(chunk, (size_t)n));
        } else if (errno != EINTR) {
            error = fail_errno(why, errno, "read %s", path);
        }
        if (buffer_status(out) != OK) {
            error = fail(why, ERROR_TOO_LARGE, "%s is larger than %zu bytes", path, TEXT_MAX);
        }
    }
    close(fd);
    plain_text_decode(out);
    return error;
}

static void stamp_directories(const char *list, struct content *content)
{
    while (*list != '\0') {
        size_t n = strcspn(list, ":");
        char path[PATH_MAX];
        struct stat status;

        snprintf(path, sizeof path, "%.*s", (int)n, list);
        if (stat(path, &status) == 0) {
            uint64_t changed_ms = (uint64_t)status.st_ctim.tv_sec * 1000;

            buffer_print(&content->stamp, "%llu %lld.%ld;", (unsigned long long)status.st_ino,
                         (long long)status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
            content->is_stamp_new |= clock_wall_ms() - changed_ms < SAME_TIME_MS;
        }
        list += n + (list[n] == ':');
    }
}

static int is_hashed_cb(const struct dirent *entry)
{
    return system_cas_is_hashed_name(entry->d_name);
}

/* Like OpenSSL, this passes over files that cannot be read. */
static void read_directory(const char *directory, struct buffer *out)
{
    struct dirent **names = NULL;
    int n = scandir(directory, &names, is_hashed_cb, alphasort);

    for (int i = 0; i < n; i++) {
        char path[PATH_MAX];
        struct buffer text;

        snprintf(path, sizeof path, "%s/%s", directory, names[i]->d_name);
        buffer_init(&text, TEXT_MAX);
        if (read_text(path, &text, NULL) == OK && text.size + 32 < TEXT_MAX - out->size) {
            buffer_print(out, "%s%c%s%c", names[i]->d_name, 0, buffer_string(&text), 0);
        }
        buffer_release(&text);
        free(names[i]);
    }
    free(names);
}

static void content_release(struct content *content)
{
    buffer_release(&content->file);
    buffer_release(&content->stamp);
    buffer_release(&content->directory);
}

/* --- parsing ---------------------------------------------------------------------------------- */

/* Returns the certificates before the first damaged one. */
static STACK_OF(X509) * parse(struct bytes text, bool *is_whole)
{
    STACK_OF(X509) * all;

    *is_whole = tls_pem_certificates(text, SIZE_MAX, &all, NULL) == OK;
    return all;
}

/* With a name, only those are added that OpenSSL would look for under that name. */
static void add_certificates(X509_STORE *store, const STACK_OF(X509) * all, const char *name)
{
    for (int i = 0; i < sk_X509_num(all); i++) {
        X509 *certificate = sk_X509_value(all, i);

        if (name == NULL || X509_subject_name_hash(certificate) == strtoul(name, NULL, 16)) {
            CHECK(X509_STORE_add_cert(store, certificate) == 1);
        }
    }
}

static void add_directory(X509_STORE *store, const struct content *content)
{
    for (size_t at = 0; at < content->directory.size;) {
        const char *name = (const char *)content->directory.data + at;
        const char *text = name + strlen(name) + 1;

        /* Systems make their bundle from these files. */
        if (strstr(buffer_string(&content->file), text) == NULL) {
            bool is_whole;
            STACK_OF(X509) *all = parse(bytes_of_string(text), &is_whole);

            if (is_whole) {
                add_certificates(store, all, name);
            }
            sk_X509_pop_free(all, X509_free);
        }
        at += strlen(name) + strlen(text) + 2;
    }
}

static X509_STORE *new_store(const STACK_OF(X509) * certificates)
{
    X509_STORE *store = X509_STORE_new();

    CHECK(store != NULL);
    /* As with curl, an issuing CA is enough without its root. */
    CHECK(X509_STORE_set_flags(store, X509_V_FLAG_TRUSTED_FIRST | X509_V_FLAG_PARTIAL_CHAIN) == 1);
    add_certificates(store, certificates, NULL);
    return store;
}

/* Returns NULL if the file is of no use. */
static X509_STORE *make_store(const struct entry *entry, const struct content *content)
{
    X509_STORE *store;

    if (entry->file[0] != '\0' && !entry->is_whole) {
        return NULL;
    }
    store = new_store(entry->parsed);
    add_directory(store, content);
    if (entry->is_lazy && entry->directory[0] != '\0') {
        CHECK(X509_STORE_load_path(store, entry->directory) == 1);
    }
    return store;
}

/* --- the cache, with the lock held ------------------------------------------------------------ */

static struct entry *find_entry(const struct ca_source *source)
{
    const char *file = source->file != NULL ? source->file : "";
    const char *directory = source->directory != NULL ? source->directory : "";
    struct entry *entry;

    LIST_FOR_EACH (item, &entries) {
        entry = container_of(item, struct entry, link);
        if (strcmp(entry->file, file) == 0 && strcmp(entry->directory, directory) == 0 &&
            entry->is_lazy == source->is_lazy) {
            return entry;
        }
    }
    entry = memory_zero(sizeof *entry);
    entry->file = memory_string(file);
    entry->directory = memory_string(directory);
    entry->is_lazy = source->is_lazy;
    list_append(&entries, &entry->link);
    return entry;
}

static bool is_same(const struct buffer *a, const struct buffer *b)
{
    return bytes_equal(buffer_view(a), buffer_view(b));
}

static bool is_current(const struct entry *entry, const struct content *content)
{
    return entry->store.version != 0 && is_same(&entry->content.file, &content->file) &&
           is_same(&entry->content.stamp, &content->stamp) &&
           (entry->directory[0] == '\0' || clock_monotonic_ms() < entry->directory_due_ms);
}

/* Exchanges content with that of the entry. */
static void update(struct entry *entry, struct content *content)
{
    struct content old = entry->content;
    bool is_file_new = entry->store.version == 0 || !is_same(&old.file, &content->file);

    if (is_file_new) {
        sk_X509_pop_free(entry->parsed, X509_free);
        entry->parsed = parse(buffer_view(&content->file), &entry->is_whole);
    }
    /* A lazy store keeps the certificates that it has found, whatever becomes of their files. */
    if (is_file_new || entry->is_lazy || !is_same(&old.directory, &content->directory)) {
        ca_store_release(&entry->store);
        entry->store = (struct ca_store){make_store(entry, content), ++last_version};
    }
    entry->directory_due_ms = content->is_stamp_new ? 0 : clock_monotonic_ms() + DIRECTORY_MS;
    entry->content = *content;
    *content = old;
}

/* --- stores ----------------------------------------------------------------------------------- */

static void find_store(const struct ca_source *source, struct content *content,
                       struct ca_store *out)
{
    struct entry *entry;

    CHECK(pthread_mutex_lock(&lock) == 0);
    entry = find_entry(source);
    if (!is_current(entry, content)) {
        if (source->directory != NULL && !source->is_lazy) {
            CHECK(pthread_mutex_unlock(&lock) == 0);
            read_directory(source->directory, &content->directory);
            CHECK(pthread_mutex_lock(&lock) == 0);
        }
        update(entry, content);
    }
    *out = ca_store_share(&entry->store);
    CHECK(pthread_mutex_unlock(&lock) == 0);
}

enum error ca_store_load(const struct ca_source *source, struct ca_store *out, struct reason *why)
{
    struct content content = {};
    enum error error = OK;

    PRE(!turn_is_on_loop());
    *out = (struct ca_store){};
    buffer_init(&content.file, TEXT_MAX);
    buffer_init(&content.stamp, TEXT_MAX);
    buffer_init(&content.directory, TEXT_MAX);
    if (source->file != NULL) {
        error = read_text(source->file, &content.file, why);
    }
    if (error == OK) {
        stamp_directories(source->directory != NULL ? source->directory : "", &content);
        find_store(source, &content, out);
    }
    if (error == OK && out->x509 == NULL) {
        error = fail(why, ERROR_INVALID,
                     "%s is damaged, or contains no certificate: it must be PEM "
                     "(-----BEGIN CERTIFICATE), saved as UTF-8",
                     source->file);
    }
    content_release(&content);
    return error;
}

static void release_cb(void *store)
{
    ca_store_release(store);
}

/* Returns NULL if the text has no certificate. Stored texts may be damaged after the first. */
static X509_STORE *make_store_of_text(struct bytes pem)
{
    bool is_whole;
    STACK_OF(X509) *all = parse(pem, &is_whole);
    X509_STORE *store = sk_X509_num(all) > 0 ? new_store(all) : NULL;

    sk_X509_pop_free(all, X509_free);
    return store;
}

enum error ca_store_of_text(struct bytes pem, struct ca_store *out, struct reason *why)
{
    const struct cache_key key = {.name = pem};
    struct ca_store *cached;

    PRE(pem.size > 0);
    cached = cache_find(cache_shared(&texts), key);
    if (cached == NULL) {
        cached = cache_value_new(sizeof *cached, release_cb);
        *cached = (struct ca_store){make_store_of_text(pem), ++last_version};
        cache_add(cache_shared(&texts), key, cached, PARSED_TIMES * pem.size);
    }
    *out = ca_store_share(cached);
    cache_value_release(cached);
    return out->x509 != NULL
               ? OK
               : fail(why, ERROR_INVALID,
                      "the CA file contains no certificate (PEM: -----BEGIN CERTIFICATE)");
}

enum error ca_store_check_text(struct bytes pem, struct reason *why)
{
    struct ca_store store = {};
    enum error error = pem.size > 0 ? ca_store_of_text(pem, &store, why) : OK;

    ca_store_release(&store);
    return error;
}

struct ca_store ca_store_share(const struct ca_store *store)
{
    CHECK(store->x509 == NULL || X509_STORE_up_ref(store->x509) == 1);
    return *store;
}

void ca_store_release(struct ca_store *store)
{
    X509_STORE_free(store->x509);
    *store = (struct ca_store){};
}
