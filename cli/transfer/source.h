#ifndef CLI_TRANSFER_SOURCE_H
#define CLI_TRANSFER_SOURCE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/* A source of `caisson image import`: another registry, a registry's directory, an OCI layout. Each
 * kind has its own file with a function that opens it, and embeds struct source as its first
 * member.
 *
 * All functions block. Several threads call them at once, except open, check and close. Names and
 * references are NUL-terminated. Some errors have a fixed meaning: ERROR_NOT_FOUND (it does not
 * exist), ERROR_UNAUTHORIZED and ERROR_DENIED (the login does not suffice). All others end the
 * import of the requested item, with the reason. */

struct source;

/* Bytes of a blob, in order. Used by one thread at a time. */
struct source_stream {
    /* Read up to size bytes into data, at least one; *n is 0 at the end. */
    enum error (*read)(struct source_stream *stream, void *data, size_t size, size_t *n,
                       struct reason *why);
    void (*close)(struct source_stream *stream); /* Frees it, too. */
};

/* Takes one name of a list, valid during the call. False ends the list early, with OK. */
typedef bool (*source_visit)(void *data, const char *name);

struct source_manifest {
    struct buffer body;   /* Exactly as pushed; initialized by the callee. */
    char media_type[256]; /* As the source states it; "": unknown, see the body. */
    struct digest
        digest; /* The callee computes the body's digest, and compares it with the requested one. */
    uint64_t pushed_ms; /* When the source got it, since 1970; 0: unknown. Set by the caller. */
    bool is_restored;   /* It was asked for by name: no rule shall remove it for its age. */
};

/* What a source knows about an image beyond the distribution API. Valid during the call. */
struct source_image {
    struct digest digest;
    const char *tag;    /* NULL: it has none. An image with several tags is visited for each. */
    uint64_t pushed_ms; /* Since 1970; 0: unknown. */
};

/* False ends the list early, with OK. */
typedef bool (*source_image_visit)(void *data, const struct source_image *image);

struct source_kind {
    /* Check the whole source before anything is copied, including its signature. NULL: no check is
     * needed, because every digest is compared when it is copied. */
    enum error (*check)(struct source *source, struct reason *why);
    /* All repositories, in any order. Layouts of other tools may have images without a name: they
     * are in the repository "", which the user has to name. */
    enum error (*repositories)(struct source *source, source_visit visit, void *data,
                               struct reason *why);
    enum error (*tags)(struct source *source, const char *repository, source_visit visit,
                       void *data, struct reason *why);
    /* All manifests of a repository, also those without a tag, in any order. May include the
     * platforms of an index, and attachments. NULL or ERROR_UNSUPPORTED: the source cannot tell
     * of all; it may have visited the tagged ones. */
    enum error (*images)(struct source *source, const char *repository, source_image_visit visit,
                         void *data, struct reason *why);
    /* The digest of a tag, as cheaply as possible. For a digest: check that it exists. */
    enum error (*resolve)(struct source *source, const char *repository, const char *reference,
                          struct digest *out, struct reason *why);
    /* reference: a tag or a digest. The caller releases out->body in any case. */
    enum error (*manifest)(struct source *source, const char *repository, const char *reference,
                           struct source_manifest *out, struct reason *why);
    /* For an index of which the source has only some platforms. *out: the manifest that takes its
     * place if the cluster refuses it. Returns the names of the missing platforms, which the source
     * owns; NULL for all other manifests. The member may be NULL. */
    const char *(*substitute)(struct source *source, const struct digest *index,
                              struct digest *out);
    /* Read a blob from offset on. size: of the whole blob, as the manifest says. The cluster checks
     * the bytes, so the source need not. */
    enum error (*blob)(struct source *source, const char *repository, const struct digest *digest,
                       uint64_t size, uint64_t offset, struct source_stream **out,
                       struct reason *why);
    /* The digests of manifests whose subject is this one. OK without any if the source has no
     * referrers API. */
    enum error (*referrers)(struct source *source, const char *repository,
                            const struct digest *subject, source_visit visit, void *data,
                            struct reason *why);
    void (*close)(struct source *source); /* Frees it, too. */
};

struct source {
    const struct source_kind *kind;
    char name[512];    /* For people: "https://old.example.com", "backup.tar". */
    const char *below; /* The names that a registry's URL chose: "team/app" or "". */
    /* Set by repositories(): no list had anything below that path, so it was taken for the name of
     * a repository. */
    bool is_unlisted;
    /* Set by the source when it learns that it has no referrers API, so that nobody asks again. */
    atomic_bool lacks_referrers;
};

/* The user's options for a source; members may be NULL. */
struct source_options {
    const char *location; /* SOURCE of the command line. */
    const char *user, *password_file;
    const char *ca_file; /* The CA of the source's certificate. */
    const char *trust;   /* File with the public key that must have signed a layout's list. */
};

/* Opens the source at options->location. ERROR_UNSUPPORTED, without a reason: it is of another
 * kind, so try the next opener. Each kind declares its opener in its own header, such as
 * registry_source.h, and adds it to openers[] of import.c. */
typedef enum error (*source_open)(const struct source_options *options, struct source **out,
                                  struct reason *why);

#endif
