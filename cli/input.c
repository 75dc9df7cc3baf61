#include "cli/input.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/password.h"
#include "base/plain_text.h"
#include "base/text/odd_character.h"
#include "cli/cli.h"
#include "cli/report.h"
#include "node/core/secret_file.h"
#include "node/core/yaml_json.h"
#include "promotion/policy/pipeline.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

constexpr int SECRET_MAX = 12288; /* The secrets of cloud providers have several KiB. */
/* In UTF-16, with mark and line end. */
constexpr size_t SECRET_FILE_MAX = (size_t)2 * (SECRET_MAX + 8);
constexpr unsigned PEM_SENT_MAX = 64 * 1024;

/* Input of commands: files and standard input. */

/* Reads no further than one line, because somebody may be typing it. Nobody types UTF-16, where the
 * byte of a line end also occurs inside of letters. */
static void read_line(FILE *file, struct buffer *out)
{
    int byte = 0;

    while (out->size < out->limit && (byte != '\n' || plain_text_is_utf16(buffer_view(out))) &&
           (byte = getc(file)) != EOF) {
        buffer_append_byte(out, (uint8_t)byte);
    }
}

/* A secret may have any bytes. These would make a login fail for no reason that anybody sees. */
static void note_odd_character(const char *path, struct bytes secret)
{
    struct odd_character odd = odd_character_find(secret, 0);
    struct reason what;

    while (odd.kind == ODD_QUOTE || odd.kind == ODD_DASH) {
        odd = odd_character_find(secret, odd.at + odd.size);
    }
    if (odd.kind != ODD_NONE) {
        odd_character_describe(secret, odd, &what);
        cli_note("%s, %s, unless it is part of the secret", path, what.text);
    } else if (bytes_trim(secret).size < secret.size) { /* As `echo secret > file` of cmd.exe. */
        cli_note("%s has whitespace around the secret, which is treated as part of the secret",
                 path);
    }
}

char *cli_read_secret(const char *path)
{
    bool is_input = strcmp(path, "-") == 0;
    FILE *file = is_input ? stdin : fopen(path, "re");
    struct reason why = {""};
    struct buffer line;
    struct bytes text;
    char *secret = NULL;

    if (file == NULL) {
        cli_fail(CLI_FAILED, "cannot open %s: %m", path);
        return NULL;
    }
    buffer_init(&line, SECRET_FILE_MAX);
    buffer_reserve(&line, SECRET_FILE_MAX); /* Growing would leave copies. */
    read_line(file, &line);
    if (!is_input) {
        fclose(file);
    }
    plain_text_decode(&line);
    text = buffer_view(&line);
    if (plain_text_line(&text, &why) != OK) {
        cli_fail(CLI_FAILED, "%s: %s", path, why.text);
    } else if (text.size == 0 || text.size > SECRET_MAX) {
        cli_fail(CLI_FAILED, "%s must contain a secret of 1 to 12,288 bytes in its first line",
                 path);
    } else {
        note_odd_character(path, text);
        secret = bytes_to_string(text);
    }
    secret_release(&line);
    return secret;
}

char *cli_read_new_password(const char *path)
{
    char *password = cli_read_secret(path);

    if (password != NULL && strlen(password) > PASSWORD_SIZE_MAX) {
        cli_fail(CLI_FAILED, "%s must contain a password of 1 to 1,024 bytes in its first line",
                 path);
        memory_wipe(password, strlen(password));
        free(password);
        return NULL;
    }
    return password;
}

int cli_read_file(const char *path, size_t limit, struct buffer *out)
{
    bool is_input = strcmp(path, "-") == 0;
    FILE *file = is_input ? stdin : fopen(path, "re");
    char piece[4096];
    bool is_bad;
    size_t n;

    buffer_init(out, limit);
    if (file == NULL) {
        return cli_fail(CLI_USAGE, "cannot open %s: %m", path);
    }
    do {
        n = fread(piece, 1, sizeof piece, file);
        buffer_append(out, bytes_of(piece, n));
    } while (n == sizeof piece && buffer_status(out) == OK);
    is_bad = ferror(file) != 0;
    if (!is_input) {
        (void)fclose(file);
    }
    if (is_bad) {
        return cli_fail(CLI_USAGE, "cannot read %s", path);
    }
    if (buffer_status(out) != OK) {
        return cli_fail(CLI_USAGE, "%s is larger than %zu bytes", path, limit);
    }
    plain_text_decode(out);
    return CLI_OK;
}

static struct yaml_json read_yaml(const char *path)
{
    struct reason why = {""};
    struct yaml_json file = {};
    struct buffer text;

    if (cli_read_file(path, PIPELINE_SIZE_MAX, &text) == CLI_OK &&
        yaml_json_read(path, buffer_view(&text), YAML_READ_ONE, &file, &why) != OK) {
        (void)cli_fail(CLI_USAGE, "%s, %s", path, why.text);
    }
    buffer_release(&text);
    return file;
}

json_t *cli_read_yaml(const char *path)
{
    struct yaml_json file = read_yaml(path);

    json_decref(file.written);
    return file.typed;
}

json_t *cli_read_yaml_texts(const char *path)
{
    struct yaml_json file = read_yaml(path);

    json_decref(file.typed);
    return file.written;
}

bool cli_is_regular(const char *path)
{
    struct stat status;

    return strcmp(path, "-") != 0 && stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

bool cli_add_secret(json_t *body, const char *key, const char *path)
{
    char *secret = cli_read_secret(path);
    json_t *value;

    if (secret == NULL) {
        return false;
    }
    value = json_string(secret); /* NULL unless the secret is UTF-8. */
    if (value == NULL) {
        cli_fail(CLI_USAGE,
                 "%s is not valid UTF-8, which clients use for passwords: save the file as UTF-8",
                 path);
    }
    memory_wipe(secret, strlen(secret));
    free(secret);
    return json_object_set_new(body, key, value) == 0;
}

bool cli_add_pem(json_t *body, const char *key, const char *path)
{
    json_t *value = NULL;
    struct buffer file;

    if (cli_read_file(path, PEM_SENT_MAX, &file) == CLI_OK) {
        value = bytes_find(buffer_view(&file), '\0') < 0 ? json_string(buffer_string(&file)) : NULL;
        if (value == NULL) {
            cli_fail(CLI_USAGE, "%s is not a PEM file: it is binary (DER), or not UTF-8", path);
        }
    }
    buffer_release(&file);
    return json_object_set_new(body, key, value) == 0;
}
