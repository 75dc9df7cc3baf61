#ifndef CLI_PROMOTION_PLAN_ITEMS_H
#define CLI_PROMOTION_PLAN_ITEMS_H

#include <jansson.h>

/* What a promotion does to the images and tags of its stage. */

/* Print the promotion's images, what it withdraws and deletes, and what it does to the current
 * releases. The short form (cli_is_brief()) only counts the images that stay as they are. */
void cli_plan_print_items(const json_t *promotion);
/* Does the promotion have images of several repositories? */
bool cli_plan_is_set(const json_t *promotion);
/* Like cli_plan_print_items(), but each repository is named once. Below its name are its tags, and
 * the "failures" that the gates have against its images. */
void cli_plan_print_services(const json_t *promotion);

/* The first of the images that cli_plan_print_items() shows, or else the first of all; NULL if the
 * promotion has none. It is borrowed. *others gets the number of further ones. */
const json_t *cli_plan_first_item(const json_t *promotion, size_t *others);

/* The promotion made its changes for an earlier request, and the short form has nothing to add to
 * the note that nothing changed. */
bool cli_plan_is_said(const json_t *promotion);
/* Does each tag of the request point to its image already? A sync has no tags, and gets false. */
bool cli_plan_leaves_all_tags(const json_t *promotion);

#endif
