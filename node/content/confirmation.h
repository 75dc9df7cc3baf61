#ifndef NODE_CONTENT_CONFIRMATION_H
#define NODE_CONTENT_CONFIRMATION_H

#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/members.h"

#include <stdint.h>

/* Gathers fresh evidence about one blob: it has copies read, one after the other, until the answer
 * is certain. Those that are bad get reported, so that they are repaired. On any worker. */

struct confirmation;
struct worker;

enum confirmation_goal {
    CONFIRM_EXIT,   /* What copy_may_go() needs for member and exit. */
    CONFIRM_FILE,   /* One holder can read its file. */
    CONFIRM_OBJECT, /* The object in the bucket can be read. */
};

/* Members that did not answer. */
struct silent_members {
    uint64_t ids[MEMBERS_MAX];
    size_t n;
};

struct confirmation_options {
    struct worker *worker;
    struct digest digest;
    enum confirmation_goal goal;
    uint64_t member; /* Whose copy is to go. */
    enum copy_exit exit;
    /* May be NULL. Confirmations that share it do not ask a silent member again. Borrowed. */
    struct silent_members *silent;
    bool is_quick; /* Only the end of each file (node/content/copy_check.h) or object is read. */
    /* Always comes, never inside a call of this module; the confirmation is then freed. evidence is
     * NULL if the goal is not met, and why then gives the reason. Both are borrowed. */
    void (*cb)(void *data, const struct copy_evidence *evidence, const struct reason *why);
    void *data;
};

struct confirmation *confirmation_start(const struct confirmation_options *options);
/* The member whose file it is waiting for; 0: none. */
uint64_t confirmation_awaited(const struct confirmation *confirmation);
/* Make it end soon, without evidence. */
void confirmation_cancel(struct confirmation *confirmation);

#endif
