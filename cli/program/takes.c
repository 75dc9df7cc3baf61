#include "cli/program/takes.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/options.h"
#include "cli/program/complete_names.h"
#include "cli/program/help.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Parses the --help texts, which have a regular form: "  --config FILE   description" is a row, and
 * an upper-case word after an option is a placeholder for its value. */

#define LOWER "abcdefghijklmnopqrstuvwxyz"

/* --- lists of words --------------------------------------------------------------------------- */

static void add_word(char *words, size_t size, const char *word, size_t word_size)
{
    size_t used = strlen(words);

    CHECK(used + word_size + 2 <= size);
    snprintf(words + used, size - used, "%s%.*s", used == 0 ? "" : " ", (int)word_size, word);
}

/* "json (the default), env or helm" gives "json env helm"; any other text gives "". */
static void read_list(const char *text, char *words, size_t size)
{
    bool has_or = false;

    while (*text != '\0') {
        size_t word = strspn(text, LOWER "_");

        if (word == 0) {
            break;
        }
        add_word(words, size, text, word);
        text += word;
        if (strncmp(text, " (", 2) == 0) {
            text += strcspn(text, ")");
            text += *text == ')';
        }
        if (strncmp(text, " or ", 4) == 0) {
            has_or = true;
            text += 4;
        } else if (strncmp(text, ", ", 2) == 0) {
            text += 2;
        } else {
            break;
        }
    }
    if (*text != '\0' || !has_or) {
        words[0] = '\0';
    }
}

/* --- names in the registry -------------------------------------------------------------------- */

constexpr unsigned SUBJECTS = NAMES_ACCOUNTS | NAMES_GROUP_SUBJECTS;

/* The first row that fits decides. */
static const struct meaning {
    const char *command; /* The start of the name in the synopsis. */
    const char *word;    /* An option, or a placeholder. */
    unsigned names;
} meanings[] = {
    {"", "--pipeline", NAMES_PIPELINES},
    {"", "--stage", NAMES_STAGES},
    {"", "--repository", NAMES_REPOSITORIES},
    {"", "--person", NAMES_ACCOUNTS},
    {"", "--actor", NAMES_ACCOUNTS},
    {"", "--account", NAMES_ACCOUNTS},
    {"group ", "--member", SUBJECTS},
    {"group ", "--add-member", SUBJECTS},
    {"group ", "--remove-member", SUBJECTS},
    {"group create", "NAME", 0},
    {"group ", "NAME", NAMES_GROUPS},
    {"pipeline create", "NAME", 0},
    {"pipeline ", "NAME", NAMES_PIPELINES},
    {"robot create", "NAME", 0},
    {"robot ", "NAME", NAMES_ROBOTS},
    {"user create", "NAME", 0},
    {"user ", "NAME", NAMES_ACCOUNTS},
    {"webhook create", "NAME", 0},
    {"webhook ", "NAME", NAMES_WEBHOOKS},
    {"hold ", "ID", NAMES_HOLDS},
    {"scanner ", "ACCOUNT", NAMES_ACCOUNTS},
    {"access why", "USER", NAMES_ACCOUNTS},
    {"repository rename", "FROM", NAMES_REPOSITORIES},
    {"stage diff", "FROM", NAMES_STAGES},
    {"stage diff", "TO", NAMES_STAGES},
    {"promotion receipt", "ID", NAMES_PROMOTIONS},
    {"promotion show", "PROMOTION", NAMES_PROMOTIONS},
    {"promotion why", "PROMOTION", NAMES_PROMOTIONS},
    {"", "PROMOTION", NAMES_OPEN_PROMOTIONS},
    {"", "IMAGE", NAMES_IMAGES},
    {"", "REPOSITORY:TAG", NAMES_IMAGES},
    {"", "REPOSITORY", NAMES_REPOSITORIES},
    {"", "STAGE", NAMES_STAGES},
    {"", "SUBJECT", SUBJECTS},
};

/* The first line of a --help, from the command's name on. Short forms share that of the long. */
static struct bytes synopsis_of(const struct cli_command *command)
{
    static const char start[] = "Usage: caisson ";
    const char *at = strstr(command->usage, start);

    return at == NULL ? BYTES_NONE
                      : bytes_of(at + strlen(start), strcspn(at + strlen(start), "\n"));
}

/* word: an option, or a placeholder such as "[STAGE|IMAGE]". */
static unsigned names_of(struct bytes synopsis, struct bytes word)
{
    unsigned names = 0;

    for (size_t at = 0, end; at < word.size; at = end + 1) {
        for (end = at; end < word.size && strchr("[]|.", word.data[end]) == NULL; end++) {
        }
        for (size_t i = 0; i < sizeof meanings / sizeof meanings[0]; i++) {
            if (bytes_equal_string(bytes_slice(word, at, end - at), meanings[i].word) &&
                bytes_starts_with(synopsis, bytes_of_string(meanings[i].command))) {
                names |= meanings[i].names;
                break;
            }
        }
    }
    return names;
}

/* The arguments stand between the command's name and its first option. */
static void read_arguments(struct bytes synopsis, unsigned arguments[CLI_ARGUMENTS_MAX])
{
    size_t n = 0, n_optional = 0;

    for (struct bytes rest = synopsis; rest.size > 0 && n < CLI_ARGUMENTS_MAX;) {
        ptrdiff_t space = bytes_find(rest, ' ');
        struct bytes word = space < 0 ? rest : bytes_slice(rest, 0, (size_t)space);
        bool is_optional = bytes_starts_with(word, BYTES_LITERAL("["));
        bool repeats = bytes_find(word, '.') >= 0;

        rest = space < 0 ? BYTES_NONE : bytes_slice(rest, word.size + 1, rest.size);
        if (word.size <= is_optional || islower(word.data[0])) {
            continue;
        }
        if (word.data[is_optional] == '-') {
            return;
        }
        for (size_t i = n - n_optional; i < (repeats ? CLI_ARGUMENTS_MAX : n + 1); i++) {
            arguments[i] |= names_of(synopsis, word);
        }
        n++;
        n_optional += is_optional;
    }
}

/* --- rows of --help --------------------------------------------------------------------------- */

/* The column where a row's description begins, after the first two consecutive spaces; 0: not a
 * row. */
static size_t description_column(const char *line)
{
    size_t size = strcspn(line, "\n"), head = strspn(line, " ");

    for (size_t i = head; head >= 2 && i + 2 < size; i++) {
        if (line[i] == ' ' && line[i + 1] == ' ') {
            return i + strspn(line + i, " ");
        }
    }
    return 0;
}

/* The description of the row at line, with its continuation lines, up to a semicolon. */
static void read_description(const char *line, char *out, size_t size)
{
    size_t column = description_column(line), used = 0;

    while (column > 0 && strcspn(line, "\n") > column && used + 1 < size) {
        size_t rest = strcspn(line + column, ";\n");

        used += (size_t)snprintf(out + used, size - used, "%s%.*s", used == 0 ? "" : " ", (int)rest,
                                 line + column);
        if (line[column + rest] != '\n') {
            break;
        }
        line += column + rest + 1;
        if (strspn(line, " ") != column) {
            break;
        }
    }
}

/* The next occurrence of an option in text that is not part of a longer one; NULL: none. */
static const char *find_option(const char *text, const char *name)
{
    size_t size = strlen(name);

    for (const char *at = strstr(text, name); at != NULL; at = strstr(at + 1, name)) {
        bool begins = at == text || (at[-1] != '-' && !isalnum((unsigned char)at[-1]));

        if (begins && at[size] != '-' && !isalnum((unsigned char)at[size])) {
            return at;
        }
    }
    return NULL;
}

/* Read the placeholder of the option's value: "FILE", "text|json|html". */
static void read_value(struct cli_taken *option, struct bytes synopsis, const char *after)
{
    size_t size = *after == ' ' ? strcspn(after + 1, " ],:\n") : 0;
    const char *value = after + 1;

    if (size == 0 || option->value != CLI_VALUE_ANY) {
        return;
    }
    if (memchr(value, '|', size) != NULL && !isupper((unsigned char)value[0])) {
        for (size_t i = 0, word; i < size; i += word + 1) {
            word = strcspn(value + i, "| ],:\n");
            add_word(option->words, sizeof option->words, value + i, word);
        }
        option->value = CLI_VALUE_WORDS;
    } else if (strncmp(value, "FILE", size < 4 ? size : 4) == 0) { /* "F", "FILE|DIR". */
        option->value = CLI_VALUE_FILE;
    } else if (size == 3 && strncmp(value, "DIR", 3) == 0) {
        option->value = CLI_VALUE_DIRECTORY;
    } else {
        option->names |= names_of(synopsis, bytes_of_string(option->name));
        /* In an option, NAME is that of something else than the command's noun. */
        if (strncmp(value, "NAME", 4) != 0) {
            option->names |= names_of(synopsis, bytes_of(value, size));
        }
    }
}

/* The row that describes the option at `at` of text; NULL if that is no row's head. */
static const char *row_of(const char *text, const char *at)
{
    const char *line = at;

    while (line > text && line[-1] != '\n') {
        line--;
    }
    return line[strspn(line, " ")] == '-' && (size_t)(at - line) < description_column(line) ? line
                                                                                            : NULL;
}

bool cli_usage_describes(const char *usage, const char *name)
{
    const char *at = find_option(usage, name);

    while (at != NULL && row_of(usage, at) == NULL) {
        at = find_option(at + 1, name);
    }
    return at != NULL;
}

static void read_option(struct cli_taken *option, struct bytes synopsis, const char *text)
{
    const char *examples = strstr(text, "\nExample");

    for (const char *at = find_option(text, option->name);
         at != NULL && (examples == NULL || at < examples);
         at = find_option(at + 1, option->name)) {
        const char *row = row_of(text, at);

        read_value(option, synopsis, at + strlen(option->name));
        if (option->about[0] == '\0' && row != NULL) {
            read_description(row, option->about, sizeof option->about);
        }
    }
    if (option->value == CLI_VALUE_ANY) {
        read_list(option->about, option->words, sizeof option->words);
        option->value = option->words[0] == '\0' ? CLI_VALUE_ANY : CLI_VALUE_WORDS;
    }
}

/* Known arguments: the first words of rows, as for the kinds of drills. */
static void read_words(const char *text, struct cli_takes *takes)
{
    const char *examples = strstr(text, "\nExample");

    for (const char *at = strchr(text, '\n'); at != NULL && (examples == NULL || at < examples);
         at = strchr(at + 1, '\n')) {
        size_t size = strspn(at + 1, " ") == 2 ? strspn(at + 3, LOWER "-") : 0;

        if (size > 0 && at[3] != '-' && strncmp(at + 3 + size, "  ", 2) == 0) {
            add_word(takes->words, sizeof takes->words, at + 3, size);
        }
    }
}

/* --- the tables ------------------------------------------------------------------------------- */

static void take_tables(const struct cli_action *action, struct cli_takes *takes)
{
    const struct cli_option *tables[CLI_TABLES_MAX];

    cli_option_tables(action, tables);
    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct cli_option *option = tables[i]; option->name != NULL; option++) {
            if (cli_option_find(action, option->name) != option) {
                continue;
            }
            CHECK(takes->n < CLI_TAKES_MAX);
            takes->options[takes->n++] = (struct cli_taken){
                .name = option->name,
                .target = (uintptr_t)option->target,
                .may_repeat = option->kind == CLI_LIST,
                .value = option->kind == CLI_FLAG ? CLI_VALUE_NONE : CLI_VALUE_ANY,
            };
        }
    }
}

/* Copy what is known about one name of an option to its other name: "-f, --file FILE". */
static void share(struct cli_taken *option, const struct cli_taken *other)
{
    if (option->target != other->target) {
        return;
    }
    if (option->value == CLI_VALUE_ANY) {
        option->value = other->value;
        option->names |= other->names;
        memcpy(option->words, other->words, sizeof option->words);
    }
    if (option->about[0] == '\0') {
        memcpy(option->about, other->about, sizeof option->about);
    }
}

/* Remove options that --help does not mention: commands that share a table mention only their
 * own. */
static void drop_untold(const struct cli_command *command, struct cli_takes *takes)
{
    size_t kept = 0;

    for (size_t i = 0; i < takes->n; i++) {
        if (find_option(command->usage, takes->options[i].name) != NULL ||
            find_option(cli_common_usage, takes->options[i].name) != NULL) {
            takes->options[kept++] = takes->options[i];
        }
    }
    takes->n = kept;
}

void cli_takes_read(const struct cli_command *command, struct cli_takes *takes)
{
    struct bytes synopsis = synopsis_of(command);

    *takes = (struct cli_takes){};
    read_arguments(synopsis, takes->arguments);
    take_tables(command->action, takes);
    read_words(command->usage, takes);
    drop_untold(command, takes);
    for (size_t i = 0; i < takes->n; i++) {
        read_option(&takes->options[i], synopsis, command->usage);
        read_option(&takes->options[i], synopsis, cli_common_usage);
    }
    CHECK(takes->n < CLI_TAKES_MAX);
    takes->options[takes->n++] =
        (struct cli_taken){.name = "--help", .about = "show its options and examples"};
    for (size_t i = 0; i < takes->n; i++) {
        for (size_t j = 0; j < takes->n; j++) {
            share(&takes->options[i], &takes->options[j]);
        }
    }
}
