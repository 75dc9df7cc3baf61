#include "node/access/directory/library.h"

#include "base/assert.h"
#include "base/error.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

static struct ldap_library table;
static bool is_loaded, is_refused;
static struct reason refusal;

void ldap_library_setup(void)
{
    CHECK(setenv("LDAPNOINIT", "1", 1) == 0);
}

void ldap_library_refuse(void)
{
    is_refused = true;
}

static void load(void)
{
    /* OpenLDAP 2.6 and 2.5. */
    static const char *const files[] = {"libldap.so.2", "libldap-2.5.so.0"};
    static const struct {
        const char *name;
        size_t offset;
    } functions[] = {
#define X(name) {#name, offsetof(struct ldap_library, name)},
        LDAP_FUNCTIONS(X)
#undef X
    };
    void *library = NULL, *function;
    size_t i;

    if (is_refused) {
        reason_set(&refusal,
                   "the statically linked caisson does not support LDAP, so run this node from the "
                   "Debian package or the container image");
        return;
    }
    for (i = 0; i < sizeof files / sizeof files[0] && library == NULL; i++) {
        library = dlopen(files[i], RTLD_NOW | RTLD_LOCAL);
    }
    if (library == NULL) {
        reason_set(&refusal,
                   "this machine lacks OpenLDAP's library (Debian's package libldap-2.5-0 or "
                   "libldap2)");
        return;
    }
    for (i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        function = dlsym(library, functions[i].name);
        if (function == NULL) {
            reason_set(&refusal, "OpenLDAP's library has no %s", functions[i].name);
            return;
        }
        memcpy((char *)&table + functions[i].offset, &function, sizeof function);
    }
    /* The first call initializes the library, which looks up the name of this machine. */
    (void)table.ldap_get_option(NULL, LDAP_OPT_PROTOCOL_VERSION, &(int){0});
    is_loaded = true;
}

const struct ldap_library *ldap_library(struct reason *why)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    CHECK(pthread_once(&once, load) == 0);
    if (!is_loaded && why != NULL) {
        *why = refusal;
    }
    return is_loaded ? &table : NULL;
}
