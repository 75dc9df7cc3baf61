#ifndef CLI_PROGRAM_GRAMMAR_H
#define CLI_PROGRAM_GRAMMAR_H

/* The nouns and the commands of one word, and how words lead to a command. `commands` is always
 * the result of cli_commands_join(). */

struct cli_command;

/* The first word of commands. Tables are in the order of the help, and end with a row of zeros. */
struct cli_word {
    const char *section; /* Its heading in the help. */
    const char *name;
    /* A noun: what it stands for. A command of one word: what it is short for, or NULL. */
    const char *meaning;
    bool is_common; /* A noun that `caisson --help` explains. */
};

extern const struct cli_word cli_nouns[];
extern const struct cli_word cli_single_words[];

/* The row for the first word of this text; NULL: none. */
const struct cli_word *cli_word_find(const struct cli_word *table, const char *text);

/* The rows of all tables (NULL ends them) in the order of the help, with a row of zeros at the end.
 * The caller free()s them. */
struct cli_command *cli_commands_join(const struct cli_command *const *tables);

/* Do help, completion and suggestions name it? */
bool cli_command_is_offered(const struct cli_command *command);
/* Its second word if the first is this one; otherwise NULL. */
const char *cli_command_verb(const struct cli_command *command, const char *first);
/* The command of exactly these words; second is NULL for one word. NULL: none. */
const struct cli_command *cli_command_named(const struct cli_command *commands, const char *first,
                                            const char *second);

/* The noun that this word stands for, also as a plural or as "repo"; NULL: none with commands. */
const struct cli_word *cli_noun_meant(const struct cli_command *commands, const char *word);
/* "list" for "ls", "delete" for "rm", otherwise the word itself. */
const char *cli_verb_meant(const char *word);
/* The command that a line with these words runs, or NULL. second: NULL if the line ends, or an
 * option follows. */
const struct cli_command *cli_command_meant(const struct cli_command *commands, const char *first,
                                            const char *second);

#endif
