#ifndef CLI_TRANSFER_LAYOUT_INDEX_H
#define CLI_TRANSFER_LAYOUT_INDEX_H

#include "base/error.h"

/* The images of a layout. */

struct layout;
struct layout_image;

/* Read index.json into layout->images and layout->attached. */
enum error layout_read_index(struct layout *layout, struct reason *why);
/* NULL: there is no such image. */
const struct layout_image *layout_find(const struct layout *layout, const char *repository,
                                       const char *tag);

#endif
