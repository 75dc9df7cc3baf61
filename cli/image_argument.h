#ifndef CLI_IMAGE_ARGUMENT_H
#define CLI_IMAGE_ARGUMENT_H

#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/name.h"

/* Images as arguments of commands:
 *
 *   dev/web:1.0    dev/web@sha256:4f53cd...b945    sha256:4f53cd...b945
 *                  dev/web@4f53cd                  4f53cd
 *
 * A digest may lack "sha256:", and be cut to six digits or more if only one image that the caller
 * may pull begins with them. The server's host may stand in front of a repository, whose name may
 * be a short, virtual or old one. A whole digest needs no request, and need not exist.
 *
 * An int is CLI_OK, or an exit code after a message: CLI_USAGE if the text has none of
 * these forms or fits several images, which the message lists. */

struct cli_client;

/* Parts that are not known are "". */
struct cli_image {
    char repository[NAME_MAX_SIZE + 1], tag[TAG_MAX_SIZE + 1], digest[DIGEST_TEXT_MAX];
    /* The repository as it was typed, if it was; a lookup yields its full name. For changes, whose
     * name the server resolves as for a push. */
    char named[NAME_MAX_SIZE + 1];
};

/* Yields a whole digest. The repository is known if it was named, or if a prefix was looked up and
 * only one has the image. */
[[nodiscard]] int cli_image_read(const struct cli_client *client, const char *text,
                                 struct cli_image *out);
/* The same, and the repository, too: CLI_USAGE if none was named and several have the image. */
[[nodiscard]] int cli_image_locate(const struct cli_client *client, const char *text,
                                   struct cli_image *out);
/* For requests that take a tag as well: like cli_image_locate(), but a tag is not looked up, so the
 * digest may be "". */
[[nodiscard]] int cli_image_name(const struct cli_client *client, const char *text,
                                 struct cli_image *out);
/* Like cli_image_read(), for an image that may be yet to come: if its tag does not exist, the
 * digest is "". */
[[nodiscard]] int cli_image_try(const struct cli_client *client, const char *text,
                                struct cli_image *out);

/* Only take the text apart, without a request. It begins with a repository, which may stand alone.
 * The digest has its algorithm, but may be a prefix. */
[[nodiscard]] int cli_image_split(const struct cli_client *client, const char *text,
                                  struct cli_image *out);
/* The same for a text without a host. False, without a message: it has none of the forms. */
[[nodiscard]] bool cli_image_parse(const char *text, struct cli_image *out);
/* Make such a prefix whole, among the repository's images and those that it has lost. */
[[nodiscard]] int cli_image_recall(const struct cli_client *client, struct cli_image *image);

/* "dev/web:1.0", or without a tag "dev/web@sha256:4f53cda18c2b", for sentences. The storage lasts
 * until the end of the enclosing block. */
constexpr int CLI_IMAGE_TEXT_MAX = NAME_MAX_SIZE + TAG_MAX_SIZE + 2;
#define CLI_IMAGE_TEXT(image) cli_image_text(image, (char[CLI_IMAGE_TEXT_MAX]){""})
const char *cli_image_text(const struct cli_image *image, char out[CLI_IMAGE_TEXT_MAX]);

#endif
