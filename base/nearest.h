#ifndef BASE_NEAREST_H
#define BASE_NEAREST_H

/* Is the name in the list, which ends with NULL? NULL: an empty list. */
bool name_is_listed(const char *name, const char *const *names);
/* The known name that an unknown one probably meant: listen for "lissten", ttl_ms for "ttl"; NULL:
 * none is near. Each list ends with NULL; others may be NULL. Borrowed from the lists. */
const char *nearest_name(const char *name, const char *const *names, const char *const *others);
/* True if the name is not in the list, but is at most one edit away from a listed name of four or
 * more letters. It is stricter than nearest_name(), for lists to which others may add names. */
bool name_is_misspelled(const char *name, const char *const *names);

#endif
