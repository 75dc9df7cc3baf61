#ifndef PROMOTION_EVIDENCE_SOURCE_URL_H
#define PROMOTION_EVIDENCE_SOURCE_URL_H

#include "base/bytes.h"

/* The addresses of source repositories and of workflows, as certificates, provenance and identities
 * write them. All results are borrowed from the text. Pure. */

struct source_url {
    bool has_scheme;
    struct bytes host; /* Without a user and a port. */
    struct bytes path; /* "acme/shop", without ".git" and without a slash at either end. */
    const char *ref;   /* NULL: there is none. */
};

/* Reads git+https://host/path.git@ref, ssh://git@host/path, git@host:path and host/path. */
struct source_url source_url_read(const char *url);

/* Where the file begins in the address of a workflow, and so where its repository ends:
 *
 *   https://github.com/acme/shop/.github/workflows/build.yml@refs/heads/main
 *   https://gitlab.com/acme/shop//.gitlab-ci.yml@refs/heads/main
 *
 * NULL: the text has neither form. */
const char *source_url_workflow_file(const char *url);
/* The ref at the end of such an address, or of a pattern for it. NULL: it has none. */
const char *source_url_workflow_ref(const char *url);

#endif
