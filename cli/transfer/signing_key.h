#ifndef CLI_TRANSFER_SIGNING_KEY_H
#define CLI_TRANSFER_SIGNING_KEY_H

struct cli_client;
struct source;

/* Make a layout's check accept lists that were signed with a key of the cluster, or with one that
 * it trusts (node/api/exports/signing_keys.h), unless the user named another key. Does nothing for
 * other sources, and for layouts without a signed list. */
void layout_trust_known(struct source *source, const struct cli_client *client);

#endif
