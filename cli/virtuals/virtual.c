/* `caisson virtual`: one name for the repositories of several members. */

#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/output.h"
#include "cli/remotes/remote.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/name.h"

#include <stdio.h>
#include <string.h>

#define PATH "/api/v1/virtuals"

static struct {
    const char *push;
    struct edit_list members, claims;
    struct cli_list unclaimed;
} given;

/* --- claims ----------------------------------------------------------------------------------- */

/* The API has claims by member, {"apps": ["acme/web"]}; options write them as "apps=acme/web". */
static json_t *claims_as_list(const json_t *claims)
{
    json_t *list = json_array(), *patterns;
    const char *member;

    json_object_foreach((json_t *)(uintptr_t)claims, member, patterns)
    {
        for (size_t i = 0; i < json_array_size(patterns); i++) {
            const char *pattern = json_string_value(json_array_get(patterns, i));

            json_array_append_new(list,
                                  json_sprintf("%s=%s", member, pattern != NULL ? pattern : ""));
        }
    }
    return list;
}

/* Remove all claims of a member, and tell the server that this is meant. False: it has none. */
static bool unset_claims(struct setting_call *call, json_t *claims, struct bytes member)
{
    char key[sizeof "claims." + NAME_MAX_SIZE];

    json_object_deln(claims, (const char *)member.data, member.size);
    if (json_object_getn(json_object_get(call->current, "claims"), (const char *)member.data,
                         member.size) == NULL) {
        return false;
    }
    snprintf(key, sizeof key, "claims." BYTES_FMT, BYTES_ARG(member));
    edit_add_query(call, "unset", key);
    return true;
}

/* Move the members of `--unset claim=MEMBER` out of the options that edit_apply() reads. */
static void take_unset_members(void)
{
    static const char prefix[] = "claim=";
    size_t n = 0;

    for (size_t i = 0; i < edit_unset.n; i++) {
        if (strncmp(edit_unset.items[i], prefix, sizeof prefix - 1) == 0) {
            given.unclaimed.items[given.unclaimed.n++] = edit_unset.items[i] + sizeof prefix - 1;
        } else {
            edit_unset.items[n++] = edit_unset.items[i];
        }
    }
    edit_unset.n = n;
}

/* "apps=" removes all claims of apps. CLI_OK, or the exit code after a message. */
static int add_claim(struct setting_call *call, json_t *claims, const char *text)
{
    const char *end = strchr(text, '=');
    size_t size = end != NULL ? (size_t)(end - text) : 0;

    if (size > 0 && end[1] == '\0') {
        (void)unset_claims(call, claims, bytes_of(text, size));
        return CLI_OK;
    }
    if (size > 0 && json_object_getn(claims, text, size) == NULL) {
        json_object_setn_new(claims, text, size, json_array());
    }
    return size > 0 && json_array_append_new(json_object_getn(claims, text, size),
                                             json_string(end + 1)) == 0
               ? CLI_OK
               : cli_fail(CLI_USAGE, "a claim must have the form MEMBER='PATTERN', not \"%s\"",
                          text);
}

static bool has_member(const json_t *setting, const char *name)
{
    json_t *member;
    size_t i;

    json_array_foreach(json_object_get(setting, "members"), i, member)
    {
        if (json_is_string(member) && strcmp(json_string_value(member), name) == 0) {
            return true;
        }
    }
    return false;
}

/* Turn the list back into the API's form, without the claims of members that leave. */
static int write_claims(struct setting_call *call, json_t *body)
{
    const json_t *list = json_object_get(body, "claims");
    json_t *claims = json_object(), *patterns;
    const char *member;
    int code = CLI_OK;
    void *next;

    for (size_t i = 0; i < json_array_size(list) && code == CLI_OK; i++) {
        code = add_claim(call, claims, json_string_value(json_array_get(list, i)));
    }
    json_object_foreach_safe(claims, next, member, patterns)
    {
        if (has_member(call->current, member) && !has_member(body, member)) {
            json_object_del(claims, member);
        }
    }
    for (size_t i = 0; i < given.unclaimed.n && code == CLI_OK; i++) {
        if (!unset_claims(call, claims, bytes_of_string(given.unclaimed.items[i]))) {
            code = cli_fail(CLI_FAILED, "cannot remove the claims of %s: it has none",
                            given.unclaimed.items[i]);
        }
    }
    json_object_set_new(body, "claims", claims);
    if (json_object_size(claims) == 0) { /* {} would tell the server that none is wanted. */
        json_object_del(body, "claims");
    }
    return code;
}

/* --- changing --------------------------------------------------------------------------------- */

static int prepare(struct setting_call *call)
{
    static const struct edit_member members[] = {
        {"member", "members", .list = &given.members, .is_needed = true},
        {"claim", "claims", .list = &given.claims},
        {"push", "push", &given.push},
        {},
    };
    json_t *body;
    int code;

    if (call->verb == SETTING_DELETE) {
        call->change.call.timeout_ms = REMOTE_LONG_MS;
        edit_done(call, "Deleted the virtual repository %s; its members are kept.", call->name);
        return CLI_OK;
    }
    body = edit_keep(call);
    json_object_set_new(body, "claims", claims_as_list(json_object_get(call->current, "claims")));
    take_unset_members();
    code = edit_apply(call, members);
    if (code == CLI_OK && json_object_get(body, "members") == NULL) {
        return cli_fail(CLI_USAGE, "a new virtual repository requires --member NAME");
    }
    return code != CLI_OK ? code : write_claims(call, body);
}

/* --- showing ---------------------------------------------------------------------------------- */

static const struct cli_column virtual_columns[] = {
    {"VIRTUAL", "name"},
    {"MEMBERS", "members", cli_cell_list},
    {"PUSHES GO TO", "push", .blank = "-"},
    {},
};

static void print_virtuals(const json_t *reply)
{
    cli_table_list(virtual_columns, json_object_get(reply, "virtuals"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, PATH, print_virtuals);
}

static void print_virtual(const json_t *reply)
{
    const char *member;
    json_t *list, *claim;
    size_t i;

    cli_fields_print(virtual_columns, reply);
    json_object_foreach(json_object_get(reply, "claims"), member, list)
    {
        json_array_foreach(list, i, claim)
        {
            cli_line("%s claims %s", member,
                     json_is_string(claim) ? json_string_value(claim) : "?");
        }
    }
}

/* --- why -------------------------------------------------------------------------------------- */

static void print_explanation(const json_t *reply)
{
    static const struct cli_column columns[] = {
        {"MEMBER", "member"},
        {"REPOSITORY", "repository"},
        {"KIND", "kind"},
        {"HAS IT", "has", cli_cell_yes},
        {},
    };
    const char *repository = cli_text(reply, "repository");

    if (cli_is_quiet()) {
        cli_line("%s", repository);
        return;
    }
    cli_line("%s is %s: %s", cli_text(reply, "name"),
             repository[0] != '\0' ? repository : "nowhere", cli_text(reply, "because"));
    cli_table_list(columns, json_object_get(reply, "members"));
}

static bool is_virtual_name(const char *text)
{
    const char *slash = strchr(text, '/');

    return slash != NULL && slash != text && slash[1] != '\0' && strlen(text) <= 300 &&
           text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789._-/")] == '\0';
}

static int run_why(const struct cli_args *args)
{
    const char *name = args->items[0];
    int slash = (int)strcspn(name, "/");

    return cli_get(args->client,
                   CLI_PATH(PATH "/%.*s/explain?repository=%s", slash, name, name + slash + 1),
                   print_explanation);
}

/* --- the commands ----------------------------------------------------------------------------- */

static const struct cli_setting virtual = {"virtual", PATH, .prepare = prepare,
                                           .print = print_virtual, .one = "virtual repository"};

#define ONE_VIRTUAL {1, 1, "specify one virtual repository", remote_is_name}

static const struct cli_option create_options[] = {
    CLI_OPTION("--member", given.members.all),
    CLI_OPTION("--claim", given.claims.all),
    CLI_OPTION("--push", given.push),
    {},
};
static const struct cli_option update_options[] = {
    CLI_OPTION("--member", given.members.all),
    EDIT_LIST_OPTIONS("member", given.members),
    EDIT_LIST_OPTIONS("claim", given.claims),
    CLI_OPTION("--push", given.push),
    EDIT_UNSET_OPTION,
    {},
};

const struct cli_command cli_virtual_commands[] = {
    {"virtual list", "list the virtual repositories",
     "Usage: caisson virtual list\n\nExample:\n  caisson virtual list\n", CLI_ACTION(run_list)},
    {"virtual show", "show the members and claims of a virtual repository",
     "Usage: caisson virtual show NAME\n\nExample:\n  caisson virtual show all\n",
     CLI_SETTING_SHOW(virtual, ONE_VIRTUAL)},
    {"virtual create", "serve several sources of images under one name",
     "Usage: caisson virtual create NAME --member MEMBER... [OPTIONS]\n"
     "\n"
     "  --member MEMBER          a remote, or the first component of repository names;\n"
     "                           repeat it in search order, with local members before\n"
     "                           remotes\n"
     "  --claim MEMBER=PATTERN   names that always belong to this member, even if\n"
     "                           others have them; may be repeated\n"
     "  --push MEMBER            the member that receives pushes to NAME/...; default:\n"
     "                           pushes are rejected\n"
     "\n"
     "NAME/acme/web resolves to MEMBER/acme/web in the first member that has it.\n"
     "\n"
     "Example:\n"
     "  caisson virtual create all --member apps --member hub --claim 'apps=acme/**'\n",
     CLI_SETTING(create, virtual, ONE_VIRTUAL, create_options)},
    {"virtual update", "change a virtual repository's members or claims",
     "Usage: caisson virtual update NAME [OPTIONS]\n"
     "\n"
     "  --add-member MEMBER             add a member at the end\n"
     "  --remove-member MEMBER          remove a member; if it has claims, also\n"
     "                                  add --unset claim=MEMBER\n"
     "  --member MEMBER                 set a new order; repeat it for all members\n"
     "  --add-claim MEMBER=PATTERN      names that always belong to this member\n"
     "  --remove-claim MEMBER=PATTERN   remove a claim\n"
     "  --push MEMBER                   the member that receives pushes to NAME/...\n"
     "  --unset NAME                    push (reject pushes), claim (remove all\n"
     "                                  claims) or claim=MEMBER (those of one member)\n"
     "\n"
     "Example:\n  caisson virtual update all --add-claim apps=library/nginx\n",
     CLI_SETTING(update, virtual, ONE_VIRTUAL, update_options)},
    {"virtual delete", "delete a virtual repository, but not its members",
     "Usage: caisson virtual delete NAME\n\nExample:\n  caisson virtual delete all\n",
     CLI_SETTING(delete, virtual, ONE_VIRTUAL)},
    {"virtual why", "show which member a name belongs to, and why",
     "Usage: caisson virtual why NAME/REPOSITORY\n\nExample:\n"
     "  caisson virtual why all/library/nginx\n",
     CLI_ACTION(run_why, {1, 1, "specify a repository by its virtual name, such as all/acme/web",
                          is_virtual_name})},
    {},
};
