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
    {"pipeline show", CLI_KEPT, "print a pipeline's document",
     "Usage: caisson pipeline show NAME\n\nExample:\n  caisson pipeline show shop\n",
     &cli_pipeline_show_action},
    {"pipeline list", CLI_KEPT, "list pipelines",
     "Usage: caisson pipeline list\n\nExample:\n  caisson pipeline list -o json\n",
     &cli_pipeline_list_action},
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
    {"pipeline change", CLI_KEPT, "show a pipeline's changes that wait for approval",
     "Usage: caisson pipeline change NAME [--revision DIGEST]\n"
     "\nExample:\n  caisson pipeline change shop\n",
     &cli_pipeline_change_action},
    {"pipeline approve", CLI_KEPT, "approve a pipeline's change",
     "Usage: caisson pipeline approve NAME [--revision DIGEST | --all]\n"
     "\n"
     "Shows the change, then approves exactly this one. If a pipeline's document has \"changes\",\n"
     "a new document takes effect only after enough of the people named there have approved it.\n"
     "So do imports into its promotion-only stages, and retention settings for them.\n"
     "\n"
     "  --revision DIGEST   only the change that caisson pipeline change showed under it\n"
     "  --all               all changes, if several wait\n"
     "\nExit codes: 0 in force, 2 not allowed, 3 waiting for more approvals, 4 changed meanwhile.\n"
     "\nExample:\n  caisson pipeline approve shop\n",
     &cli_pipeline_approve_action},
    {"pipeline reject", CLI_KEPT, "reject a pipeline's change",
     "Usage: caisson pipeline reject NAME [--revision DIGEST | --all]\n"
     "\nExample:\n  caisson pipeline reject shop\n",
     &cli_pipeline_reject_action},
    {0},
};
