#include "cli/own_keys.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/json_file.h"
#include "cli/options.h"
#include "cli/report.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* {HOST: {"server", "user", "password", "expires", "ca_file"}}. The name of a job's entry is
 * "HOST JOB", where JOB is from job_name(). */

void own_state_path(const char *name, char path[PATH_MAX])
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

    if (state != NULL && state[0] == '/') {
        snprintf(path, PATH_MAX, "%s/caisson/%s", state, name);
    } else {
        snprintf(path, PATH_MAX, "%s/.local/state/caisson/%s", home != NULL ? home : "", name);
    }
}

/* NULL: the system offers none. */
static const char *runtime_directory(void)
{
    const char *run = getenv("XDG_RUNTIME_DIR");

    return run != NULL && run[0] == '/' && access(run, W_OK) == 0 ? run : NULL;
}

static void own_path(char path[PATH_MAX])
{
    const char *run = runtime_directory();

    if (run != NULL) {
        snprintf(path, PATH_MAX, "%s/caisson/keys.json", run);
    } else {
        own_state_path("keys.json", path);
    }
}

/* --- jobs ------------------------------------------------------------------------------------- */

constexpr int ENTRY_NAME_MAX = 1024;

/* A text that all steps of a CI job share, and no other job on its machine. False: this is no job
 * of a known platform. The jobs of a matrix at GitHub differ only in their runner. */
static bool job_name(char out[DIGEST_TEXT_MAX])
{
    static const char *const variables[] = {"GITHUB_RUN_ID",
                                            "GITHUB_RUN_ATTEMPT",
                                            "GITHUB_JOB",
                                            "RUNNER_NAME",
                                            "CI_JOB_ID",
                                            "BUILDKITE_JOB_ID",
                                            "CIRCLE_WORKFLOW_JOB_ID",
                                            "CIRCLE_NODE_INDEX",
                                            "BUILD_TAG"};
    struct digest digest;
    struct buffer text;
    bool is_job;

    buffer_init(&text, SIZE_MAX / 8);
    for (size_t i = 0; i < sizeof variables / sizeof variables[0]; i++) {
        if (cli_variable(variables[i]) != NULL) {
            buffer_print(&text, "%s=%s\n", variables[i], cli_variable(variables[i]));
        }
    }
    is_job = text.size > 0;
    digest_of(DIGEST_SHA256, buffer_view(&text), &digest);
    digest_format(&digest, out);
    buffer_release(&text);
    return is_job;
}

bool own_key_is_in_job(void)
{
    char job[DIGEST_TEXT_MAX];

    return job_name(job);
}

static void job_entry_name(const char *host, char out[ENTRY_NAME_MAX])
{
    char job[DIGEST_TEXT_MAX];

    (void)job_name(job);
    snprintf(out, ENTRY_NAME_MAX, "%s %s", host, job);
}

/* --- keys ------------------------------------------------------------------------------------- */

char *own_key_host(const char *url)
{
    const char *scheme = strstr(url, "://"), *host = scheme != NULL ? scheme + 3 : url;

    return bytes_to_string(bytes_of(host, strcspn(host, "/")));
}

static char *copy_member(const json_t *object, const char *member)
{
    const char *text = json_member_string(object, member);

    return memory_string(text != NULL ? text : "");
}

static void read_key(const json_t *object, struct own_key *out)
{
    *out = (struct own_key){.server = copy_member(object, "server"),
                            .user = copy_member(object, "user"),
                            .password = copy_member(object, "password"),
                            .expires = copy_member(object, "expires"),
                            .ca_file = copy_member(object, "ca_file")};
}

void own_key_release(struct own_key *key)
{
    if (key->password != NULL) {
        memory_wipe(key->password, strlen(key->password));
    }
    free(key->server);
    free(key->user);
    free(key->password);
    free(key->expires);
    free(key->ca_file);
    *key = (struct own_key){.server = NULL};
}

static bool entry_has_ended(const json_t *object)
{
    struct own_key key;
    bool has_ended;

    read_key(object, &key);
    has_ended = own_key_has_ended(&key);
    own_key_release(&key);
    return has_ended;
}

/* The caller releases them. NULL: there are none, or they cannot be read, which was reported. */
static json_t *read_keys(void)
{
    char path[PATH_MAX];
    json_t *keys = NULL;

    own_path(path);
    return json_file_exists(path) && json_file_read(path, &keys) == CLI_OK ? keys : NULL;
}

/* This job's entry for the host, or else the user's. It is borrowed; NULL: there is none. */
static json_t *find_entry(const json_t *keys, const char *host)
{
    char name[ENTRY_NAME_MAX];

    job_entry_name(host, name);
    return json_object_get(keys, json_object_get(keys, name) != NULL ? name : host);
}

json_t *own_key_users(void)
{
    json_t *users = json_object(), *keys = read_keys(), *object;
    const char *name;

    json_object_foreach(keys, name, object)
    {
        char *host = bytes_to_string(bytes_of(name, strcspn(name, " ")));

        if (find_entry(keys, host) == object && !entry_has_ended(object)) {
            const char *user = json_member_string(object, "user");

            json_object_set_new(users, host, json_string(user != NULL ? user : ""));
        }
        free(host);
    }
    json_decref(keys);
    return users;
}

bool own_key_find(const char *host, struct own_key *out)
{
    json_t *keys = read_keys(), *object = find_entry(keys, host);

    if (object != NULL) {
        read_key(object, out);
    }
    json_decref(keys);
    return object != NULL;
}

bool own_key_is_kept_by_jobs(const char *host)
{
    json_t *keys = read_keys(), *object;
    size_t size = strlen(host);
    bool is_kept = false;
    const char *name;

    json_object_foreach(keys, name, object)
    {
        is_kept = is_kept ||
                  (strncmp(name, host, size) == 0 && name[size] == ' ' && !entry_has_ended(object));
    }
    json_decref(keys);
    return is_kept;
}

bool own_key_has_ended(const struct own_key *key)
{
    uint64_t ends_ms;

    return clock_parse(bytes_of_string(key->expires), &ends_ms) == OK && ends_ms <= clock_wall_ms();
}

/* Returns true if keys has changed. Most jobs never log out, so their expired keys go too. */
static bool set_entry(json_t *keys, const char *host, json_t *key, bool is_for_job)
{
    char own[ENTRY_NAME_MAX];
    const char *name;
    json_t *object;
    void *next;

    job_entry_name(host, own);
    if (key == NULL) {
        return json_object_del(keys, own) == 0 || json_object_del(keys, host) == 0;
    }
    json_object_foreach_safe(keys, next, name, object)
    {
        if (strcmp(name, own) == 0 || (strchr(name, ' ') != NULL && entry_has_ended(object))) {
            (void)json_object_del(keys, name);
        }
    }
    return json_object_set(keys, is_for_job ? own : host, key) == 0;
}

/* Store the host's key, or remove it (NULL). */
static int change(const char *host, json_t *key, bool is_for_job)
{
    char path[PATH_MAX];
    json_t *keys = NULL;
    int lock, code;
    bool is_changed;

    own_path(path);
    code = json_file_lock(path, &lock);
    if (code != CLI_OK) {
        return code;
    }
    code = json_file_read(path, &keys);
    if (code == CLI_OK) {
        is_changed = set_entry(keys, host, key, is_for_job);
        code = is_changed ? json_file_write(path, keys) : CLI_OK;
    }
    json_decref(keys);
    json_file_unlock(lock);
    return code;
}

int own_key_put(const char *host, const struct own_key *key, bool is_of_job)
{
    /* A job with a directory of its own may pass it to a container that lacks the job's variables.
     */
    bool is_shared = runtime_directory() != NULL || cli_variable("XDG_STATE_HOME") == NULL;
    json_t *object = json_pack("{s:s, s:s, s:s, s:s, s:s}", "server", key->server, "user",
                               key->user, "password", key->password, "expires", key->expires,
                               "ca_file", key->ca_file);
    int code = object != NULL ? change(host, object, is_of_job && is_shared && own_key_is_in_job())
                              : cli_fail(CLI_FAILED, "the login for %s is not valid UTF-8", host);

    json_decref(object);
    return code;
}

int own_key_remove(const char *host)
{
    char path[PATH_MAX];

    own_path(path);
    return json_file_exists(path) ? change(host, NULL, false) : CLI_OK;
}

/* The URL without a slash at its end. */
static struct bytes address_of(const char *url)
{
    size_t size = strlen(url);

    return bytes_of(url, size - (size > 0 && url[size - 1] == '/'));
}

static struct {
    char *lender;
    const char *borrower; /* NULL: none. */
} batch;

void own_key_lend(const char *lender, const char *borrower)
{
    free(batch.lender);
    batch.lender = memory_string(lender);
    batch.borrower = borrower;
}

bool own_key_find_at(const char *server, struct own_key *out)
{
    bool is_found;
    char *host;

    if (batch.borrower != NULL && strcmp(server, batch.borrower) == 0) {
        server = batch.lender;
    }
    host = own_key_host(server);
    is_found = own_key_find(host, out);
    free(host);
    if (is_found &&
        (own_key_has_ended(out) || !bytes_equal(address_of(out->server), address_of(server)))) {
        own_key_release(out);
        is_found = false;
    }
    return is_found;
}
