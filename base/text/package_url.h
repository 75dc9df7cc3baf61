#ifndef BASE_TEXT_PACKAGE_URL_H
#define BASE_TEXT_PACKAGE_URL_H

constexpr int PACKAGE_URL_MAX = 200;

/* A package URL, decoded: "pkg:deb/debian/zlib1g@1%3A1.2.13?arch=amd64". */
struct package_url {
    char type[24];                 /* "deb", in lower case. */
    char name[PACKAGE_URL_MAX];    /* With its namespace: "debian/zlib1g". */
    char version[PACKAGE_URL_MAX]; /* "1:1.2.13"; "": none. */
};

/* Returns false if the text is not a package URL, or longer than any in use. */
bool package_url_read(const char *text, struct package_url *out);
/* Copy the decoded value of a qualifier, such as "arch"; false if it is missing or too long. */
bool package_url_qualifier(const char *text, const char *key, char out[PACKAGE_URL_MAX]);
/* Copy the architecture of a package; false if it has none, or fits all. */
bool package_url_arch(const char *text, char out[PACKAGE_URL_MAX]);

#endif
