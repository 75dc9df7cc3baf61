#ifndef CLI_LOGIN_BROWSER_H
#define CLI_LOGIN_BROWSER_H

/* The user's browser: from the variable BROWSER, or else the desktop's default.
 *
 * BROWSER is a list of commands separated by ':', in order of preference: "firefox:w3m -o x=1 %s".
 * Words end at spaces. %s is the address, which comes last if there is no %s; %c is a ':' and %% a
 * '%'. No shell reads it. */

constexpr int BROWSER_WORDS_MAX = 16;
constexpr unsigned BROWSER_COMMAND_MAX = 8192;

struct browser_command {
    char text[BROWSER_COMMAND_MAX];     /* The words, each with a NUL. */
    char *words[BROWSER_WORDS_MAX + 1]; /* Point into text; for execvp(), with NULL at the end. */
};

/* Take the next command off the list and insert the address. Skips commands that are too long.
 * False: the list is empty. Pure. */
bool browser_next(const char **list, const char *url, struct browser_command *out);

/* Can this machine show a web page? */
bool browser_is_there(void);
/* Open the address in the first browser of the list that starts. Does not wait for the browser. */
void browser_open(const char *url);

#endif
