#include "promotion/evidence/ci_event.h"

#include "base/nearest.h"

#include <stddef.h>

static const char *const of_writers[] = {
    /* Both systems have these. */
    "push", "schedule",
    /* GitHub's. */
    "branch_protection_rule", "create", "delete", "deployment", "deployment_status",
    "image_version", "label", "merge_group", "milestone", "page_build", "public",
    "registry_package", "release", "repository_dispatch", "workflow_dispatch",
    /* GitLab's. */
    "api", "chat", "container_registry_push", "external", "ondemand_dast_scan",
    "ondemand_dast_validation", "parent_pipeline", "pipeline", "pipeline_execution_policy_schedule",
    "security_orchestration_policy", "trigger", "web", "webide", NULL};

static const char *const of_outsiders[] = {
    /* GitHub runs these on the default branch. */
    "discussion", "discussion_comment", "fork", "gollum", "issue_comment", "issues",
    "pull_request_target", "watch",
    /* These follow other runs and checks, which may be those of a pull request. */
    "check_run", "check_suite", "status", "workflow_call", "workflow_run",
    /* These have the ref of the pull request until it is merged. */
    "pull_request", "pull_request_review", "pull_request_review_comment",
    /* A merge request of GitLab has the ref of its source branch, which can be a fork's main. */
    "external_pull_request_event", "merge_request_event",
    /* Agents and updaters act on issues and on other people's packages. */
    "dependency_management_security_update", "duo_workflow", "dynamic", NULL};

enum ci_event_cause ci_event_cause(const char *event)
{
    return name_is_listed(event, of_writers)     ? CI_EVENT_OF_WRITERS
           : name_is_listed(event, of_outsiders) ? CI_EVENT_OF_OUTSIDERS
                                                 : CI_EVENT_UNKNOWN;
}

bool ci_event_is_misspelled(const char *event)
{
    return ci_event_cause(event) == CI_EVENT_UNKNOWN &&
           (name_is_misspelled(event, of_writers) || name_is_misspelled(event, of_outsiders));
}
