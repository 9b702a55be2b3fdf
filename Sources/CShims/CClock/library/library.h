// The library that puts a process on the skipping clock, by replacing functions of the C library.
//
// Other programs preload it. The static binary links it with --wrap and ATOLL_CLOCK_STATIC.
// Without the page's variable, every hook calls the real function.
#pragma once
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "../include/clock_page.h"

#ifdef ATOLL_CLOCK_STATIC
#define HOOK(name) __wrap_##name
#define REAL_VERSION(name, version) ({ extern __typeof__(name) __real_##name; __real_##name; })
#else
#define HOOK(name) __attribute__((visibility("default"))) name
// Before glibc 2.36, dlsym returns the oldest version of a function that has several.
#define REAL_VERSION(name, version) \
  ({ \
    static __typeof__(name) *real; \
    if (!real && *version) real = dlvsym(RTLD_NEXT, #name, version); \
    if (!real) real = dlsym(RTLD_NEXT, #name); \
    real; \
  })
#endif
#define REAL(name) REAL_VERSION(name, "")
#define THREAD_LOCAL __thread __attribute__((tls_model("initial-exec")))

// The controller sends this signal at a deadline. By default it is ignored, so a late one does no
// harm to the next program after an exec.
#define WAKE_SIGNAL SIGURG
#define NEVER INT64_MAX
#define SECOND 1000000000LL

extern atoll_clock_page *atoll_page;
// Maps the page on the first call. Returns whether this process is on the clock.
bool atoll_attach(void);
#define ON_CLOCK (atoll_page || atoll_attach())

// Voids the run, unless another process did so first.
void atoll_escape(int kind, const char *detail);
void atoll_wake_controller(void);
void atoll_exit_without_controller(void);

int64_t atoll_real_time(void);
int64_t atoll_now(void);
int64_t atoll_deadline_after(const struct timespec *delay);
int64_t atoll_deadline_at(const struct timespec *time);

void atoll_reset_thread(void);
void atoll_handle_wake_signal(int signal);
long atoll_wait_on_futex(long arguments[6]);

void atoll_reset_timers(bool is_new_process);
void atoll_fire_timers(void);
void atoll_track_connection(int socket, int port);
bool atoll_is_connecting(int socket);
void atoll_check_message(int socket);

struct statx;
int atoll_correct_statx(int result, struct statx *status);

static inline int64_t to_nanoseconds(const struct timespec *time) {
  return time->tv_sec > 8000000000LL ? NEVER : time->tv_sec * SECOND + time->tv_nsec;
}

static inline struct timespec to_timespec(int64_t nanoseconds) {
  if (nanoseconds < 0) nanoseconds = 0;
  return (struct timespec){nanoseconds / SECOND, nanoseconds % SECOND};
}

static inline struct timeval to_timeval(struct timespec time) {
  return (struct timeval){time.tv_sec, time.tv_nsec / 1000};
}

static inline struct timespec from_timeval(struct timeval time) {
  return (struct timespec){time.tv_sec + time.tv_usec / 1000000, time.tv_usec % 1000000 * 1000};
}

static inline bool is_valid_time(const struct timespec *time) {
  return !time || (time->tv_sec >= 0 && time->tv_nsec >= 0 && time->tv_nsec < SECOND);
}

static inline bool is_processor_clock(clockid_t clock) {
  return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
}
