#ifndef PROMOTION_EVIDENCE_CI_EVENT_H
#define PROMOTION_EVIDENCE_CI_EVENT_H

/* The events that start jobs on GitHub Actions (event_name) and GitLab CI (pipeline_source), for
 * trust rules and for identities. Pure, and used in apply: a change needs a level and a revision of
 * the verifier. */

enum ci_event_cause {
    CI_EVENT_UNKNOWN, /* From GitHub or GitLab, it counts as an outsider's. */
    CI_EVENT_OF_WRITERS,
    CI_EVENT_OF_OUTSIDERS, /* People without write access can cause the run, or choose its code. */
};

enum ci_event_cause ci_event_cause(const char *event);
/* Both systems add events, so this is true only if an unknown one looks like a slip. */
bool ci_event_is_misspelled(const char *event);

#endif
