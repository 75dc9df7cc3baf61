/* What is on the disk, and what a power cut leaves of it. */

#include "tests/sim/world/disk.h"

#include "base/assert.h"
#include "base/memory.h"
#include "tests/sim/world/disk_private.h"
#include "tests/sim/world/engine.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned SECTOR = 512;
constexpr unsigned COLLECT_OVER = 24;

/* --- bytes ----------------------------------------------------------------------------------- */

void content_reach(struct content *content, size_t size)
{
    if (size > content->capacity) {
        size_t capacity = content->capacity == 0 ? 4096 : content->capacity;

        while (capacity < size) {
            capacity *= 2;
        }
        content->bytes = memory_resize(content->bytes, capacity);
        memset(content->bytes + content->capacity, 0, capacity - content->capacity);
        content->capacity = capacity;
    }
    content->size = size > content->size ? size : content->size;
}

void inode_write(struct inode *inode, const void *data, size_t size, size_t offset)
{
    content_reach(&inode->now, offset + size);
    memcpy(inode->now.bytes + offset, data, size);
    if (inode->n_dirty == inode->dirty_capacity) {
        inode->dirty_capacity = inode->dirty_capacity == 0 ? 8 : inode->dirty_capacity * 2;
        inode->dirty = memory_resize(inode->dirty, inode->dirty_capacity * sizeof *inode->dirty);
    }
    inode->dirty[inode->n_dirty++] = (struct range){offset, size};
}

static void make_durable(struct inode *inode, size_t offset, size_t size)
{
    content_reach(&inode->durable, offset + size);
    memcpy(inode->durable.bytes + offset, inode->now.bytes + offset, size);
}

void inode_sync(struct inode *inode)
{
    for (size_t i = 0; i < inode->n_dirty; i++) {
        make_durable(inode, inode->dirty[i].offset, inode->dirty[i].size);
    }
    content_reach(&inode->durable, inode->now.size);
    inode->n_dirty = 0;
}

/* Each sector that was written reached the disk, or did not. */
static void inode_cut(struct inode *inode)
{
    unsigned odds = (unsigned)draw(1, 4);

    for (size_t i = 0; i < inode->n_dirty; i++) {
        size_t at = inode->dirty[i].offset, end = at + inode->dirty[i].size;

        while (at < end) {
            size_t next = (at / SECTOR + 1) * SECTOR;

            next = next < end ? next : end;
            if (one_in(odds)) {
                make_durable(inode, at, next - at);
            }
            at = next;
        }
    }
    inode->n_dirty = 0;
    if (one_in(2) && inode->now.size > inode->durable.size) {
        content_reach(&inode->durable, inode->now.size);
    }
    inode->now.size = 0;
    if (inode->durable.size > 0) {
        content_reach(&inode->now, inode->durable.size);
        memcpy(inode->now.bytes, inode->durable.bytes, inode->durable.size);
    }
}

static void inode_free(struct inode *inode)
{
    free(inode->now.bytes);
    free(inode->durable.bytes);
    free(inode->dirty);
    free(inode);
}

/* --- names ----------------------------------------------------------------------------------- */

struct disk_name *disk_find(struct disk_names *names, const char *path)
{
    for (size_t i = 0; i < names->n; i++) {
        if (strcmp(names->items[i].path, path) == 0) {
            return &names->items[i];
        }
    }
    return NULL;
}

static void names_apply(struct disk_names *names, const struct disk_change *change)
{
    struct disk_name *name = disk_find(names, change->path);

    if (change->is_removal) {
        if (name != NULL) {
            *name = names->items[--names->n];
        }
        return;
    }
    if (name == NULL) {
        CHECK(names->n < DISK_NAMES);
        name = &names->items[names->n++];
        memcpy(name->path, change->path, sizeof name->path);
    }
    name->inode = change->inode;
}

static bool is_used(const struct disk *disk, const struct inode *inode)
{
    for (size_t i = 0; i < disk->now.n; i++) {
        if (disk->now.items[i].inode == inode) {
            return true;
        }
    }
    for (size_t i = 0; i < disk->durable.n; i++) {
        if (disk->durable.items[i].inode == inode) {
            return true;
        }
    }
    for (size_t i = 0; i < disk->n_changes; i++) {
        if (disk->changes[i].inode == inode) {
            return true;
        }
    }
    return inode_is_open(inode);
}

static void collect(struct disk *disk)
{
    for (struct inode **at = &disk->inodes; *at != NULL;) {
        struct inode *inode = *at;

        if (is_used(disk, inode)) {
            at = &inode->next;
        } else {
            *at = inode->next;
            inode_free(inode);
        }
    }
}

void disk_change(struct disk *disk, const char *path, struct inode *inode, bool is_removal,
                 unsigned group)
{
    struct disk_change *item = &disk->changes[disk->n_changes++];

    CHECK(disk->n_changes <= DISK_CHANGES && strlen(path) < DISK_PATH_MAX);
    snprintf(item->path, sizeof item->path, "%s", path);
    item->inode = inode;
    item->is_removal = is_removal;
    item->group = group;
    names_apply(&disk->now, item);
}

bool path_is_in(const char *path, const char *directory)
{
    size_t size = strlen(directory);

    return strncmp(path, directory, size) == 0 && path[size] == '/' &&
           strchr(path + size + 1, '/') == NULL;
}

void disk_sync_directory(struct disk *disk, const char *directory)
{
    size_t kept = 0;

    for (size_t i = 0; i < disk->n_changes; i++) {
        if (path_is_in(disk->changes[i].path, directory)) {
            names_apply(&disk->durable, &disk->changes[i]);
        } else {
            disk->changes[kept++] = disk->changes[i];
        }
    }
    disk->n_changes = kept;
}

struct inode *disk_make_file(struct disk *disk, const char *path)
{
    struct inode *inode = memory_zero(sizeof *inode);
    size_t n = 0;

    for (const struct inode *other = disk->inodes; other != NULL; other = other->next) {
        n++;
    }
    if (n > COLLECT_OVER) {
        collect(disk);
    }
    inode->next = disk->inodes;
    disk->inodes = inode;
    disk_change(disk, path, inode, false, ++disk->groups);
    return inode;
}

void disk_format(struct disk *disk)
{
    disk_close_files(disk);
    disk->now.n = disk->durable.n = disk->n_changes = 0;
    collect(disk);
    disk->slow_until = disk->hung_until = disk->fail_sync_in = 0;
    disk->is_full = false;
}

void disk_cut(struct disk *disk)
{
    size_t kept = disk->n_changes == 0 ? 0 : draw(0, disk->n_changes);

    /* A rename is in the journal as a whole. */
    while (kept > 0 && kept < disk->n_changes &&
           disk->changes[kept].group == disk->changes[kept - 1].group) {
        kept--;
    }
    disk_close_files(disk);
    for (size_t i = 0; i < kept; i++) {
        names_apply(&disk->durable, &disk->changes[i]);
    }
    disk->n_changes = 0;
    disk->now = disk->durable;
    collect(disk);
    for (struct inode *inode = disk->inodes; inode != NULL; inode = inode->next) {
        inode_cut(inode);
    }
    disk->slow_until = disk->hung_until = disk->fail_sync_in = 0;
}

void disk_settle(struct disk *disk)
{
    for (size_t i = 0; i < disk->n_changes; i++) {
        names_apply(&disk->durable, &disk->changes[i]);
    }
    disk->n_changes = 0;
    for (struct inode *inode = disk->inodes; inode != NULL; inode = inode->next) {
        inode_sync(inode);
    }
}

bool disk_flip(struct disk *disk, const char *part)
{
    for (size_t i = 0; i < disk->now.n; i++) {
        struct inode *inode = disk->now.items[i].inode;

        if (inode != NULL && strstr(disk->now.items[i].path, part) != NULL && inode->now.size > 0) {
            size_t at = draw(0, inode->now.size - 1);

            content_reach(&inode->durable, inode->now.size);
            inode->now.bytes[at] ^= (uint8_t)(1u << draw(0, 7));
            inode->durable.bytes[at] = inode->now.bytes[at];
            return true;
        }
    }
    return false;
}
