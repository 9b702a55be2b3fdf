// Closes the ways around the hooks: looking a function up in the C library, and /proc/uptime.
//
// Atoll's own static binary takes neither.
#ifndef ATOLL_CLOCK_STATIC
#undef _FORTIFY_SOURCE
#include "library.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>

// MARK: Lookups

#ifdef __aarch64__
#define FIRST_VERSION "GLIBC_2.17"
#else
#define FIRST_VERSION "GLIBC_2.2.5"
#endif

static __typeof__(dlsym) *real_dlsym;

// Returns this library's hook if `library` has the function that the hook replaces.
//
// Java 11 gets clock_gettime this way, and so do foreign function interfaces such as ctypes.
__attribute__((noinline)) static void *look_up_in(void *library, const char *name) {
  void *found = real_dlsym(library, name);
  if (!found || !ON_CLOCK) return found;
  void *first = real_dlsym(RTLD_DEFAULT, name);
  Dl_info own, other;
  bool is_hook = first && dladdr(look_up_in, &own) && dladdr(first, &other) &&
                 own.dli_fbase == other.dli_fbase;
  if (is_hook && found == real_dlsym(RTLD_NEXT, name)) return first;
  // The caller may ask dlerror about this lookup, so it must be the last one.
  return real_dlsym(library, name);
}

void *HOOK(dlsym)(void *restrict library, const char *restrict name) {
  if (!real_dlsym) real_dlsym = dlvsym(RTLD_NEXT, "dlsym", FIRST_VERSION);
  if (library != RTLD_NEXT && library != RTLD_DEFAULT) return look_up_in(library, name);
  // These two searches start from the caller, which dlsym finds by the return address.
#if __has_attribute(musttail)
  __attribute__((musttail))
#endif
  return real_dlsym(library, name);
}

// MARK: The uptime

// A copy of the file with virtual time would go stale for a program that keeps it open.
static const char *checked(const char *path) {
  const char *volatile given = path;
  if (given && !strcmp(path, "/proc/uptime") && ON_CLOCK) atoll_escape(ATOLL_ESCAPE_UPTIME, "");
  return path;
}

#define MODE_AFTER(flags) \
  ({ \
    va_list list; \
    va_start(list, flags); \
    mode_t mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(list, mode_t) : 0; \
    va_end(list); \
    mode; \
  })
#define OPEN_HOOKS(size) \
  int HOOK(open##size)(const char *path, int flags, ...) { \
    return REAL(open##size)(checked(path), flags, MODE_AFTER(flags)); \
  } \
  int HOOK(openat##size)(int folder, const char *path, int flags, ...) { \
    return REAL(openat##size)(folder, checked(path), flags, MODE_AFTER(flags)); \
  } \
  int HOOK(__open##size##_2)(const char *path, int flags) { return open##size(path, flags); } \
  FILE *HOOK(fopen##size)(const char *restrict path, const char *restrict mode) { \
    return REAL(fopen##size)(checked(path), mode); \
  }
OPEN_HOOKS()
OPEN_HOOKS(64)
#endif
