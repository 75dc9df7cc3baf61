#ifndef CLI_RESPELL_H
#define CLI_RESPELL_H

/* The remedies of gates are part of the replicated state and of the API's JSON, so they keep the
 * commands that they were released with. People get today's spellings, here and in the page
 * (node/serve/page/decisions.js). */

#define RESPELLED_MAX 8192

/* The text in storage that lasts until the end of the enclosing block. */
#define CLI_RESPELLED(text) cli_respell(text, (char[RESPELLED_MAX]){0})
/* Returns out, or text itself if that is too long. */
const char *cli_respell(const char *text, char out[RESPELLED_MAX]);

#endif
