#include "base/bcrypt.h"
#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "base/text/odd_character.h"
#include "cli/access/harbor_import.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/grants.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/transfer/import.h"
#include "store/catalog/access/account_name.h"

#include <stdio.h>

/* `caisson user import`: the users of another registry, with their passwords. */

constexpr unsigned FILE_MOST = 16 * 1024 * 1024;

static struct {
    const char *file;
    struct cli_list grants;
    struct import_order harbor;
} given;

static const char *const import_usage =
    "Usage: caisson user import --htpasswd FILE [--grant ACTIONS:PATTERN]...\n"
    "       caisson user import --from URL [OPTIONS]\n"
    "\n"
    "  --htpasswd FILE              an htpasswd file ('-' for standard input)\n"
    "  --grant ACTIONS:PATTERN      grant permissions to each user in the file\n"
    "  --from URL                   the URL of a Harbor registry\n"
    "  --source-user NAME           a Harbor administrator\n"
    "  --source-password-file FILE  that user's password ('-' for standard input)\n"
    "  --source-ca-file FILE        the CA of Harbor's TLS certificate\n"
    "  --repositories PATTERN       see `caisson help image import`\n"
    "  --into PREFIX                see `caisson help image import`\n"
    "  --map 'FROM=TO'              see `caisson help image import`\n"
    "\n"
    "With --htpasswd, imports users with their passwords, which must be bcrypt hashes\n"
    "as written by `htpasswd -B`. Lines with other hashes are reported and skipped.\n"
    "Existing users are not changed.\n"
    "\n"
    "With --from, imports users, permissions, robots and quotas from Harbor, and\n"
    "prints the new passwords and keys once. At a terminal, the command first shows\n"
    "the changes and asks for confirmation.\n"
    "\n"
    "Examples:\n"
    "  caisson user import --htpasswd htpasswd --grant 'pull:**'\n"
    "  caisson user import --from https://harbor.example.com --source-user admin \\\n"
    "    --source-password-file harbor.pw --dry-run\n";

struct import {
    struct cli_client client;
    json_t *bindings;
    struct bytes text; /* The whole file. */
    unsigned line, n_new, n_kept, n_refused;
    bool has_named_one, is_dry_run;
};

/* The reason to refuse a hash; NULL: it is accepted. */
static const char *refusal_of(struct bytes hash)
{
    static const struct {
        const char *start, *what;
    } kinds[] = {{"$apr1$", "an MD5 hash"},
                 {"$1$", "an MD5 hash"},
                 {"{SHA}", "a SHA-1 hash"},
                 {"{SSHA}", "a SHA-1 hash"},
                 {"$5$", "a SHA-256 hash"},
                 {"$6$", "a SHA-512 hash"},
                 {"$2", "a bcrypt hash that is damaged, or takes more than a second to check"}};

    if (bcrypt_is_one(hash)) {
        return NULL;
    }
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (bytes_starts_with(hash, bytes_of_string(kinds[i].start))) {
            return kinds[i].what;
        }
    }
    return "an unknown type of hash";
}

/* Send one request. CLI_OK also if the user is refused; other codes mean that further requests
 * would fail, too. */
static int import_user(struct import *import, struct bytes name, struct bytes hash)
{
    char path[160];
    const struct cli_call call = {.method = "PUT",
                                  .path = path,
                                  .body = json_pack("{s:s%, s:O}", "password_hash",
                                                    (const char *)hash.data, hash.size, "bindings",
                                                    import->bindings)};
    struct cli_reply reply;
    int code;

    snprintf(path, sizeof path, "/api/v1/%susers/%.*s/password-hash",
             import->is_dry_run ? "dry-run/" : "", BYTES_ARG(name));
    code = cli_request(&import->client, &call, &reply);
    if (code == CLI_OK && (reply.status == 409 || reply.status == 412)) {
        fprintf(stderr, "%s:%u: the user %.*s already exists, and was not changed\n", given.file,
                import->line, BYTES_ARG(name));
        import->n_kept++;
    } else if (code == CLI_OK) {
        code = cli_reply_check(&reply);
        import->n_new += code == CLI_OK;
        if (code == CLI_OK && !cli_wants_data() && (import->is_dry_run || cli_is_quiet())) {
            cli_line("%s" BYTES_FMT, cli_is_quiet() ? "" : "+ user ", BYTES_ARG(name));
        }
    }
    if (code != CLI_OK && reply.status == 400) {
        import->n_refused++;
        code = CLI_OK;
    }
    cli_reply_release(&reply);
    return code;
}

/* If a line is refused for a character that nobody sees, name that. Once: it may be in each line.
 */
static void name_odd_character(struct import *import, struct bytes line)
{
    struct odd_character odd = odd_character_find(line, 0);
    struct reason what;

    if (odd.kind != ODD_NONE && !import->has_named_one) {
        import->has_named_one = true;
        odd.at += (size_t)(line.data - import->text.data);
        odd_character_describe(import->text, odd, &what);
        cli_note("%s, %s", given.file, what.text);
    }
}

static int import_line(struct import *import, struct bytes line)
{
    ptrdiff_t colon = bytes_find(line, ':'), end;
    struct bytes name, hash;
    const char *refusal;
    bool is_shown;

    if (line.size == 0 || line.data[0] == '#') {
        return CLI_OK;
    }
    name = bytes_trim(bytes_slice(line, 0, colon < 0 ? line.size : (size_t)colon));
    hash = colon < 0 ? BYTES_NONE : bytes_slice(line, (size_t)colon + 1, line.size);
    end = bytes_find(hash, ':'); /* Some programs write more fields after the hash. */
    hash = bytes_trim(bytes_slice(hash, 0, end < 0 ? hash.size : (size_t)end));
    refusal = colon < 0 ? "not a line of the form NAME:HASH"
              : !account_name_is_plain(name)
                  ? "a name with characters other than letters, digits and '._-@~'"
                  : refusal_of(hash);
    if (refusal == NULL) {
        return import_user(import, name, hash);
    }
    /* A line without a colon may be a secret, and a name may control a terminal. */
    is_shown = colon >= 0 && account_name_is_valid(name);
    fprintf(stderr, "%s:%u: %.*s%snot imported: this is %s\n", given.file, import->line,
            is_shown ? (int)name.size : 0, (const char *)name.data, is_shown ? " was " : "",
            refusal);
    name_odd_character(import, line);
    import->n_refused++;
    return CLI_OK;
}

static void print_result(const struct import *import)
{
    if (cli_wants_data()) {
        json_t *result = json_pack("{s:I, s:I, s:I}", "imported", (json_int_t)import->n_new, "kept",
                                   (json_int_t)import->n_kept, "not_taken",
                                   (json_int_t)import->n_refused);

        cli_print_data(result);
        json_decref(result);
    }
    if (cli_wants_data() || cli_is_quiet()) {
        return;
    }
    printf("%u user%s %simported", import->n_new, cli_plural(import->n_new),
           import->is_dry_run ? "would be " : "");
    if (import->n_kept > 0) {
        printf(", %u kept", import->n_kept);
    }
    if (import->n_refused > 0) {
        printf(", %u not imported: create them with `caisson user create`", import->n_refused);
    }
    puts("");
}

static int import_all(struct import *import, struct bytes text)
{
    int code = CLI_OK;

    import->text = text;
    while (text.size > 0 && code == CLI_OK) {
        import->line++;
        code = import_line(import, bytes_trim(plain_text_take_line(&text)));
    }
    print_result(import);
    return code != CLI_OK || import->n_refused == 0 ? code : CLI_FAILED;
}

static const struct cli_option options[] = {
    CLI_OPTION("--htpasswd", given.file),
    CLI_OPTION("--grant", given.grants),
    CLI_OPTION("--from", given.harbor.from.location),
    CLI_OPTION("--repositories", given.harbor.only),
    IMPORT_SOURCE_OPTIONS(given.harbor),
    {},
};

static int run_harbor(const struct cli_args *args)
{
    if (given.file != NULL || given.grants.n > 0) {
        return cli_fail(CLI_USAGE, "--from imports users and permissions from Harbor, and cannot "
                                   "be combined with --htpasswd or --grant");
    }
    return harbor_import(args, &given.harbor);
}

static int run_import(const struct cli_args *args)
{
    struct import import = {.client = *args->client, .is_dry_run = args->is_dry_run};
    struct reason why = {""};
    struct buffer content;
    struct bytes text;
    int code;

    if (given.harbor.from.location != NULL) {
        return run_harbor(args);
    }
    if (given.file == NULL) {
        return cli_usage(args);
    }
    import.bindings = cli_grants_read(given.grants.items, given.grants.n);
    if (import.bindings == NULL) {
        return CLI_USAGE;
    }
    code = cli_read_file(given.file, FILE_MOST, &content) == CLI_OK ? CLI_OK : CLI_FAILED;
    text = buffer_view(&content);
    if (code == CLI_OK && plain_text(&text, &why) != OK) {
        code = cli_fail(CLI_FAILED, "%s: %s", given.file, why.text);
    }
    if (code == CLI_OK) {
        code = import_all(&import, text);
    }
    buffer_release(&content);
    json_decref(import.bindings);
    return code;
}

const struct cli_command cli_user_import_commands[] = {
    {"user import", "import users from another registry", import_usage,
     CLI_ACTION(run_import,
                {0, 0, "specify a file with --htpasswd FILE, or a Harbor registry with --from URL"},
                options, .changes = true)},
    {},
};
