#ifndef NODE_API_LISTS_STAGE_CHANGES_H
#define NODE_API_LISTS_STAGE_CHANGES_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/manifest_load.h"
#include "store/catalog/name.h"

#include <jansson.h>
#include <stdint.h>

/* What a release changes, with one row for each service (the schema ServiceChange of
 * docs/openapi.yaml). A request first lists the pairs of images, from two stages or from a
 * promotion, and then describes one pair after the other. It runs in a long view
 * (node/api/operation.h), and takes another step whenever it has to load blobs. */

struct access_view;
struct api_call;
struct catalog_txn;
struct pipeline;
struct scan_reader;
struct scan_source;
struct stage;

/* The package names of the two images of one row, which are blobs. */
struct package_lists {
    struct digest blobs[2];
    json_t *texts[2]; /* NULL: not loaded yet; null: it could not be read. */
    size_t wanted;    /* The index of the blob to load next. */
    bool is_wanted;
};

/* The state of both routes. */
struct stage_changes {
    struct scan_reader *reader;     /* The first member, for scan_reader_wait(). */
    json_t *answer, *rows;          /* The answer owns the rows. */
    size_t n_described, n_expected; /* n_expected: the rows for which the reader read ahead. */
    uint64_t deadline_ms;
    bool is_listed, has_details;
    /* The walk over two stages. */
    struct bytes only; /* The repository that ?repository= stands for. */
    char after[NAME_MAX_SIZE + 1];
    bool is_in_target;
    size_t n_same;
    struct package_lists packages;
    struct manifest_load load;
};

/* The views of GET /environments/{stage}/changes and GET /promotions/{id}/changes, and their
 * state_release. */
enum error stage_changes_get(struct api_call *call) MUST_USE;
enum error promotion_changes_get(struct api_call *call) MUST_USE;
void stage_changes_release(void *state);

/* --- for the files stage_changes_*.c ---------------------------------------------------------- */

struct change_side {
    struct bytes repository;
    struct digest digest; /* Algorithm 0: there is no image, or it is not known. */
    bool is_known;        /* The caller may read the repository, and the image could be told. */
};

/* The two images of one row. All members are borrowed for one step. */
struct change_pair {
    struct catalog_txn *txn;
    const struct access_view *access;
    const struct pipeline *pipeline; /* NULL: it was deleted. */
    struct scan_source *source;
    uint64_t now_ms;
    struct change_side before, after;
    bool has_details; /* Name the vulnerabilities, and compare the packages. */
};

/* Set "change" and "notes" in the row, and the versions and commits of its "before" and "after". */
void change_describe(const struct change_pair *pair, json_t *row);
/* After that, set "tags", "channels", "higher_channels" and "obstacle" for a promotion into the
 * stage. True: a channel would move to a lower version, and its image has replaced "before". */
bool change_plan(const struct change_pair *pair, const struct stage *to, json_t *row);
/* True if there is nothing to compare: the source has no image, or only a chart or other data. */
bool change_has_no_content(const struct change_pair *pair);
/* The member "vulnerabilities" of a row; the caller owns it. It must be discarded if the reader
 * behind pair->source lacks a blob afterwards. */
json_t *change_vulnerabilities(const struct change_pair *pair, const struct scan_reader *reader);
/* Tell the reader which blobs change_vulnerabilities() will need for a row without details. */
void change_expect(const struct change_pair *pair, struct scan_reader *reader);
/* The member "packages"; the caller owns it. NULL: load the blob that lists wants, and call
 * again. */
json_t *change_packages(const struct change_pair *pair, struct package_lists *lists);

#endif
