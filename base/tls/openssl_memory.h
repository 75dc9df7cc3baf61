#ifndef BASE_TLS_OPENSSL_MEMORY_H
#define BASE_TLS_OPENSSL_MEMORY_H

/* Make OpenSSL allocate through base/memory.h: when memory runs out, the process stops instead of
 * taking OpenSSL's error paths, which are hardly tested. OpenSSL also frees nothing at the exit,
 * when a thread for which nobody waits may still be using it. Call it before any other function of
 * OpenSSL. */
void openssl_memory_install(void);

#endif
