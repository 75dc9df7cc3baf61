#ifndef NODE_BUCKET_SURVEY_STATE_H
#define NODE_BUCKET_SURVEY_STATE_H

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "node/bucket/fault.h"
#include "node/bucket/record_copy.h"
#include "node/bucket/survey.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/s3/s3.h"

/* What the files of a survey share. */

constexpr int SURVEY_TRIES = 5;
#define ADOPTED_ROOT "docker/registry/v2/"

/* A listed key that the catalog did not know, or an open upload that no writer may need. */
struct stray {
    struct object_name name;
    bool is_sums;
    uint64_t size;
    char *upload; /* Its id; NULL: this is a key. */
};

/* One request, read or proposal is under way at a time. */
struct survey {
    struct worker *home;
    struct periodic job;
    struct bucket_copy place;
    char prefix[BUCKET_PREFIX_MAX + 2];                        /* Empty, or with its '/'. */
    char adopted[BUCKET_PREFIX_MAX + 1 + sizeof ADOPTED_ROOT]; /* The same for another registry. */
    struct survey_options options;
    struct survey_result *result;
    struct s3 *s3;
    struct s3_request request;
    struct control_read read;
    struct control_propose propose;
    /* Reading owner.json. */
    struct buffer owner_file;
    void (*after_owner)(struct survey *survey);
    /* Listing. */
    char *token; /* The continuation token for the next page; NULL: there is none. */
    uint64_t *marks;
    size_t n_marks;
    struct stray *strays; /* The stray keys on this page. */
    size_t n_strays;
    bool is_at_uploads;
    /* Checking. */
    struct object_name name;
    char key[OBJECT_KEY_MAX];
    uint64_t size, n_read;
    bool is_lost, counts_if_lost, was_wrong, doubts_sums;
    bool is_unreadable; /* By the catalog, with this fault: */
    struct object_fault recorded;
    struct fault_streak streak;
    bool is_doubtful;      /* The last failure was no error that the server sent. */
    bool repeats;          /* The next tick asks for the same object again. */
    unsigned n_recoveries; /* How often its streak of failures has ended. */
    bool is_refusing;      /* The last object that was asked for is refused for good. */
    struct hasher hasher;
    /* Lifecycle rules. */
    bool has_asked_adopted;
    /* The end. */
    struct reason why;
    void (*cb)(void *data, const struct reason *why);
    void *data;
};

#define SURVEY_OF(pointer, member) container_of(pointer, struct survey, member)

/* --- for all steps --- */

/* The survey is complete. */
void survey_end(struct survey *survey);
/* End it with "cannot WHAT: WHY". */
void survey_give_up(struct survey *survey, const char *what, const char *why);
/* In the callback of survey->propose. False: the survey has ended, or is ending. */
bool survey_has_recorded(struct survey *survey, enum error error,
                         const struct command_result *result);
/* Count a key in the result. SURVEY_UNREADABLE gets the last fault of survey->streak. */
void survey_note(struct survey *survey, enum survey_class class, const char *key, uint64_t size);
/* What this node's catalog says now. */
enum object_state survey_state_of(const struct survey *survey, const struct object_name *name);
/* False: the survey has ended, because what it sees is no longer about the cluster's bucket. */
bool survey_is_in_place(struct survey *survey);
/* Go on only if owner.json can be read: an empty or wrong bucket lacks every object, and this file
 * too. */
void survey_read_owner(struct survey *survey, void (*then)(struct survey *survey));

/* --- the steps, in their order; each starts the next --- */

/* survey_keys.c: sort all keys below the prefix. */
void survey_list_keys(struct survey *survey);
/* Afterwards: did the list have the object of survey->name with this size, or its sums with any? */
bool survey_has_listed(const struct survey *survey, bool is_sums, uint64_t size);
/* survey_objects.c: check the next objects of the catalog. The tick of the survey's job. */
void survey_check_objects(struct periodic *job);
/* survey_rules.c: note the unused adopted keys, and check the lifecycle rules. */
void survey_check_rules(struct survey *survey);
/* survey_keys.c: sort the open multipart uploads. */
void survey_list_uploads(struct survey *survey);

#endif
