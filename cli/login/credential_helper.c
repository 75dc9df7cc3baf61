#include "cli/login/credential_helper.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/login/login.h"
#include "cli/own_keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned INPUT_MAX = 64 * 1024;

bool credential_helper_is_meant(const char *program)
{
    const char *name = strrchr(program, '/');

    return strcmp(name != NULL ? name + 1 : program, "docker-credential-caisson") == 0;
}

/* Read standard input without surrounding white space; the caller releases *out. */
static struct bytes read_input(struct buffer *out)
{
    struct bytes text;
    char piece[4096];
    size_t n;

    buffer_init(out, INPUT_MAX);
    while ((n = fread(piece, 1, sizeof piece, stdin)) > 0) {
        buffer_append(out, bytes_of(piece, n));
    }
    memory_wipe(piece, sizeof piece);
    text = buffer_view(out);
    while (text.size > 0 && text.data[text.size - 1] <= ' ') {
        text.size--;
    }
    return text;
}

/* The host of a URL such as "https://registry.example.com/v2/". */
static char *host_of(struct bytes url)
{
    char *text = bytes_to_string(url), *host = own_key_host(text);

    free(text);
    return host;
}

/* Clients know this exact message, and then continue without a login. */
static int not_found(void)
{
    printf("credentials not found in native keychain\n");
    return CLI_FAILED;
}

static int answer(const char *host, const struct own_key *key)
{
    json_t *body;

    if (own_key_has_ended(key)) {
        printf("the login for %s expired on %s: run `caisson login %s`\n", host, key->expires,
               host);
        return CLI_FAILED;
    }
    body = json_pack("{s:s, s:s, s:s}", "ServerURL", host, "Username", key->user, "Secret",
                     key->password);
    json_dumpf(body, stdout, JSON_COMPACT);
    printf("\n");
    json_decref(body);
    return CLI_OK;
}

static int run_get(void)
{
    struct buffer input;
    char *host = host_of(read_input(&input));
    struct own_key key;
    int code;

    if (own_key_find(host, &key)) {
        code = answer(host, &key);
        own_key_release(&key);
    } else {
        code = not_found();
    }
    buffer_release(&input);
    free(host);
    return code;
}

/* `docker login` calls this with the login that the user typed. */
static int run_store(void)
{
    struct buffer input;
    struct bytes text = read_input(&input);
    struct own_key key = {.server = (char[]){""}, .expires = (char[]){""}, .ca_file = (char[]){""}};
    json_t *body = json_loadb((const char *)text.data, text.size, 0, NULL);
    const char *url = json_member_string(body, "ServerURL");
    const char *user = json_member_string(body, "Username");
    const char *secret = json_member_string(body, "Secret");
    int code = CLI_FAILED;
    char *host;

    if (url == NULL || user == NULL || secret == NULL) {
        printf("store expects {\"ServerURL\", \"Username\", \"Secret\"}\n");
    } else {
        host = own_key_host(url);
        key.user = memory_string(user);
        key.password = memory_string(secret);
        code = own_key_put(host, &key, false);
        memory_wipe(key.password, strlen(secret));
        free(key.password);
        free(key.user);
        free(host);
    }
    memory_wipe(input.data, input.size);
    buffer_release(&input);
    json_decref(body);
    return code;
}

static int run_erase(void)
{
    struct buffer input;
    char *host = host_of(read_input(&input));
    int code = login_end(host);

    buffer_release(&input);
    free(host);
    return code;
}

static int run_list(void)
{
    json_t *list = own_key_users();

    json_dumpf(list, stdout, JSON_COMPACT);
    printf("\n");
    json_decref(list);
    return CLI_OK;
}

int credential_helper_run(int argc, char **argv)
{
    static const struct {
        const char *word;
        int (*run)(void);
    } words[] = {{"get", run_get}, {"store", run_store}, {"erase", run_erase}, {"list", run_list}};

    for (size_t i = 0; argc == 2 && i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(argv[1], words[i].word) == 0) {
            return words[i].run();
        }
    }
    fprintf(stderr,
            "Usage: docker-credential-caisson get | store | erase | list\n"
            "Docker and other clients run this program. To log in, use `caisson login HOST`.\n");
    return CLI_USAGE;
}
