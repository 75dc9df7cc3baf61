#ifndef CLI_BACKUP_BUCKET_CHECK_H
#define CLI_BACKUP_BUCKET_CHECK_H

/* A cluster believes that a cold layer is in its bucket until somebody reads it. So whatever
 * restores lost content first has the bucket verified, which records the losses. */

struct cli_client;

enum bucket_check {
    BUCKET_CHECK_NO_BUCKET,
    BUCKET_CHECK_DONE,   /* The cluster now knows which objects it has lost. */
    BUCKET_CHECK_DENIED, /* The user is no administrator. Nothing was printed. */
    BUCKET_CHECK_FAILED  /* More may be lost than the cluster knows; stderr says why. */
};

/* Blocks until the verify has ended. reads_content: also compare the digest of every object. */
enum bucket_check backup_check_bucket(const struct cli_client *client, bool reads_content);
/* The message for the end of a command after BUCKET_CHECK_FAILED. Returns CLI_FAILED. */
int backup_fail_unchecked(void);

#endif
