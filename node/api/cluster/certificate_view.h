#ifndef NODE_API_CLUSTER_CERTIFICATE_VIEW_H
#define NODE_API_CLUSTER_CERTIFICATE_VIEW_H

#include <jansson.h>

/* Expiry of the cluster's certificates, as part of struct cluster_view. */

struct catalog_txn;
struct cluster_view;
struct member_view;

/* Call after the members were added to the view. */
void certificates_take(struct catalog_txn *txn, struct cluster_view *view);
/* {"peers": TIME, "clients": TIME}, without missing certificates; NULL: nothing is known. */
json_t *certificates_json(const struct member_view *member);
/* Calls cluster_add_warning() for each certificate that is overdue for renewal or unusable. */
void certificates_warn(const struct cluster_view *view, json_t *cluster);

#endif
