#ifndef CLI_PROMOTION_TAG_MOVE_H
#define CLI_PROMOTION_TAG_MOVE_H

/* The move of a tag as one line for people: "prod/web stable: 3.8.0 -> 3.7.0". */

constexpr int CLI_TAG_MOVE_TEXT_MAX = 768;

/* All texts are borrowed. An unknown version is "", and so is the digest of an absent tag. */
struct cli_tag_move {
    const char *repository; /* NULL: the line begins with the tag. */
    const char *tag;
    struct cli_tag_image {
        const char *digest, *version;
    } from, to;
};

/* Returns text. An image is named by its digest if its version would not identify it. */
const char *cli_tag_move_text(const struct cli_tag_move *move, char text[CLI_TAG_MOVE_TEXT_MAX]);

#endif
