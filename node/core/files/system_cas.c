#include "node/core/files/system_cas.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct place {
    const char *bundle, *directory; /* NULL: none. */
};

static const struct place places[] = {
    /* Debian, Ubuntu, Alpine and Arch. */
    {"/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/certs"},
    /* Fedora and Red Hat. */
    {"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
     "/etc/pki/ca-trust/extracted/pem/directory-hash"},
    {"/etc/pki/tls/certs/ca-bundle.crt", "/etc/pki/tls/certs"},
    /* SUSE. */
    {"/etc/ssl/ca-bundle.pem", "/var/lib/ca-certificates/pem"},
    /* Alpine's other name. */
    {"/etc/ssl/cert.pem", "/etc/ssl/certs"},
};

/* A bundle that cannot be loaded fails every request, whatever the directory holds. */
static bool is_bundle(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_size > 0 &&
           access(path, R_OK) == 0;
}

bool system_cas_is_hashed_name(const char *name)
{
    return fnmatch("????????.[0-9]", name, 0) == 0;
}

static bool has_hashed_names(const char *path)
{
    DIR *directory = opendir(path);
    const struct dirent *entry;
    bool is_found = false;

    if (directory == NULL) {
        return false;
    }
    while (!is_found && (entry = readdir(directory)) != NULL) {
        is_found = system_cas_is_hashed_name(entry->d_name);
    }
    closedir(directory);
    return is_found;
}

static struct place find_place(void)
{
    size_t i, count = sizeof places / sizeof places[0];

    for (i = 0; i < count; i++) {
        if (is_bundle(places[i].bundle)) {
            return places[i];
        }
    }
    for (i = 0; i < count; i++) {
        if (has_hashed_names(places[i].directory)) {
            return (struct place){.directory = places[i].directory};
        }
    }
    return (struct place){};
}

static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL && value[0] != '\0' ? value : NULL;
}

struct ca_source system_cas_find(enum system_cas_user user)
{
    struct place place = find_place();

    if (user == CAS_FOR_COMMAND) {
        const char *bundle = variable("SSL_CERT_FILE"), *directory = variable("SSL_CERT_DIR");

        place.bundle = bundle != NULL && is_bundle(bundle) ? bundle : place.bundle;
        place.directory = directory != NULL ? directory : place.directory;
    }
    return (struct ca_source){place.bundle, place.directory, .is_lazy = user == CAS_FOR_COMMAND};
}

const char *system_cas_missing(void)
{
    const char *named = variable("SSL_CERT_FILE");
    struct ca_source source = system_cas_find(CAS_FOR_COMMAND);

    if (named != NULL && !is_bundle(named)) {
        return "its certificate cannot be verified, and SSL_CERT_FILE does not point to a readable "
               "file with CA certificates: correct that variable";
    }
    if (source.file == NULL && source.directory == NULL) {
        return "its certificate cannot be verified, because this machine has no CA certificates: "
               "install the package ca-certificates, or set SSL_CERT_FILE to a PEM file";
    }
    return NULL;
}
