#ifndef CLI_PROGRAM_TOPICS_H
#define CLI_PROGRAM_TOPICS_H

/* `caisson help TOPIC`: help that is not about one command. Each line has at most 80 columns. */

struct cli_topic {
    const char *name, *summary;
    void (*print)(void);
};

/* Ends with a row of zeros. */
extern const struct cli_topic cli_topics[];
/* The topic of this name, which may lack its final "s"; NULL: none. */
const struct cli_topic *cli_topic_named(const char *name);

#endif
