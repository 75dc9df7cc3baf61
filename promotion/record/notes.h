#ifndef PROMOTION_RECORD_NOTES_H
#define PROMOTION_RECORD_NOTES_H

#include "base/text/words.h"

/* The tags of a plan follow the channels until the commit. The notes of an item keep what its
 * requester asked for meanwhile. They are a set of words with these marks. */

enum note : char {
    /* A tag that names the release although the item does not set it. For an item that leaves: it
     * withdraws the releases with this name. */
    NOTE_NAME = '~',
    /* A channel that the release joins, and whose tag it gets only if it becomes the head. */
    NOTE_WISH = '?',
    /* The plan has added this tag. Without a tag: it has added the whole item. */
    NOTE_ADDED = '+',
    NOTE_PINNED = '=', /* The requester has stated which image this tag must have until then. */
    /* The remaining ones have no tag. */
    NOTE_IMAGE = '*',    /* The rollback restores this image, or withdraws all its releases. */
    NOTE_SINCE = '<',    /* It withdraws those that came after the rollback's revision. */
    NOTE_NEVER_LED = '!' /* The rollback makes it the head of a channel that it has never led. */
};

#endif
