#ifndef CLI_DOCTOR_ASK_H
#define CLI_DOCTOR_ASK_H

#include <jansson.h>

struct cli_client;
struct cli_reply;
struct findings;

/* Either a path with the function for its answer, or a function that sends its own requests. */
struct doctor_check {
    const char *path;
    void (*find)(const json_t *answer, struct findings *out);
    bool is_filtered; /* The answer is a list of cli/filtered_list.h. */
    void (*ask)(const struct cli_client *client, const json_t *cluster, struct findings *out);
};

/* GET the path, and pass the answer to find(). False: there is none; see findings_unanswered(). In
 * parallel_run(), the request is sent at once, and the findings are added in turn. */
bool findings_ask(const struct cli_client *client, const struct doctor_check *check,
                  struct findings *out);
/* Report a check whose request failed, so that its silence is not taken for health. Checks that
 * need an administrator are skipped for others without a finding. */
void findings_unanswered(const char *path, const struct cli_reply *reply, struct findings *out);
/* reply: a 200 for GET /api/v1/cluster. While cluster_is_settling(), asks again for up to 2.5 s,
 * and replaces it with newer answers. The caller still releases it. */
void cluster_await_reports(const struct cli_client *client, struct cli_reply *reply);

#endif
