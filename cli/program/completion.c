#include "cli/cli.h"
#include "cli/program/grammar.h"
#include "cli/program/program.h"
#include "cli/program/takes.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

/* `caisson completion SHELL`. A script is a text with lists in it, one row for each command.
 * The shell code in the text decides which words to offer. For names in the registry, it runs
 * complete_line.c. */

constexpr int LISTS = 2;

struct shell {
    const char *name;
    const char *text[LISTS + 1];
    void (*row[LISTS])(const struct cli_command *command); /* The list after text[i], or NULL. */
};

/* Print text for use within single quotes, with a backslash before each character of escaped. */
static void print_quoted(const char *text, const char *escaped, const char *quote)
{
    for (; *text != '\0'; text++) {
        if (*text == '\'') {
            fputs(quote, stdout);
        } else {
            if (strchr(escaped, *text) != NULL) {
                putchar('\\');
            }
            putchar(*text);
        }
    }
}

static bool has_named_arguments(const struct cli_takes *takes)
{
    for (size_t i = 0; i < CLI_ARGUMENTS_MAX; i++) {
        if (takes->arguments[i] != 0) {
            return true;
        }
    }
    return false;
}

/* --- bash ------------------------------------------------------------------------------------- */

static const char bash_begin[] =
    "# Completion of caisson for bash, made by `caisson completion bash`.\n"
    "\n"
    "# What each command takes: words, --flags, --options= with any value, or with these.\n"
    "# NAMES: some of its words are names in the registry.\n"
    "declare -gA _caisson_commands=(\n";

static const char bash_end[] =
    ")\n"
    "\n"
    "# Bash has split the words at : = and @, and replaces only $1 of the last one.\n"
    "_caisson_names()\n"
    "{\n"
    "    local rest=${COMP_LINE:0:COMP_POINT} one name start\n"
    "    local -a typed=()\n"
    "\n"
    "    for one in \"${COMP_WORDS[@]:0:COMP_CWORD + 1}\"; do\n"
    "        if ((${#typed[@]} == 0)) || [[ $rest == [[:blank:]]* ]]; then\n"
    "            typed+=('')\n"
    "        fi\n"
    "        rest=${rest#\"${rest%%[![:blank:]]*}\"}\n"
    "        typed[-1]+=${rest:0:${#one}}\n"
    "        rest=${rest:${#one}}\n"
    "    done\n"
    "    typed=(\"${typed[@]//[\\\"\\']/}\")\n"
    "    typed=(\"${typed[@]/#\\~\\//$HOME/}\")\n"
    "    start=${typed[-1]#--*=}\n"
    "    start=${start%\"$1\"}\n"
    "    while IFS=$'\\t' read -r name one; do\n"
    "        COMPREPLY+=(\"${name#\"$start\"}\")\n"
    "        if [[ $name == *[/:] ]]; then\n"
    "            compopt -o nospace\n"
    "        fi\n"
    "    done < <(command \"${typed[0]}\" help --complete \"${typed[@]:1}\" 2> /dev/null)\n"
    "    ((${#COMPREPLY[@]} > 0))\n"
    "}\n"
    "\n"
    "_caisson()\n"
    "{\n"
    "    local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}\n"
    "    local takes='' words='' names='' one\n"
    "    local -a line=(\"${COMP_WORDS[@]:1:COMP_CWORD - 1}\")\n"
    "\n"
    "    COMPREPLY=()\n"
    "    if [[ $word == '=' ]]; then # --name=\n"
    "        word=''\n"
    "    elif [[ $before == '=' ]]; then # --name=value\n"
    "        before=${COMP_WORDS[COMP_CWORD - 2]}\n"
    "    fi\n"
    "    if ((${#line[@]} == 0)); then\n"
    "        takes='help --help --version'\n"
    "    elif [[ ${line[0]} == help ]]; then\n"
    "        takes='--all --man'\n"
    "        line=(\"${line[@]:1}\")\n"
    "    else\n"
    "        takes=${_caisson_commands[\"${line[0]} "
    "${line[1]-}\"]-${_caisson_commands[${line[0]}]-}}\n"
    "    fi\n"
    "    if [[ $takes == 'NAMES '* ]]; then\n"
    "        takes=${takes#NAMES }\n"
    "        _caisson_names \"${2-}\" && return\n"
    "    fi\n"
    "    for one in \"${!_caisson_commands[@]}\"; do\n"
    "        if ((${#line[@]} == 0)); then\n"
    "            words+=\" ${one%% *}\"\n"
    "        elif ((${#line[@]} == 1)) && [[ $one == \"${line[0]} \"* ]]; then\n"
    "            words+=\" ${one#* }\"\n"
    "        fi\n"
    "    done\n"
    "    for one in $takes; do\n"
    "        if [[ $one == \"$before=\"* ]]; then\n"
    "            one=${one#*=}\n"
    "            case $one in\n"
    "            FILE) compopt -o default ;;\n"
    "            DIRECTORY) compopt -o dirnames ;;\n"
    "            *) mapfile -t COMPREPLY < <(compgen -W \"${one//,/ }\" -- \"$word\") ;;\n"
    "            esac\n"
    "            return\n"
    "        elif [[ $one == -* ]]; then\n"
    "            names+=\" ${one%%=*}\"\n"
    "        else\n"
    "            words+=\" $one\"\n"
    "        fi\n"
    "    done\n"
    "    if [[ $word == -* || -z $words ]]; then\n"
    "        words=$names\n"
    "    fi\n"
    "    mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$word\")\n"
    "}\n"
    "complete -F _caisson caisson\n";

static void bash_row(const struct cli_command *command)
{
    struct cli_takes takes;
    bool has_names;

    cli_takes_read(command, &takes);
    has_names = has_named_arguments(&takes);
    for (size_t i = 0; i < takes.n; i++) {
        has_names = has_names || takes.options[i].names != 0;
    }
    printf("    ['%s']='%s%s%s", command->name, has_names ? "NAMES " : "", takes.words,
           takes.words[0] == '\0' ? "" : " ");
    for (size_t i = 0; i < takes.n; i++) {
        const struct cli_taken *option = &takes.options[i];

        printf("%s%s", option->name, option->value == CLI_VALUE_NONE ? "" : "=");
        if (option->value == CLI_VALUE_FILE || option->value == CLI_VALUE_DIRECTORY) {
            fputs(option->value == CLI_VALUE_FILE ? "FILE" : "DIRECTORY", stdout);
        }
        for (const char *c = option->words; *c != '\0'; c++) {
            putchar(*c == ' ' ? ',' : *c);
        }
        fputs(i + 1 < takes.n ? " " : "'\n", stdout);
    }
}

/* --- zsh -------------------------------------------------------------------------------------- */

static const char zsh_begin[] =
    "#compdef caisson\n"
    "# Completion of caisson for zsh, made by `caisson completion zsh`.\n"
    "_caisson_names() {\n"
    "    local line\n"
    "    local -a whole starts\n"
    "    for line in ${(f)\"$(command \"$typed[1]\" help --complete \"${(@)typed[2,-1]}\" \\\n"
    "        \"$IPREFIX$PREFIX\" 2> /dev/null)\"}; do\n"
    "        line=${${line//:/\\\\:}/$'\\t'/:}\n"
    "        [[ $line == *[/:] ]] && starts+=(\"$line\") || whole+=(\"$line\")\n"
    "    done\n"
    "    _describe name whole -- starts -S ''\n"
    "}\n"
    "_caisson() {\n"
    "    local one name\n"
    "    local -a typed=(\"${(@Q)words[1,CURRENT-1]}\")\n"
    "    typed=(\"${(@)typed/#\\~\\//$HOME/}\")\n"
    "    local -a found takes commands=(\n";

static const char zsh_middle[] =
    "        'help:explain a command'\n"
    "    )\n"
    "\n"
    "    if [[ $words[2] == help ]] && (( CURRENT > 2 )); then\n"
    "        shift words\n"
    "        (( CURRENT-- ))\n"
    "        takes=('--all[list all commands]' '--man[print the manual page]')\n"
    "    fi\n"
    "    for one in $commands; do\n"
    "        name=${one%%:*}\n"
    "        if (( CURRENT == 2 )); then\n"
    "            [[ $name != *' '* ]] || one=\"${name%% *}:several commands\"\n"
    "            (( $found[(I)${name%% *}:*] )) || found+=($one)\n"
    "        elif (( CURRENT == 3 )) && [[ $name == \"$words[2] \"* ]]; then\n"
    "            found+=(${one#* })\n"
    "        fi\n"
    "    done\n"
    "    if [[ $words[CURRENT] != -* ]] && (( $#found )); then\n"
    "        _describe command found\n"
    "    fi\n"
    "    if (( CURRENT == 2 && ! $#takes )); then\n"
    "        _arguments '--help[show the commands and nouns]' '--version[print the version]'\n"
    "        return\n"
    "    fi\n"
    "    if (( $#takes )); then\n"
    "        _arguments $takes\n"
    "        return\n"
    "    fi\n"
    "    name=$words[2]\n"
    "    if (( CURRENT > 3 && $commands[(I)$words[2] $words[3]:*] )); then\n"
    "        name+=\" $words[3]\"\n"
    "        shift words\n"
    "        (( CURRENT-- ))\n"
    "    fi\n"
    "    shift words\n"
    "    (( CURRENT-- ))\n"
    "    case $name in\n";

static const char zsh_end[] = "    esac\n"
                              "    (( ! $#takes )) || _arguments $takes\n"
                              "}\n"
                              "if [[ $funcstack[1] == _caisson ]]; then\n"
                              "    _caisson \"$@\"\n"
                              "else\n"
                              "    compdef _caisson caisson\n"
                              "fi\n";

static void zsh_name(const struct cli_command *command)
{
    printf("        '%s:", command->name);
    print_quoted(command->summary, "\\:", "'\\''");
    printf("'\n");
}

static void zsh_row(const struct cli_command *command)
{
    struct cli_takes takes;

    cli_takes_read(command, &takes);
    printf("    '%s')\n        takes=(\n", command->name);
    for (size_t i = 0; i < takes.n; i++) {
        const struct cli_taken *option = &takes.options[i];
        bool is_long = option->name[1] == '-';

        printf("            '%s%s%s[", option->may_repeat ? "*" : "", option->name,
               is_long && option->value != CLI_VALUE_NONE ? "=" : "");
        print_quoted(option->about, "\\[]:", "'\\''");
        printf("]%s", option->value == CLI_VALUE_NONE ? "" : ":value:");
        switch (option->value) {
        case CLI_VALUE_FILE:
            printf("_files");
            break;
        case CLI_VALUE_DIRECTORY:
            printf("_files -/");
            break;
        case CLI_VALUE_WORDS:
            printf("(%s)", option->words);
            break;
        case CLI_VALUE_ANY:
            printf("%s", option->names != 0 ? "{_caisson_names}" : "");
            break;
        case CLI_VALUE_NONE:
            break;
        }
        printf("'\n");
    }
    /* Without a row for arguments, options after one would not be completed. */
    if (takes.words[0] == '\0') {
        printf("            '*:argument:{%s}'\n",
               has_named_arguments(&takes) ? "_caisson_names" : ":");
    } else {
        printf("            '*:argument:(%s)'\n", takes.words);
    }
    printf("        )\n        ;;\n");
}

/* --- fish ------------------------------------------------------------------------------------- */

static const char fish_begin[] =
    "# Completion of caisson for fish, made by `caisson completion fish`.\n"
    "set -g __caisson_commands \\\n";

static const char fish_middle[] =
    "    help\n"
    "\n"
    "# Whether these are all words so far; help before them does not count.\n"
    "function __caisson_after\n"
    "    set -l line (commandline -opc)[2..]\n"
    "    test \"$line[1]\" = help; and set line $line[2..]\n"
    "    test \"$line\" = \"$argv\"\n"
    "end\n"
    "\n"
    "# Whether the line is about this command.\n"
    "function __caisson_runs\n"
    "    set -l line (commandline -opc)[2..]\n"
    "    if contains -- \"$line[1..2]\" $__caisson_commands\n"
    "        test \"$line[1..2]\" = \"$argv\"\n"
    "    else\n"
    "        test \"$line[1]\" = \"$argv\"\n"
    "    end\n"
    "end\n"
    "\n"
    "# The names in the registry that the word at the cursor may become.\n"
    "function __caisson_names\n"
    "    set -l line (string replace -r -- '^~/' \"$HOME/\" (commandline -opc))\n"
    "    set -l word (commandline -ct | string trim -c '\"\\'')\n"
    "    command -q -- $line[1]; and command $line[1] help --complete $line[2..] \"$word\"\n"
    "end\n"
    "\n"
    "complete -c caisson -f\n"
    "complete -c caisson -n '__caisson_after' -a help -d 'explain a command'\n"
    "complete -c caisson -n '__caisson_after' -l help -d 'show the commands and nouns'\n"
    "complete -c caisson -n '__caisson_after' -l version -d 'print the version'\n"
    "complete -c caisson -n '__caisson_runs help' -l man -d 'print the manual page'\n"
    "complete -c caisson -n '__caisson_runs help' -l all -d 'list all commands'\n";

static void fish_name(const struct cli_command *command)
{
    printf("    '%s' \\\n", command->name);
}

static void fish_option(const struct cli_command *command, const struct cli_taken *option)
{
    bool is_long = option->name[1] == '-';

    printf("complete -c caisson -n '__caisson_runs %s' -%c %s", command->name, is_long ? 'l' : 's',
           option->name + 1 + is_long);
    switch (option->value) {
    case CLI_VALUE_FILE:
        printf(" -r -F");
        break;
    case CLI_VALUE_DIRECTORY:
        printf(" -x -a '(__fish_complete_directories)'");
        break;
    case CLI_VALUE_WORDS:
        printf(" -x -a '%s'", option->words);
        break;
    case CLI_VALUE_ANY:
        printf(" -x%s", option->names != 0 ? " -a '(__caisson_names)'" : "");
        break;
    case CLI_VALUE_NONE:
        break;
    }
    printf(" -d '");
    print_quoted(option->about, "\\", "\\'");
    printf("'\n");
}

static void fish_row(const struct cli_command *command)
{
    const char *space = strchr(command->name, ' ');
    struct cli_takes takes;

    cli_takes_read(command, &takes);
    if (space != NULL) {
        printf("complete -c caisson -n '__caisson_after' -a %.*s -d 'several commands'\n",
               (int)(space - command->name), command->name);
    }
    printf("complete -c caisson -n '__caisson_after %.*s' -a %s -d '",
           space == NULL ? 0 : (int)(space - command->name), command->name,
           space == NULL ? command->name : space + 1);
    print_quoted(command->summary, "\\", "\\'");
    printf("'\n");
    for (size_t i = 0; i < takes.n; i++) {
        fish_option(command, &takes.options[i]);
    }
    if (has_named_arguments(&takes)) {
        printf("complete -c caisson -n '__caisson_runs %s' -a '(__caisson_names)'\n",
               command->name);
    }
    if (takes.words[0] != '\0') {
        printf("complete -c caisson -n '__caisson_runs %s' -a '%s'\n", command->name, takes.words);
    }
}

/* --- all of them ------------------------------------------------------------------------------ */

static const struct shell shells[] = {
    {"bash", {bash_begin, bash_end}, {bash_row}},
    {"zsh", {zsh_begin, zsh_middle, zsh_end}, {zsh_name, zsh_row}},
    {"fish", {fish_begin, fish_middle}, {fish_name, fish_row}},
};

int cli_completion_print(const struct cli_command *commands, const char *shell)
{
    for (size_t i = 0; i < sizeof shells / sizeof shells[0]; i++) {
        struct shell found = shells[i];

        if (strcmp(found.name, shell) != 0) {
            continue;
        }
        for (size_t part = 0; part <= LISTS && found.text[part] != NULL; part++) {
            fputs(found.text[part], stdout);
            for (size_t k = 0; part < LISTS && found.row[part] != NULL && commands[k].name != NULL;
                 k++) {
                if (cli_command_is_offered(&commands[k])) {
                    found.row[part](&commands[k]);
                }
            }
        }
        return CLI_OK;
    }
    return cli_fail(CLI_USAGE, "the shell must be bash, zsh or fish, not '%s'", shell);
}
