#ifndef TESTS_LIB_RELEASE_STORY_H
#define TESTS_LIB_RELEASE_STORY_H

#include "tests/lib/release_fixture.h"

/* Histories of the stage "test" of release_fixture.h, written as text for the rows of tables.
 *
 * An IMAGE is written as TAGS or NAME/TAGS. Without a name, the first tag names it, and the name
 * decides its digest. It belongs to the service "web", unless it begins with another, as in
 * "api:1.0.0+stable". The steps of a story are separated by ", ":
 *
 *   IMAGE         promote it; "IMAGE&IMAGE" promotes a set
 *   -IMAGE        withdraw it; only "-NAME/TAGS" deletes tags
 *   <N            roll web back to revision N. These marks may come before the number:
 *                 '<' deletes the newer tags, '-' names only tags, '*' rolls back all services,
 *                 and '~' leaves the choice of the revision to the server
 *   <@TAG         roll back only this release of web
 *   ?STEP         only request one of the above
 *   !IMAGE        push it to dev
 *   %IMAGE        the same, with all tags in one request
 *   @IMAGE        push it to dev, and promote it, as a job does
 *   ^IMAGE        push it to test
 *   ~TAG          delete the tag in test
 *   #NAME         delete the image in test
 *   $NAME         push a signature of the image to test, with a tag such as sha256-HEX.sig
 *   =open         let test accept pushes, until "=close"; its settings are off meanwhile
 *   =forward      set forward_only, which is the default from level 12 on; "=lenient" unsets it
 *   =upgrade      raise the level to 9; "=migrate" then records the releases
 *   =level11      raise the level to 11
 *   =import       import the tags of web from dev
 *   =auto         commit what the automatic stages take; "=take" only requests it
 *   =commit       try to commit the open promotions, oldest first, until none is ready
 *   =forget       cut the history of the images of web and api that test lacks; it comes last
 *
 * A push or a deletion opens the stage for that moment if it is closed. In a push, a tag such as
 * "b{3}" stands for b0001, b0002 and b0003. */

constexpr int STORY_IMAGES_MAX = 64;
constexpr int STORY_TEXT_MAX = 512;

struct story {
    struct catalog_fixture fixture;
    const char *settings, *prod_settings; /* More members of the stages test and prod. */
    bool is_open, is_forward_only, is_lenient;
    const char *reason;                   /* For the next rollbacks. */
    struct release_result last, previous; /* The last two requests. */
    char names[STORY_IMAGES_MAX][32];
    struct digest digests[STORY_IMAGES_MAX];
    size_t n;
};

/* The arguments are those of release_fixture_open(). Call story_end(). */
struct story *story_open(unsigned level, const char *test, const char *prod);
/* Open a story and play its steps, which may follow a level, as in "level 8: 1.0.0, 1.1.0".
 * settings are those of the stage test, and may be NULL. */
struct story *story_tell(const char *settings, const char *steps);
void story_end(struct story *story);

/* All steps must succeed. */
void story_play(struct story *story, const char *steps);
/* Request a promotion, a withdrawal or a rollback, which may be refused. */
struct release_result story_request(struct story *story, const char *step);

/* The digest of the image with this name. A new one is pushed to dev. */
const struct digest *story_image(struct story *story, const char *name);
/* Record the commit in the label "revision" of the image with this name. */
void story_label(struct story *story, const char *image, const char *commit);
/* The name of an image; "none" for algorithm 0. */
const char *story_name(const struct story *story, const struct digest *digest);

/* A reader of the stage test. Its part is the service web as it is now. */
struct story_view {
    struct catalog_txn txn;
    struct pipeline *pipeline;
    struct environment_part part;
};
/* revision: 0 for now. Call story_view_close() before the next step. */
void story_view_open(struct story *story, uint64_t revision, struct story_view *out);
void story_view_close(struct story_view *view);
/* Open the releases of the view's part. Call releases_close(). */
void story_view_releases(struct story_view *view, struct releases *out);

/* A text to compare with a row. It starts as zeros. */
struct story_answer {
    char text[STORY_TEXT_MAX];
};
/* Append a word, after a space unless it is the first. */
[[gnu::format(printf, 2, 3)]]
void story_say(struct story_answer *answer, const char *format, ...);
/* The service's current releases by name, oldest first. The leader has a '*', the one that the
 * lockfile pins has a '@' if it is another, and withdrawn ones follow with a '-'. The last word
 * is "..." if the list is incomplete. */
struct story_answer story_releases(struct story *story, const char *service, uint64_t revision);
/* "TAG=NAME" for each tag of web in the stage test that is one of these, which are joined by '+'.
 */
struct story_answer story_tags(struct story *story, const char *tags);
/* Returns 1 if the answer is wrong, after it has printed the row and both texts. Otherwise 0. */
unsigned story_compare(const char *row, struct story_answer answer, const char *expected);

/* A question about a story. */
struct story_row {
    const char *steps, *argument, *answer;
    const char *settings; /* As for story_tell(). */
    uint64_t revision;    /* As for story_view_open(). */
};
typedef void (*story_question)(struct story_view *view, const struct story *story,
                               const char *argument, struct story_answer *answer);
/* Tell each row's story, and ask the question. Fails after it has printed all wrong answers. */
void story_check(const struct story_row *rows, size_t n, story_question question);

#endif
