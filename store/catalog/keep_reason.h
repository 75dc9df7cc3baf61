#ifndef STORE_CATALOG_KEEP_REASON_H
#define STORE_CATALOG_KEEP_REASON_H

/* Why an image is not deleted automatically (promotion/retention/deletion.h). */
enum keep_reason {
    KEEP_REASON_NONE, /* It may be deleted. */
    /* It is not a candidate of this deleter. */
    KEEP_REASON_TAG,     /* It has a tag, or it does not exist. */
    KEEP_REASON_INDEX,   /* An index in its repository references it. */
    KEEP_REASON_SUBJECT, /* It is attached to an image that exists. */
    KEEP_REASON_REMOTE,  /* It belongs to a remote, or the remote must keep its tag. */
    /* It is protected (promotion/retention/protection.h). */
    KEEP_REASON_LEASE,     /* It has a lease, usually because it runs somewhere. */
    KEEP_REASON_PROMOTION, /* A promotion of it is open. */
    KEEP_REASON_STAGE,     /* A later stage has it, or its own stage still uses it. */
    KEEP_REASON_REVISION,  /* Its stage can be rolled back to it. */
    KEEP_REASON_HOLD,      /* A freeze or a quarantine covers it, or its repository is read-only. */
    /* Its time has not come. */
    KEEP_REASON_GRACE,    /* A push or a HEAD request has confirmed that it exists. */
    KEEP_REASON_SETTING,  /* The time limit for untagged images. */
    KEEP_REASON_UNDO,     /* A rule or an expiry removed its tag, which can still be restored. */
    KEEP_REASON_PULL,     /* It was pulled within that time limit or undo period. */
    KEEP_REASON_RESTORED, /* The cluster was restored from a backup recently. */
    KEEP_REASONS
};

#endif
