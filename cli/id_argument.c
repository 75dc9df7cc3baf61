#include "cli/id_argument.h"

#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/report.h"

#include <string.h>

constexpr int START_MIN = 4;
constexpr int CHOICES_MAX = 10;

static const char *id_of(const json_t *item, const char *key)
{
    return key != NULL ? cli_text(item, key) : json_is_string(item) ? json_string_value(item) : "";
}

static const char *without_algorithm(const char *id)
{
    return strncmp(id, "sha256:", 7) == 0 || strncmp(id, "sha512:", 7) == 0 ? id + 7 : id;
}

json_t *cli_id_matches(const json_t *list, const char *key, const char *text)
{
    const char *start = without_algorithm(text);
    size_t size = strlen(start);
    json_t *matches = json_array();

    for (size_t i = 0; size >= START_MIN && i < json_array_size(list); i++) {
        json_t *item = json_array_get(list, i);

        if (strncmp(without_algorithm(id_of(item, key)), start, size) == 0) {
            json_array_append(matches, item);
        }
    }
    return matches;
}

static void print_choice(const struct cli_id_kind *kind, const json_t *item)
{
    const char *details[3];

    for (size_t i = 0; i < 3; i++) {
        details[i] = kind->details[i] != NULL ? cli_text(item, kind->details[i]) : "";
    }
    cli_note("  %s  %s  %s  %s", id_of(item, kind->key), details[0], details[1], details[2]);
}

int cli_id_check(const struct cli_id_kind *kind, const char *text, const json_t *matches)
{
    size_t n = json_array_size(matches);

    if (n == 0) {
        return cli_fail(CLI_FAILED, "there is no %s %s: see `caisson %s`", kind->noun, text,
                        kind->lister);
    }
    if (n == 1) {
        return CLI_OK;
    }
    cli_note("%s matches several %ss; specify one of them:", text, kind->noun);
    for (size_t i = 0; i < n && i < CHOICES_MAX; i++) {
        print_choice(kind, json_array_get(matches, i));
    }
    if (n > CHOICES_MAX) {
        cli_note("  and more");
    }
    return CLI_USAGE;
}

int cli_id_find(const struct cli_id_kind *kind, const json_t *list, const char *text, json_t **out)
{
    json_t *matches = cli_id_matches(list, kind->key, text);
    int code = cli_id_check(kind, text, matches);

    *out = code == CLI_OK ? json_array_get(matches, 0) : NULL;
    json_decref(matches);
    return code;
}
