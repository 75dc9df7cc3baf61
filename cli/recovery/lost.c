#include "cli/recovery/lost.h"

#include "cli/answers.h"
#include "cli/report.h"

#include <stddef.h>

void cli_lost_print(const json_t *images)
{
    const json_t *image;
    size_t i, k;

    json_array_foreach(images, i, image)
    {
        const json_t *tags = json_object_get(image, "tags"), *tag;
        const char *repository = cli_text_or(image, "repository", "?"),
                   *digest = cli_text_or(image, "digest", "?");
        size_t n = json_array_size(json_object_get(image, "missing"));

        if (json_array_size(tags) == 0) {
            cli_line("  %s@%s: %zu missing", repository, digest, n);
        }
        json_array_foreach(tags, k, tag)
        {
            cli_line("  %s:%s: %zu missing", repository, json_string_value(tag), n);
        }
    }
    if (json_array_size(images) > 0) {
        cli_line("  " LOST_PUSH_NOTE);
    }
}

void cli_lost_receipts_print(const json_t *receipts)
{
    const json_t *row;
    size_t i;

    json_array_foreach(receipts, i, row)
    {
        cli_line("  the receipt of promotion %s lacks the scan findings %s of %s@%s",
                 cli_text(row, "promotion"), cli_text(row, "findings"), cli_text(row, "repository"),
                 cli_text(row, "digest"));
    }
    if (json_array_size(receipts) > 0) {
        cli_line("  A push does not restore scan findings. Restore them from a backup, or with "
                 "`caisson scan run IMAGE` if the scanner still reports the same findings.");
        cli_line("  If neither helps, accept the loss with `caisson gc forget DIGEST`.");
    }
}
