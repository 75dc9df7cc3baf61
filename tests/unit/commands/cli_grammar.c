/* The grammar of the command line, checked on every row of the tables of commands: who knows one
 * noun knows them all. A command that fails here needs another name, seldom a longer list. */

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/program/grammar.h"
#include "cli/program/tables.h"
#include "cli/program/takes.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int COLUMNS = 80;
constexpr int SUMMARY_MAX = 56;
constexpr int EXAMPLE_MAX = 1024;
constexpr int WORDS_MAX = 64;

/* Lists have a comma before and after each entry. */

static const char verbs_that_read[] =
    ",list,show,test,verify,why,history,diff,export,lint,lockfile,receipt,status,tags,"
    "client-config,schema,worker,report,";
static const char verbs_that_change[] =
    ",create,update,delete,run,apply,import,restore,rename,expire,approve,reject,cancel,override,"
    "rollback,freeze,unfreeze,block,unblock,quarantine,unquarantine,link,unlink,grant,revoke,deny,"
    "rotate,forget,refresh,resend,init,join,move,recover,transfer-leader,sync,prune,take-over,"
    "switch-over,prepare,repair,withdraw,reinstate,";
static const char nouns_of_settings[] =
    ",user,group,robot,directory,issuer,trust,remote,mirror,virtual,retention,quota,cache,"
    "replication,webhook,";
/* Another option means the same in every command: --for, --reason, --force. */
static const char banned_options[] =
    ",--expires,--ttl,--token-ttl,--in,--alias-for,--comment,--text,--description,--only,--key,"
    "--lose-data,--overwrite,--members,--claims,--check,--lift,--list,--never,";
/* Here, --dry-run and --for would mislead. */
static const char kept_options[] =
    ",serve --check,tag expire --never,cluster init --token-ttl,cluster recover --token-ttl,backup "
    "restore --token-ttl,";

static struct cli_command *commands;
static size_t faults;

/* Go on after a fault, so that one run shows all. */
static void expect(bool holds, const char *name, const char *fault, const char *detail)
{
    if (!holds) {
        print_message("%s: %s %s\n", name, fault, detail);
        faults++;
    }
}

static void assert_no_faults(void)
{
    size_t found = faults;

    faults = 0;
    assert_int_equal(found, 0);
}

static bool is_in(const char *list, const char *entry)
{
    char text[100];

    snprintf(text, sizeof text, ",%s,", entry);
    return strstr(list, text) != NULL;
}

static const struct cli_command *find(const char *name)
{
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        if (strcmp(command->name, name) == 0) {
            return command;
        }
    }
    return NULL;
}

/* Its last word, or that of its long form. */
static const char *verb_of(const struct cli_command *command)
{
    const struct cli_word *single = cli_word_find(cli_single_words, command->name);
    const char *name = single != NULL && single->meaning != NULL ? single->meaning : command->name;
    const char *space = strchr(name, ' ');

    return space != NULL ? space + 1 : name;
}

static void test_cli_tables__every_command_is_a_noun_and_a_verb(void **)
{
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        const char *name = command->name, *verb = verb_of(command);

        expect(find(name) == command, name, "has two rows", "");
        if (!cli_command_is_offered(command)) {
            continue;
        }
        if (strchr(name, ' ') == NULL) {
            expect(cli_word_find(cli_single_words, name) != NULL || strcmp(name, "completion") == 0,
                   name, "is not in cli_single_words", "");
        } else {
            expect(cli_word_find(cli_nouns, name) != NULL, name, "has no known noun", "");
            expect(is_in(verbs_that_read, verb) || is_in(verbs_that_change, verb), name,
                   "has no known verb", "");
        }
    }
    assert_no_faults();
}

static void test_cli_tables__every_word_of_the_first_screen_leads_somewhere(void **)
{
    for (const struct cli_word *noun = cli_nouns; noun->name != NULL; noun++) {
        expect(cli_noun_meant(commands, noun->name) == noun, noun->name, "has no commands", "");
    }
    for (const struct cli_word *word = cli_single_words; word->name != NULL; word++) {
        const struct cli_command *command = find(word->name);
        const struct cli_command *whole = word->meaning != NULL ? find(word->meaning) : command;

        if (command == NULL || whole == NULL) {
            expect(false, word->name, "or its long form is missing", "");
            continue;
        }
        for (const struct cli_option *option = whole->action->options;
             option != NULL && option->name != NULL; option++) {
            expect(cli_option_find(command->action, option->name) != NULL, word->name, "lacks",
                   option->name);
        }
    }
    assert_no_faults();
}

static void test_cli_tables__nouns_of_settings_have_all_five_verbs(void **)
{
    static const char *const verbs[] = {"list", "show", "create", "update", "delete"};

    for (const struct cli_word *noun = cli_nouns; noun->name != NULL; noun++) {
        for (size_t i = 0; i < 5 && is_in(nouns_of_settings, noun->name); i++) {
            const struct cli_command *command = cli_command_named(commands, noun->name, verbs[i]);

            expect(command != NULL && cli_command_is_offered(command), noun->name, "lacks",
                   verbs[i]);
        }
    }
    assert_no_faults();
}

static void test_cli_tables__options_are_the_same_everywhere(void **)
{
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        const struct cli_action *action = command->action;
        const char *name = command->name;

        if (!cli_command_is_offered(command)) {
            continue;
        }
        /* It only reads the cluster, but can show what it would write. */
        expect(action->changes == is_in(verbs_that_change, verb_of(command)) ||
                   strcmp(name, "image export") == 0,
               name, "and its verb disagree about --dry-run and --yes", "");
        expect(action->has_no_results ==
                   is_in(",serve,scan worker,completion,cluster prepare,", name),
               name, "is wrong about -o and -q", "");
        for (const struct cli_option *option = action->options;
             option != NULL && option->name != NULL; option++) {
            expect(!is_in(",--dry-run,--yes,-y,--quiet,-q,", option->name), name,
                   "hides the common option", option->name);
            expect(!is_in(banned_options, option->name) ||
                       is_in(kept_options, CLI_PATH("%s %s", name, option->name)),
                   name, "offers the banned option", option->name);
        }
    }
    assert_no_faults();
}

static bool help_shows_duration(const char *usage, const char *option)
{
    static const char *const placeholders[] = {"DURATION", "TIME", "AGE"};

    for (size_t i = 0; i < sizeof placeholders / sizeof placeholders[0]; i++) {
        char row[100];

        snprintf(row, sizeof row, "%s %s", option, placeholders[i]);
        if (strstr(usage, row) != NULL) {
            return true;
        }
    }
    return false;
}

static void test_cli_tables__rows_and_help_agree_on_durations(void **)
{
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        const struct cli_option *option = command->action->options;

        for (; cli_command_is_offered(command) && option != NULL && option->name != NULL;
             option++) {
            expect(option->is_duration == help_shows_duration(command->usage, option->name),
                   command->name,
                   "has a duration in only one of its row and its help:", option->name);
        }
    }
    assert_no_faults();
}

static void test_cli_tables__help_has_one_form_and_fits_a_terminal(void **)
{
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        const char *name = command->name, *usage = command->usage;

        for (const char *line = usage; *line != '\0';) {
            size_t size = strcspn(line, "\n");

            if (size > COLUMNS || line[size] != '\n') {
                expect(false, name, "has a line that is too long, or has no end", "");
                break;
            }
            line += size + 1;
        }
        expect(strlen(command->summary) <= SUMMARY_MAX, name, "has a long summary", "");
        expect(strncmp(usage, "Usage: caisson ", 15) == 0, name, "has no synopsis", "");
        expect(strstr(usage, "\nExample") != NULL, name, "has no example", "");
        expect(strstr(usage, "CLIENT OPTIONS") == NULL, name, "names common options", "");
    }
    assert_no_faults();
}

/* --- examples --------------------------------------------------------------------------------- */

/* Split a command of a shell into words, which are stored in `room`. It ends with its line, or at a
 * pipe, a redirection or a comment. */
static size_t split(const char *text, char room[EXAMPLE_MAX], const char *words[WORDS_MAX])
{
    size_t n = 0, used = 0;
    char quote = '\0';

    for (;;) {
        text += strspn(text, " ");
        if (strncmp(text, "\\\n", 2) == 0) {
            text += 2;
            continue;
        }
        if (strchr("\n|<>#;&)", *text) != NULL) {
            return n;
        }
        assert_true(n < WORDS_MAX);
        words[n++] = room + used;
        for (; *text != '\0' && (quote != '\0' || strchr(" \n)", *text) == NULL); text++) {
            assert_true(used + 2 < EXAMPLE_MAX);
            if (*text == quote) {
                quote = '\0';
            } else if (quote == '\0' && strchr("'\"(", *text) != NULL) {
                quote = *text == '(' ? (char)')' : *text;
            } else {
                room[used++] = *text;
            }
        }
        room[used++] = '\0';
    }
}

/* text: what follows "caisson ". */
static void check_example(const char *name, const char *text)
{
    char room[EXAMPLE_MAX];
    const char *words[WORDS_MAX] = {""};
    size_t n = split(text, room, words), arguments = 0;
    const struct cli_command *command =
        cli_command_meant(commands, words[0], n > 1 && words[1][0] != '-' ? words[1] : NULL);

    if (command == NULL) {
        expect(false, name, "has an example of no command:", words[0]);
        return;
    }
    for (size_t i = strchr(command->name, ' ') != NULL ? 2 : 1; i < n; i++) {
        const struct cli_option *option = cli_option_find(command->action, words[i]);

        if (words[i][0] != '-' || words[i][1] == '\0') {
            arguments++;
        } else if (option == NULL) {
            expect(false, name, "has an example with the option", words[i]);
        } else if (option->kind != CLI_FLAG && strchr(words[i], '=') == NULL) {
            i++;
            expect(i < n, name, "has an example without a value for", option->name);
        }
    }
    expect(arguments >= command->action->arity.least && arguments <= command->action->arity.most,
           name, "has an example with wrong arguments for", command->name);
}

static void test_cli_tables__examples_are_valid_command_lines(void **)
{
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        const char *at = strstr(command->usage, "\nExample");

        while (at != NULL && (at = strstr(at + 1, "caisson ")) != NULL) {
            if (strncmp(at - 3, "\n  ", 3) == 0 || strncmp(at - 2, "| ", 2) == 0 || at[-1] == '(') {
                check_example(command->name, at + strlen("caisson "));
            }
        }
    }
    assert_no_faults();
}

/* --- aliases ---------------------------------------------------------------------------------- */

static void test_cli_command_meant__takes_plurals_and_short_verbs(void **)
{
    static const char *const lines[][3] = {
        {"repo", "ls", "repository list"},
        {"repositories", "rm", "repository delete"},
        {"aliases", "list", "alias list"},
        {"uploads", "ls", "upload list"},
        {"uploads", NULL, ""},
        {"uploads", "cancel", ""},
        {"gc", NULL, ""},
        {"gc", "run", "gc run"},
        {"gc", "rum", ""},
        {"drill", "ls", "drill list"},
        {"drill", "pause", ""},
        {"search", "ls", "search"},
        {"users", "add", ""},
        {"user list", NULL, ""},
        {"", "", ""},
    };

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        const struct cli_command *command = cli_command_meant(commands, lines[i][0], lines[i][1]);

        assert_string_equal(command != NULL ? command->name : "", lines[i][2]);
    }
}

static int setup(void **)
{
    commands = cli_commands_join(cli_tables);
    return 0;
}

static int teardown(void **)
{
    free(commands);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cli_tables__every_command_is_a_noun_and_a_verb),
        cmocka_unit_test(test_cli_tables__every_word_of_the_first_screen_leads_somewhere),
        cmocka_unit_test(test_cli_tables__nouns_of_settings_have_all_five_verbs),
        cmocka_unit_test(test_cli_tables__options_are_the_same_everywhere),
        cmocka_unit_test(test_cli_tables__rows_and_help_agree_on_durations),
        cmocka_unit_test(test_cli_tables__help_has_one_form_and_fits_a_terminal),
        cmocka_unit_test(test_cli_tables__examples_are_valid_command_lines),
        cmocka_unit_test(test_cli_command_meant__takes_plurals_and_short_verbs),
    };

    return cmocka_run_group_tests(tests, setup, teardown);
}
