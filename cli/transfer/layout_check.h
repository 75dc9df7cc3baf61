#ifndef CLI_TRANSFER_LAYOUT_CHECK_H
#define CLI_TRANSFER_LAYOUT_CHECK_H

#include "base/error.h"

struct source;

/* The check() of a layout's source_kind: the signer, and every digest. */
enum error layout_check(struct source *source, struct reason *why);

#endif
