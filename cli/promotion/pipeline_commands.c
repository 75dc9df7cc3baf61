#include "cli/cli.h"
#include "cli/promotion/promotion.h"

/* The commands about pipelines. */

const struct cli_command cli_pipeline_commands[] = {
    {"pipeline apply", CLI_KEPT, "set a pipeline from a file",
     "Usage: caisson pipeline apply FILE [--dry-run]\n"
     "       caisson pipeline apply -f FILE [--dry-run]\n"
     "\n"
     "  -f, --file FILE   YAML or JSON; '-': standard input\n"
     "  --dry-run         only check\n"
     "\n"
     "A file:\n"
     "  pipeline: shop\n"
     "  groups:\n"
     "    release-managers: [alice, bob, carol]\n"
     "  stages:\n"
     "  - {name: dev, repos: \"dev/shop/*\", write: open}\n"
     "  - {name: test, repos: \"test/shop/*\", write: promotion-only, from: dev}\n"
     "  - name: prod\n"
     "    repos: \"prod/shop/*\"\n"
     "    write: promotion-only\n"
     "    from: test\n"
     "    gates:\n"
     "    - {id: soak, type: soak, min: 24h}\n"
     "    - {id: 4eyes, type: approvals, rules: [{group: release-managers, min: 2}]}\n"
     "\n"
     "Example:\n"
     "  caisson pipeline apply -f shop.yaml --dry-run\n",
     &cli_pipeline_apply_action},
    {"policy lint", CLI_KEPT, "check a pipeline's file, without a server",
     "Usage: caisson policy lint FILE\n"
     "       caisson policy lint -f FILE\n"
     "\n"
     "Lists errors with their places. Also warns of valid settings that let more through than\n"
     "they seem to: a last stage without approvals, gates that only warn.\n"
     "\nExit codes: 0 valid, 2 invalid.\n"
     "\nExample:\n  caisson policy lint -f shop.yaml\n",
     &cli_policy_lint_action},
    {"policy test", CLI_KEPT, "show the effect of a pipeline's file on open promotions",
     "Usage: caisson policy test FILE\n"
     "       caisson policy test -f FILE\n"
     "\n"
     "Changes nothing: the server evaluates every open promotion of the pipeline by its current\n"
     "document and by this one.\n"
     "\nExample:\n  caisson policy test -f shop.yaml\n",
     &cli_policy_test_action},
    {"policy apply", CLI_KEPT, "the same as pipeline apply",
     "Usage: caisson policy apply FILE [--dry-run]\n"
     "       caisson policy apply -f FILE [--dry-run]\n"
     "\nSee caisson pipeline apply --help.\n"
     "\nExample:\n  caisson policy apply -f shop.yaml\n",
     &cli_pipeline_apply_action},
    {0},
};
