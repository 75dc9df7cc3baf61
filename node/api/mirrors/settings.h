#ifndef NODE_API_MIRRORS_SETTINGS_H
#define NODE_API_MIRRORS_SETTINGS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Converts settings of mirrors between the form for people and the form in the catalog
 * (store/catalog/remotes/mirror_settings.h).
 *
 *   {"remote": "k8s", "repositories": ["kube-apiserver", "coredns/ *"],
 *    "tags": {"match": ["v1.*"], "deny": ["*-rc*"], "newest": 5}, "platforms": ["linux/amd64"],
 *    "every": "6h", "budget": 50}
 *
 * For a second site, "follow": "https://registry.example" replaces "remote": the mirror then has a
 * remote of the same name, which may only contain these repositories. */

struct catalog_txn;
struct mirror_record;

struct mirror_body {
    struct buffer settings; /* The mirror's settings, as stored. */
    struct buffer remote;   /* Its remote's settings, as stored; empty: they stay unchanged. */
};

/* Read a body for the mirror of this name. made: the body of its remote if that is created together
 * with it; NULL: use the catalog's. ERROR_INVALID with a sentence; ERROR_CONFLICT: the remote of
 * this name is another registry. Release *out with mirror_body_release(), also after an error. */
enum error mirror_body_read(struct catalog_txn *txn, struct bytes name, const json_t *body,
                            const json_t *made, struct mirror_body *out, struct reason *why);
void mirror_body_release(struct mirror_body *body);
/* The body of the remote of a mirror that follows a cluster. ERROR_CONFLICT as above. The caller
 * owns *out, also after an error. */
enum error mirror_followed_remote(struct catalog_txn *txn, struct bytes name, const json_t *body,
                                  json_t **out, struct reason *why);
/* The reverse of mirror_body_read(), with "name". The caller owns it. */
json_t *mirror_body_write(struct catalog_txn *txn, const struct mirror_record *mirror);

#endif
