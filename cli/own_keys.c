#include "cli/own_keys.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/json_file.h"
#include "cli/report.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* {HOST: {"server", "user", "password", "expires", "ca_file"}} */

void own_state_path(const char *name, char path[PATH_MAX])
{
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");

    if (state != NULL && state[0] == '/') {
        snprintf(path, PATH_MAX, "%s/caisson/%s", state, name);
    } else {
        snprintf(path, PATH_MAX, "%s/.local/state/caisson/%s", home != NULL ? home : "", name);
    }
}

static void own_path(char path[PATH_MAX])
{
    const char *run = getenv("XDG_RUNTIME_DIR");

    if (run != NULL && run[0] == '/' && access(run, W_OK) == 0) {
        snprintf(path, PATH_MAX, "%s/caisson/keys.json", run);
    } else {
        own_state_path("keys.json", path);
    }
}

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

json_t *own_key_users(void)
{
    json_t *users = json_object(), *keys = NULL, *object;
    char path[PATH_MAX];
    const char *host;

    own_path(path);
    if (json_file_read(path, &keys) != CLI_OK) {
        return users;
    }
    json_object_foreach(keys, host, object)
    {
        struct own_key key;

        read_key(object, &key);
        if (!own_key_has_ended(&key)) {
            json_object_set_new(users, host, json_string(key.user));
        }
        own_key_release(&key);
    }
    json_decref(keys);
    return users;
}

bool own_key_find(const char *host, struct own_key *out)
{
    char path[PATH_MAX];
    json_t *keys = NULL, *object = NULL;

    own_path(path);
    if (json_file_exists(path) && json_file_read(path, &keys) == CLI_OK) {
        object = json_object_get(keys, host);
    }
    if (object != NULL) {
        read_key(object, out);
    }
    json_decref(keys);
    return object != NULL;
}

bool own_key_has_ended(const struct own_key *key)
{
    uint64_t ends_ms;

    return clock_parse(bytes_of_string(key->expires), &ends_ms) == OK && ends_ms <= clock_wall_ms();
}

/* Store the host's key, or remove it (NULL). */
static int change(const char *host, json_t *key)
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
        is_changed =
            (key != NULL ? json_object_set(keys, host, key) : json_object_del(keys, host)) == 0;
        code = is_changed ? json_file_write(path, keys) : CLI_OK;
    }
    json_decref(keys);
    json_file_unlock(lock);
    return code;
}

int own_key_put(const char *host, const struct own_key *key)
{
    json_t *object = json_pack("{s:s, s:s, s:s, s:s, s:s}", "server", key->server, "user",
                               key->user, "password", key->password, "expires", key->expires,
                               "ca_file", key->ca_file);
    int code = object != NULL ? change(host, object)
                              : cli_fail(CLI_FAILED, "the login for %s is not valid UTF-8", host);

    json_decref(object);
    return code;
}

int own_key_remove(const char *host)
{
    char path[PATH_MAX];

    own_path(path);
    return json_file_exists(path) ? change(host, NULL) : CLI_OK;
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
} loan;

void own_key_lend(const char *lender, const char *borrower)
{
    free(loan.lender);
    loan.lender = memory_string(lender);
    loan.borrower = borrower;
}

bool own_key_find_at(const char *server, struct own_key *out)
{
    bool is_found;
    char *host;

    if (loan.borrower != NULL && strcmp(server, loan.borrower) == 0) {
        server = loan.lender;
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
