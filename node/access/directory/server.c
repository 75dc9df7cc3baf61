#include "node/access/directory/server.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/access/directory/ldap_link.h"
#include "node/access/directory/settings.h"

#include <stdio.h>
#include <string.h>

#define CAPABILITY_AD   "1.2.840.113556.1.4.800"
#define CONTROL_PPOLICY "1.3.6.1.4.1.42.2.27.8.5.1"

const char *directory_kind_text(enum directory_kind kind)
{
    return kind == DIRECTORY_AD    ? "Active Directory"
           : kind == DIRECTORY_389 ? "389 Directory Server"
                                   : "LDAP directory";
}

struct root_entry {
    struct directory_traits *traits;
    size_t n_bases;
    char domain[DN_MAX], configuration[DN_MAX]; /* Trees of an Active Directory. */
};

static bool see_vendor(void *data, struct bytes value)
{
    struct root_entry *root = data;

    if (bytes_starts_with(value, BYTES_LITERAL("389 Project"))) {
        root->traits->kind = DIRECTORY_389;
    }
    return true;
}

static bool count(void *, struct bytes value)
{
    (void)value;
    return true;
}

static void see_root(void *data, const struct ldap_entry *entry)
{
    struct root_entry *root = data;
    struct directory_traits *traits = root->traits;

    (void)entry_values(entry, "vendorName", see_vendor, root);
    if (entry_has(entry, "supportedCapabilities", CAPABILITY_AD)) {
        traits->kind = DIRECTORY_AD;
        (void)entry_text(entry, "defaultNamingContext", root->domain, sizeof root->domain);
        (void)entry_text(entry, "configurationNamingContext", root->configuration,
                         sizeof root->configuration);
    }
    traits->has_ppolicy = entry_has(entry, "objectClass", "OpenLDAProotDSE") &&
                          entry_has(entry, "supportedControl", CONTROL_PPOLICY);
    root->n_bases = entry_values(entry, "namingContexts", count, NULL);
    if (traits->base[0] != '\0') {
        root->n_bases = 1;
    } else if (entry_text(entry, "defaultNamingContext", traits->base, sizeof traits->base)) {
        root->n_bases = 1;
    } else if (root->n_bases == 1) {
        (void)entry_text(entry, "namingContexts", traits->base, sizeof traits->base);
    }
}

static void see_domain(void *data, const struct ldap_entry *entry)
{
    struct directory_traits *traits = data;

    (void)entry_text(entry, "dnsRoot", traits->domain, sizeof traits->domain);
    (void)entry_text(entry, "nETBIOSName", traits->short_domain, sizeof traits->short_domain);
}

/* Read the names of the domain from the forest's list, if the search account may. */
static enum error name_domain(struct ldap_link *link, const struct root_entry *root,
                              struct reason *why)
{
    static const char *const attributes[] = {"dnsRoot", "nETBIOSName", NULL};
    char partitions[DN_MAX + 16];
    struct ldap_search search = {.base = partitions, .attributes = attributes};
    struct buffer filter;
    enum error error;

    snprintf(partitions, sizeof partitions, "CN=Partitions,%s", root->configuration);
    buffer_init(&filter, (size_t)4 * DN_MAX);
    buffer_append_string(&filter, "(nCName=");
    filter_escape(&filter, bytes_of_string(root->domain));
    buffer_append_string(&filter, ")");
    search.filter = buffer_string(&filter);
    error = ldap_link_search(link, &search, see_domain, root->traits, why);
    buffer_release(&filter);
    return error == ERROR_NOT_FOUND || error == ERROR_DENIED ? OK : error;
}

enum error directory_recognise(struct ldap_link *link, const struct directory_settings *settings,
                               struct directory_traits *out, struct reason *why)
{
    static const char *const attributes[] = {
        "objectClass",          "vendorName",     "supportedCapabilities",      "supportedControl",
        "defaultNamingContext", "namingContexts", "configurationNamingContext", NULL};
    const struct ldap_search search = {
        .base = "", .is_one = true, .filter = "(objectClass=*)", .attributes = attributes};
    struct root_entry root = {.traits = out};
    enum error error;

    *out = (struct directory_traits){.kind = DIRECTORY_OPENLDAP,
                                     .login_attribute = settings->login_attribute,
                                     .user_filter = settings->user_filter};
    snprintf(out->base, sizeof out->base, "%s", settings->base);
    error = ldap_link_search(link, &search, see_root, &root, why);
    if (error == OK && (root.n_bases != 1 || out->base[0] == '\0')) {
        return fail(why, ERROR_INVALID,
                    root.n_bases > 1 ? "it has several naming contexts: choose one with \"base\""
                                     : "it does not report a base DN for its users: set \"base\", "
                                       "such as dc=example,dc=com");
    }
    memcpy(out->group_base, settings->group_base[0] != '\0' ? settings->group_base : out->base,
           sizeof out->group_base);
    return error == OK && out->kind == DIRECTORY_AD ? name_domain(link, &root, why) : error;
}
