#ifndef BASE_TEXT_PACKAGE_URL_H
#define BASE_TEXT_PACKAGE_URL_H

constexpr int PACKAGE_URL_MAX = 200;
/* Room for any result of package_url_write(), in which each character may take three. */
constexpr int PACKAGE_URL_TEXT_MAX = 6 * PACKAGE_URL_MAX + 80;

/* A package URL, decoded: "pkg:deb/debian/zlib1g@1%3A1.2.13?arch=amd64". */
struct package_url {
    char type[24];                 /* "deb", in lower case. */
    char name[PACKAGE_URL_MAX];    /* With its namespace: "debian/zlib1g". */
    char version[PACKAGE_URL_MAX]; /* "1:1.2.13"; "": none. */
};

/* Returns false if the text is not a package URL, or longer than any in use. The name stays as it
 * is spelled, for comparisons with the names that scanners print. Used in apply, like the next
 * three functions: a change needs a level. */
bool package_url_read(const char *text, struct package_url *out);
/* The same, with the normalization of the specification (ECMA-427), so that all spellings of one
 * package give the same result. */
bool package_url_read_normal(const char *text, struct package_url *out);
/* Normalize a name with its namespace, in place, by the rules of a type. A '*' stays as it is. */
void package_url_normalize_name(const char *type, char *name);
/* Decode the percent signs of one part of a package URL; false if the result is too long. */
bool package_url_decode(const char *text, char out[PACKAGE_URL_MAX]);
/* Write a text that reads as this URL. Only characters that would be misread are encoded, so that
 * versions look as their package managers print them. */
void package_url_write(const struct package_url *url, char out[PACKAGE_URL_TEXT_MAX]);

enum package_namespace { NAMESPACE_OPTIONAL, NAMESPACE_REQUIRED, NAMESPACE_PROHIBITED };

/* Do the names of this type, in lower case, have a namespace? It is optional for unknown types. */
enum package_namespace package_url_namespace(const char *type);
/* Is it the type of the packages of a Linux distribution, whose namespace is that distribution? */
bool package_url_is_of_system(const char *type);

/* Copy the decoded value of a qualifier, such as "arch"; false if it is missing or too long. */
bool package_url_qualifier(const char *text, const char *key, char out[PACKAGE_URL_MAX]);
/* Copy the architecture of a package; false if it has none, or fits all. */
bool package_url_arch(const char *text, char out[PACKAGE_URL_MAX]);

#endif
