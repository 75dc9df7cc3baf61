#include "node/serve/allocators.h"

#include "base/assert.h"
#include "base/memory.h"
#include "base/tls/openssl_memory.h"
#include "raft/heap.h"

#include <curl/curl.h>
#include <jansson.h>
#include <malloc.h>
#include <stdlib.h>
#include <uv.h>

/* Blocks of this size go back to the system when they are freed. glibc would raise the limit to the
 * 16 MiB of a password's hash, and then keep about 250 MiB after a dozen logins. */
constexpr int MAPPED_MIN = 8 << 20;

void allocators_install(void)
{
    (void)mallopt(M_MMAP_THRESHOLD, MAPPED_MIN);
    (void)mallopt(M_TRIM_THRESHOLD, 2 * MAPPED_MIN); /* As glibc would set it. */
    /* Fast bins hold small blocks that the next large allocation merges again. Every request
     * allocates both kinds, so they only cost time. */
    (void)mallopt(M_MXFAST, 0);
    json_set_alloc_funcs(memory_alloc, free);
    CHECK(uv_replace_allocator(memory_alloc, memory_resize, memory_zero_array, free) == 0);
    heap_install();
    openssl_memory_install(); /* Before libcurl, which starts OpenSSL. */
    CHECK(curl_global_init_mem(CURL_GLOBAL_DEFAULT, memory_alloc, free, memory_resize,
                               memory_string, memory_zero_array) == CURLE_OK);
}
