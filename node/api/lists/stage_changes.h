#ifndef NODE_API_LISTS_STAGE_CHANGES_H
#define NODE_API_LISTS_STAGE_CHANGES_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/name.h"

#include <jansson.h>
#include <stdint.h>

/* What a release changes, with one row for each service (the schema ServiceChange of
 * docs/openapi.yaml). A request first lists the pairs of images, from two stages or from a
 * promotion, and then compares the scans of one pair after the other. It runs in a long view
 * (node/api/operation.h), and takes another step whenever it has to load blobs. */

struct access_view;
struct api_call;
struct catalog_txn;
struct exchange;
struct pipeline;
struct release_difference;
struct release_image;
struct releases;
struct scan_reader;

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
};

/* The views of GET /environments/{stage}/changes and GET /promotions/{id}/changes, and their
 * state_release. */
enum error stage_changes_get(struct api_call *call);
enum error promotion_changes_get(struct api_call *call);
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
    const struct exchange *exchange;
    const struct access_view *access;
    const struct pipeline *pipeline; /* NULL: it was deleted. */
    struct scan_source *source;
    uint64_t now_ms;
    struct change_side before, after;
    bool has_details; /* Name the vulnerabilities, and compare the packages. */
};

/* The members of a row up to "notes". The caller owns it. change: its value, if both sides are
 * known. The images give the versions. */
json_t *change_row(const struct change_pair *pair, struct bytes name, const char *change,
                   const struct release_image *before, const struct release_image *after);
/* Add what a comparison of two stages has besides. plans: the target takes its images from the
 * source, so the row also says what a promotion of the difference would do. */
void change_add_offers(const struct change_pair *pair, struct releases *target,
                       const struct release_difference *difference, bool plans, json_t *row);
/* True if there is nothing to compare: the source has no image, or only a chart or other data. */
bool change_has_no_content(const struct change_pair *pair);
/* For the reports about one side's image. It has no source. */
struct image_scan change_scan(const struct change_pair *pair, const struct change_side *side);
/* The member "vulnerabilities" of a row; the caller owns it. It must be discarded if the reader
 * behind pair->source lacks a blob afterwards. */
json_t *change_vulnerabilities(const struct change_pair *pair, const struct scan_reader *reader);
/* Tell the reader which blobs change_vulnerabilities() will need for a row without details. */
void change_expect(const struct change_pair *pair, struct scan_reader *reader);
/* The member "packages", on the same terms as change_vulnerabilities(). */
json_t *change_packages(const struct change_pair *pair);

#endif
