#ifndef NODE_S3_S3_H
#define NODE_S3_S3_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdatomic.h>
#include <stdint.h>
#include <uv.h>

/* A client for one bucket of S3 or a compatible service. Call all functions on the thread of its
 * loop. The client signs requests, retries them and parses the responses. Keys are complete,
 * including the prefix. It sends Content-MD5 but no newer checksum, makes no conditional
 * requests, and follows no redirects. */

struct outbound_rules;
struct s3;
struct s3_call;

constexpr int S3_KEY_MAX = 1024;    /* Bytes, as in S3. */
constexpr int S3_UPLOAD_MAX = 1024; /* Bytes of the id of a multipart upload. */
constexpr int S3_ETAG_MAX = 128;
constexpr int S3_MD5_SIZE = 16;
constexpr int S3_PARTS_MAX = 10000;
constexpr int S3_PAGE_MAX = 1000; /* The maximum number of entries in one page of a list. */
constexpr int S3_AGAIN_MS = 200;  /* The first wait before a retry, by default. */

/* The comments name the fields of struct s3_ask that each operation uses and, after "->", the
 * fields of struct s3_request that it sets. */
enum s3_operation {
    S3_GET,      /* key, and offset and size for a range. piece() receives the content. */
    S3_HEAD,     /* key -> size. A missing key is always S3_BARE_404. */
    S3_PUT,      /* key, body -> is_set: a lifecycle rule will delete it; is_encrypted. */
    S3_DELETE,   /* key. OK also if there is none. */
    S3_LIST,     /* key: a prefix; token -> entries, token. In no reliable order. */
    S3_BEGIN,    /* key -> upload. A retry may leave another one open: see S3_UPLOADS. */
    S3_PART,     /* key, upload, part, body -> etag. */
    S3_COMPLETE, /* key, upload, etags. After any failure the object may exist: send S3_HEAD. */
    S3_ABORT,    /* key, upload. OK also if there is none. */
    S3_UPLOADS,  /* key, or "PREFIX/" -> entries (the open uploads). If has_more, ask again. */
    /* The next two fail if a permission is missing or the service lacks the feature. */
    S3_VERSIONING, /* -> is_set: the bucket keeps, or has kept, versions. */
    S3_LIFECYCLE,  /* key: a prefix -> is_set: a rule expires or archives objects below it. */
    S3_OPERATIONS
};

/* How a request ended, and the error that done() gets for it. */
enum s3_result {
    S3_OK,
    S3_NO_KEY, /* ERROR_NOT_FOUND: only for the code NoSuchKey. */
    /* ERROR_PEER: any other 404, including NoSuchBucket. It does not prove that the object is
     * missing. */
    S3_BARE_404,
    S3_NO_UPLOAD, /* ERROR_UPLOAD_UNKNOWN: the code NoSuchUpload. */
    /* ERROR_DENIED: bad credentials, a missing permission, an archived object or a blocked
     * address. */
    S3_REFUSED,
    S3_WRONG_CLOCK,  /* ERROR_DENIED. */
    S3_WRONG_REGION, /* ERROR_DENIED. */
    S3_WRONG_MD5,    /* ERROR_DIGEST. */
    S3_WRONG_RANGE,  /* ERROR_RANGE: the object ends before the range begins. */
    /* ERROR_UNAVAILABLE: 5xx, 429, or a response that is missing, truncated or malformed. */
    S3_UNAVAILABLE,
    S3_UNREADABLE, /* ERROR_IO: the local file with the request body cannot be read. */
    S3_RESULTS
};

/* Counters for metrics, which any thread may read. Each attempt is counted as a request. */
struct s3_counts {
    atomic_uint_fast64_t requests[S3_OPERATIONS][S3_RESULTS];
    atomic_uint_fast64_t bytes_sent, bytes_received;
};
const char *s3_operation_name(enum s3_operation operation);
const char *s3_result_name(enum s3_result result);

struct s3_place {
    const char *endpoint; /* "https://host" or "http://host:port". */
    const char *region;
    const char *name;
    const char *storage_class; /* For new objects. NULL or "" selects the bucket's default. */
    /* The server-side encryption of new objects, and its KMS key. NULL or "" selects the
     * bucket's default. */
    const char *encryption, *kms_key;
    bool is_path_style; /* Use endpoint/name/key instead of name.host/key. */
};

struct s3_options {
    uv_loop_t *loop;
    const struct outbound_rules *rules; /* Copied. */
    struct s3_place place;              /* Copied. */
    /* Both are borrowed, and one of them must not be "". credentials is the setting
     * bucket_credentials, the path of a program or of a file with KEY:SECRET. role is the
     * setting bucket_role, which is web-identity, container or instance. */
    const char *credentials, *role;
    struct s3_counts *counts; /* Borrowed. If NULL, nothing is counted. */
    /* How long a request may make no progress, and the delay before the first retry. 0 selects
     * the default. */
    uint64_t idle_ms, again_ms;
};

/* Creates a client. It sends nothing and reads no credentials before the first request. */
struct s3 *s3_open(const struct s3_options *options);
/* Sends later requests to this place. Requests in progress keep their old place. */
void s3_move(struct s3 *s3, const struct s3_place *place);
/* Fails all requests with S3_UNAVAILABLE. done() runs inside this call, and new requests that it
 * sends are not affected. */
void s3_fail_all(struct s3 *s3);
/* Returns true if a request in progress has already timed out once. */
bool s3_is_kept_waiting(struct s3 *s3);
/* Call this when the bucket is known to hang. Reads that have no response yet fail soon, as if
 * they had timed out. */
void s3_stop_waiting(struct s3 *s3);
/* Returns why the last renewal of the credentials failed, even if the old ones are still valid.
 * The text is "" if it did not fail. The result is valid until the next loop iteration. */
const struct reason *s3_renewal_failure(const struct s3 *s3);
/* Cancels the requests that are left. closed_cb (may be NULL) runs from the loop. */
void s3_close(struct s3 *s3, void (*closed_cb)(void *data), void *data);

struct s3_etag {
    char text[S3_ETAG_MAX + 1];
};

/* The parameters of a request. All of them are copied. Leave fields that the operation does not
 * use at zero. */
struct s3_ask {
    enum s3_operation operation;
    const char *key;
    /* For S3_GET, the byte range, which may extend beyond the end of the object. A size of 0
     * reads to the end. For S3_PUT and S3_PART with is_file, the range of the file to send. */
    uint64_t offset, size;
    struct bytes body; /* Without is_file. */
    bool is_file;
    /* The client duplicates it and reads it off the loop, so the caller may close it
     * immediately. */
    int fd;
    /* The MD5 of the body, S3_MD5_SIZE bytes. If it is NULL, it is computed off the loop. A
     * caller that verifies a file's digest should compute the MD5 in the same pass
     * (node/s3/md5.h), so that the bucket accepts only the verified bytes. */
    const uint8_t *md5;
    const char *upload;
    unsigned part;               /* From 1. */
    const struct s3_etag *etags; /* The ETags of parts 1 to n_etags. */
    size_t n_etags;
    /* For S3_LIST, the token of the previous page. NULL or "" requests the first page. */
    const char *token;
    /* The total number of attempts while the result is S3_UNAVAILABLE, with increasing delays. 0
     * means three. S3_GET resumes where it was interrupted, so piece() sees each byte once.
     * After two consecutive timeouts, only writes are retried. */
    unsigned tries;
    /* Set this if a client is waiting. The next attempt then starts within a second, regardless
     * of Retry-After. */
    bool is_urgent;
};

struct s3_entry {
    const char *key;
    const char *upload; /* S3_UPLOADS only. */
    uint64_t size;      /* S3_LIST only. */
    /* Only for S3_LIST. The object's storage class cannot be read directly, and it has no restored
     * copy. Only a read, and not a list, reveals the archive tiers of INTELLIGENT_TIERING. */
    bool is_archived;
};

/* The caller keeps this struct valid until done() or s3_cancel(). Zero it before its first use. */
struct s3_request {
    void *data; /* For the caller's use. */
    /* The response. Its pointers are valid during done(), even if done() sends the request
     * again. */
    enum s3_result result;
    bool is_silent;   /* The result is S3_UNAVAILABLE, and the request has timed out. */
    unsigned status;  /* The HTTP status, or 0 if there was no response. */
    bool is_archived; /* S3_REFUSED because the object is in an archive. */
    /* The offset of the server's own message in the reason, or 0 if there is none. */
    size_t message_at;
    /* The size of the whole object in bytes, for S3_HEAD, and for S3_GET from begin() on. */
    uint64_t size;
    struct s3_etag etag;
    const char *upload;
    const struct s3_entry *entries;
    size_t n_entries;
    bool has_more;
    const char *token; /* S3_LIST with has_more: for the next page. */
    bool is_set;
    bool is_encrypted; /* The answer confirms the place's kind of encryption. */
    /* Private; NULL while the request is not under way. */
    struct s3_call *call;
};

/* The loop calls these callbacks, never from inside s3_send(). They may call any function of
 * this header. */
struct s3_events {
    /* For S3_GET, called once before the first piece. May be NULL. */
    void (*begin)(struct s3_request *request);
    /* For S3_GET, receives the content. If this is NULL, the content is discarded. */
    void (*piece)(struct s3_request *request, struct bytes piece);
    /* The last callback, which may free the request or send it again. why is the bucket's own
     * message, without secrets or control characters. */
    void (*done)(struct s3_request *request, enum error error, const struct reason *why);
};

/* Starts the request. events is borrowed until the request has finished. */
void s3_send(struct s3 *s3, struct s3_request *request, const struct s3_ask *ask,
             const struct s3_events *events);
/* piece() is not called while the request is paused. The next three functions do nothing to a
 * request that has finished. */
void s3_pause(struct s3_request *request);
void s3_resume(struct s3_request *request);
/* Cancels the request without any further callback. What was already sent may still take effect. */
void s3_cancel(struct s3_request *request);

/* Appends a presigned URL with which anybody can GET the key for the given number of seconds. If
 * endpoint is NULL or "", the URL uses that of the place. Returns ERROR_BUSY if the credentials
 * are not available yet or would expire sooner. New credentials are then being fetched. */
enum error s3_presign(struct s3 *s3, const char *endpoint, const char *key, unsigned seconds,
                      struct buffer *out, struct reason *why);

#endif
