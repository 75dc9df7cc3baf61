#ifndef CLI_TRANSFER_LAYOUT_PRIVATE_H
#define CLI_TRANSFER_LAYOUT_PRIVATE_H

#include "base/digest.h"
#include "base/digest_set.h"
#include "cli/transfer/layout_gaps.h"
#include "cli/transfer/signed_list.h"
#include "cli/transfer/source.h"
#include "store/catalog/access/known_keys.h"

#include <stddef.h>
#include <stdint.h>

/* Types that the files of layout.h share. */

struct layout_files;

constexpr unsigned LAYOUT_KEYS_MAX = KNOWN_KEYS_MAX +
                                     SIGNED_KEYS_MAX; /* Including the cluster's own keys. */

/* One entry of index.json, or a referrer that `cosign save` wrote without one. */
struct layout_image {
    char *repository;              /* "": the user has to name it. */
    char *tag;                     /* NULL: none. */
    struct digest digest, subject; /* subject: algorithm 0: none, or not read yet. */
    uint64_t created_ms;           /* Since 1970; 0: unknown. */
    const char
        *cosign;     /* The suffix from `cosign save`: "" for the image, ".sig", ".att"; or NULL. */
    bool is_odd;     /* Its tag is not valid, or another image has the same. */
    bool is_carried; /* It has no name, and arrives as a part or an attachment of another. */
    bool is_optional; /* An attachment that containerd lists even if it lacks the content. */
};

struct layout_attachment {
    struct digest subject, digest;
    const char *repository;
};

struct layout {
    struct source source;
    struct layout_files *files;
    struct layout_image *images; /* Sorted by repository and tag. */
    size_t n, capacity;
    struct layout_attachment *attached; /* Sorted by subject. */
    size_t n_attached;
    struct signed_key keys[LAYOUT_KEYS_MAX];
    size_t n_keys;
    bool must_be_signed; /* The user named the key. */
    bool is_signed;
    struct digest_set left_out;
    struct layout_gaps gaps; /* Known after check(). */
};

#endif
