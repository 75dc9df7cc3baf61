#include "cli/promotion/tag_move.h"

#include "cli/promotion/promotion.h"

#include <stdio.h>
#include <string.h>

static const char *name_of(const struct cli_tag_move *move, const struct cli_tag_image *image,
                           char digest[CLI_DIGEST_SHORT + 1])
{
    bool is_ambiguous = strcmp(move->from.version, move->to.version) == 0 &&
                        strcmp(move->from.digest, move->to.digest) != 0;

    if (image->digest[0] == '\0') {
        return "absent";
    }
    if (image->version[0] != '\0' && strcmp(image->version, move->tag) != 0 && !is_ambiguous) {
        return image->version;
    }
    snprintf(digest, CLI_DIGEST_SHORT + 1, "%.*s", CLI_DIGEST_SHORT, image->digest);
    return digest;
}

const char *cli_tag_move_text(const struct cli_tag_move *move, char text[CLI_TAG_MOVE_TEXT_MAX])
{
    char from[CLI_DIGEST_SHORT + 1], to[CLI_DIGEST_SHORT + 1];
    bool is_same = strcmp(move->from.digest, move->to.digest) == 0;

    snprintf(text, CLI_TAG_MOVE_TEXT_MAX, "%s%s%s: %s %s %s",
             move->repository != NULL ? move->repository : "", move->repository != NULL ? " " : "",
             move->tag, is_same ? "already" : name_of(move, &move->from, from),
             is_same ? "at" : "->", name_of(move, &move->to, to));
    return text;
}
