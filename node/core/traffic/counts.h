#ifndef NODE_CORE_TRAFFIC_COUNTS_H
#define NODE_CORE_TRAFFIC_COUNTS_H

/* Counters of this node's work for clients since it started, and their text for /metrics.
 * Thread-safe. The number of samples is limited: clients cannot choose the values of labels. */

struct buffer;
struct request_facts;
struct traffic_counts;

/* Results of checking a password, or a key or token used instead. */
enum login_outcome {
    LOGIN_RIGHT,
    LOGIN_WRONG,
    LOGIN_DENIED,   /* A directory or an issuer knows the user, who may not log in here. */
    LOGIN_SILENT,   /* The source that knows the user did not answer. */
    LOGIN_TOO_MANY, /* Not checked, after too many wrong ones. */
    LOGIN_OUTCOMES
};

struct traffic_counts *traffic_counts_open(void);
void traffic_counts_close(struct traffic_counts *counts);

void traffic_counts_request(struct traffic_counts *counts, const struct request_facts *request);
void traffic_counts_login(struct traffic_counts *counts, enum login_outcome outcome);
/* A copy for another member, which a push waited for, succeeded or failed. */
void traffic_counts_copy(struct traffic_counts *counts, bool is_made);
/* A request was refused because its client sends too many. */
void traffic_counts_limited(struct traffic_counts *counts, bool is_user);

/* Append all of them in Prometheus text format 0.0.4. */
void traffic_counts_print(const struct traffic_counts *counts, struct buffer *out);

#endif
