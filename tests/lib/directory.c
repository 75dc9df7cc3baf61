#include "tests/lib/directory.h"

void test_directory_make(struct test_directory *directory)
{
    snprintf(directory->path, sizeof directory->path, "/tmp/caisson-test-XXXXXX");
    assert_non_null(mkdtemp(directory->path));
}

size_t test_directory_count(const char *path, const char *part)
{
    char full[300];
    const struct dirent *entry;
    size_t n = 0;
    DIR *opened;

    snprintf(full, sizeof full, "%s/%s", path, part);
    opened = opendir(full);
    assert_non_null(opened);
    while ((entry = readdir(opened)) != NULL) {
        n += entry->d_name[0] != '.';
    }
    closedir(opened);
    return n;
}

static int test_directory_visit(const char *path, const struct stat *, int type, struct FTW *)
{
    (void)type;
    return remove(path);
}

void test_directory_remove(struct test_directory *directory)
{
    assert_int_equal(nftw(directory->path, test_directory_visit, 16, FTW_DEPTH | FTW_PHYS), 0);
}
