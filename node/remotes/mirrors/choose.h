#ifndef NODE_REMOTES_MIRRORS_CHOOSE_H
#define NODE_REMOTES_MIRRORS_CHOOSE_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/remotes/mirror_settings.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* The content that a mirror takes, and the times: pure functions of its settings. */

struct mirror_state;
struct mirrored;

/* The tags that a mirror takes from a registry's list. */
struct tag_choice {
    struct bytes tags[MIRROR_TAGS_MAX]; /* Borrowed from the list. */
    size_t n;
    bool is_cut; /* There are more than MIRROR_TAGS_MAX. */
};
/* list: an array of names. With settings->newest, the highest releases come first. With that or
 * settings->from, tags that are not versions are left out. Attachments of the tag schemes come
 * with their images; if all tags are ".att", as for the receipts of a stage, all are chosen. */
void choose_tags(const struct mirror_settings *settings, const json_t *list,
                 struct tag_choice *out);
/* Adds what choose_tags() takes from another list, as far as the choice has room. */
void choose_more_tags(const struct mirror_settings *settings, const json_t *list,
                      struct tag_choice *choice);
/* Fails if the choice is cut, or is empty in a repository that is named itself. Among those that a
 * pattern finds, some may well have no such tags. */
enum error choice_check(const struct mirror_settings *settings, struct bytes repository,
                        const json_t *list, const struct tag_choice *choice, struct reason *why);

/* The longest namespace that contains all that the patterns can match: "team" for "team/a*" and
 * "team/b/c*"; "": none. Returns out. */
const char *choose_namespace(const struct mirror_settings *settings, char out[REMOTE_TEXT_MAX + 1]);
/* The repositories that the mirror takes from a registry's list, an array of names (NULL: empty).
 * Appends their *n full names, each followed by a NUL, at most MIRROR_REPOSITORIES_MAX; also after
 * an error, which says that some were left out, or that a pattern matches none. */
enum error choose_repositories(const struct mirror_settings *settings,
                               const struct remote_settings *remote, const json_t *list,
                               struct buffer *out, size_t *n, struct reason *why);

/* True if the settings name the repository itself, not only a pattern for it. */
bool is_named_itself(const struct mirror_settings *settings, struct bytes repository);

/* The time of the mirror's next check of the repository, in log time; 0: at once. After a failure
 * it comes sooner. The checks of a mirror's repositories are spread out, so that the registry does
 * not get all requests at once. */
uint64_t next_sync_ms(const struct mirror_settings *settings, const struct mirror_state *state,
                      const struct mirrored *record);
/* True if the next check also asks for new attachments of images that are already here: signatures
 * come later than images. */
bool next_sync_is_whole(const struct mirror_state *state, const struct mirrored *record,
                        uint64_t now_ms);

#endif
