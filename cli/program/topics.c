#include "cli/program/topics.h"

#include "cli/program/help.h"
#include "promotion/gates/gate_kinds.h"

#include <stdio.h>
#include <string.h>

/* The list of types comes from gate_type_at(). A test requires a row with a valid example for each
 * type. */
static const struct gate_help {
    const char *type, *meaning;
    const char *id, *settings; /* The id and the settings of the example gate. */
} gates[] = {
    {"age", "The image is neither too new nor too old.", "fresh", " min_age: 1h, max_age: 30d"},
    {"annotations", "The manifest has the required annotations, and no denied ones.", "owned",
     " require: {com.example.team: \"*\"}"},
    {"any", "At least one of several gates passes.", "either",
     " gates: [{id: day, type: soak, min: 24h},\n"
     "       {id: hurry, type: approvals, rules: [{users: [\"group:sre\"]}]}]"},
    {"approvals", "Enough people approved the promotion.", "review",
     "\n       rules: [{users: [\"group:release-managers\"]}]"},
    {"attestation", "A signed attestation of this type meets your conditions.", "coverage",
     " predicate_type: \"https://example.com/c\",\n"
     "       conditions: [{pointer: /lines, op: \">=\", value: 80}]"},
    {"base-image", "The image is built on an approved base image.", "base",
     " bases: [\"base/debian:12\"], max_age: 30d"},
    {"chart-images", "A chart's images are in the stage, or in the same promotion.", "chart",
     " registries: [registry.example]"},
    {"checklist", "The requester answered your questions.", "change",
     "\n"
     "       questions: [{id: ticket, text: \"Which change?\", answer: \"CHG-#\"}]"},
    {"drill", "The cluster recently passed a failure drill.", "drilled",
     " kinds: [kill-leader], max_age: 7d"},
    {"human-review", "A signed attestation states that a review passed.", "reviewed",
     " max_age: 30d"},
    {"origin", "A CI job with the expected identity pushed the image.", "from-ci",
     " issuer: github, ref: refs/heads/main"},
    {"provenance", "Signed SLSA provenance names a trusted builder.", "built",
     " builder_ids: [\"https://ci.example/*\"]"},
    {"replicated", "Enough nodes store every layer of the image.", "copies", " nodes: 3"},
    {"sbom", "An SBOM is attached and lists no denied license or package.", "licenses",
     " deny_licenses: [\"AGPL-*\"]"},
    {"shape", "The image has the required platforms and media types.", "arm",
     " platforms: {require: [linux/arm64]}"},
    {"signature", "The image is signed with a trusted key.", "signed", " keys: [ci]"},
    {"size", "The image and its layers are within size limits.", "small",
     " max_image: 2GiB, max_layer: 500MiB"},
    {"soak", "The image has been in the previous stage for long enough.", "day", " min: 24h"},
    {"status", "A check, such as a CI test, was reported as successful.", "tests",
     " contexts: [{name: e2e, reporter: ci}]"},
    {"test-result", "A signed attestation states that the tests passed.", "tested",
     " signers: [ci]"},
    {"version", "The tag is a later version than those in the target repository.", "later",
     " scheme: semver"},
    {"vsa", "A signed SLSA verification summary states that the image passed.", "verified",
     " verifier_ids: [\"https://verifier.example\"]"},
    {"vulnerabilities", "The vulnerabilities found by a scan are within limits.", "scan",
     " max: {critical: 0, high: 3}"},
    {"webhook", "An external service approved the promotion.", "ask",
     " url: \"https://gates.example\", secret: hook"},
    {"window", "The promotion happens at an allowed time.", "office",
     " tz: Europe/Zurich,\n"
     "       allow: [{days: [mon, tue, wed], from: \"09:00\", to: \"17:00\"}]"},
};

static void print_gate(const char *type)
{
    for (const struct gate_help *gate = gates; gate < gates + sizeof gates / sizeof *gates;
         gate++) {
        if (strcmp(gate->type, type) == 0) {
            printf("%s: %s\n    - {id: %s, type: %s,%s}\n", type, gate->meaning, gate->id, type,
                   gate->settings);
            return;
        }
    }
    printf("%s\n", type);
}

static void print_gates(void)
{
    const char *const *members;

    fputs("A gate is a condition that a promotion must meet to enter a stage. Add gates to\n"
          "the `gates` list of a stage in a pipeline file, and run `caisson apply -f FILE`.\n"
          "These are the types of gates, each with an example:\n"
          "\n",
          stdout);
    for (size_t i = 0; gate_type_at(i, &members) != NULL; i++) {
        print_gate(gate_type_at(i, &members));
    }
    fputs("\n"
          "Gates that check signatures or signed attestations need trusted keys in the\n"
          "pipeline. Every gate also accepts these settings:\n"
          "\n"
          "  mode: warn           report the result, but do not block the promotion\n"
          "  mandatory: true      do not allow anyone to override the gate\n"
          "  applies_to: [image]  check only these kinds of artifacts, such as image, chart\n"
          "\n"
          "`caisson config lint -f FILE` checks a pipeline file. `caisson why ID` shows the\n"
          "result of each gate. All settings are in the manual: docs/reference/gates.md.\n",
          stdout);
}

static void print_patterns(void)
{
    fputs("Grants, deny rules, quotas, retention rules and other settings select\n"
          "repositories with a pattern. A pattern must match the whole repository name.\n"
          "`*` matches any characters except a slash, and `**` also matches slashes.\n"
          "\n"
          "  PATTERN      MATCHES                  DOES NOT MATCH\n"
          "  prod/web     prod/web                 prod/web/api\n"
          "  prod/*       prod/web                 prod/shop/web\n"
          "  prod/**      prod/web, prod/shop/web  prod\n"
          "  prod/web-*   prod/web-eu              prod/web\n"
          "  */web        dev/web, prod/web        prod/shop/web\n"
          "  **           every repository\n"
          "\n"
          "To select everything in the folder prod, write prod/**. The pattern `prod`\n"
          "matches only a repository with that exact name, and `prod/` matches nothing.\n"
          "Do not include the registry's host or a tag. Put patterns in quotes, so that\n"
          "your shell does not expand them.\n"
          "\n"
          "Examples:\n"
          "  caisson access grant alice 'pull,push:dev/**'\n"
          "  caisson retention create builds --repositories 'dev/**' --keep-newest 20\n",
          stdout);
}

static void print_exit_codes(void)
{
    printf("Exit codes:\n%s", cli_exit_usage);
}

const struct cli_topic cli_topics[] = {
    {"gates", "the types of gates, each with an example", print_gates},
    {"patterns", "how to select repositories with * and **", print_patterns},
    {"exit-codes", "what each exit code means", print_exit_codes},
    {},
};

const struct cli_topic *cli_topic_named(const char *name)
{
    size_t size = strlen(name);

    for (const struct cli_topic *topic = cli_topics; topic->name != NULL; topic++) {
        if (strncmp(topic->name, name, size) == 0 &&
            (topic->name[size] == '\0' || strcmp(topic->name + size, "s") == 0)) {
            return topic;
        }
    }
    return NULL;
}
