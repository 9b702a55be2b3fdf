// Reports virtual time, for clocks and for files.
#include "library.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/times.h>

int64_t atoll_real_time(void) {
  struct timespec time;
  REAL(clock_gettime)(CLOCK_MONOTONIC, &time);
  return to_nanoseconds(&time);
}

int64_t atoll_now(void) {
  return atoll_clock_drift(atoll_page, atoll_real_time()) + ATOLL_LOAD(atoll_page->advanced);
}

int64_t atoll_deadline_after(const struct timespec *delay) {
  return !delay || to_nanoseconds(delay) > NEVER / 2 ? NEVER : atoll_now() + to_nanoseconds(delay);
}

// A condition variable does not reveal its clock, so the size of the time decides. A time of day
// is at most three years old, and no uptime comes close to that value.
int64_t atoll_deadline_at(const struct timespec *time) {
  int64_t value = time ? to_nanoseconds(time) : NEVER, offset = atoll_page->wall_minus_monotonic;
  if (value != NEVER && value > offset - 100000000 * SECOND) value -= offset;
  return value > 0 ? value : 1;
}

static struct timespec time_of_day(void) {
  return to_timespec(atoll_now() + atoll_page->wall_minus_monotonic);
}

int HOOK(clock_gettime)(clockid_t clock, struct timespec *time) {
  if (is_processor_clock(clock) || !ON_CLOCK) return REAL(clock_gettime)(clock, time);
  bool is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ||
                 clock == CLOCK_REALTIME_ALARM || clock == CLOCK_TAI;
  *time = is_wall ? time_of_day() : to_timespec(atoll_now());
  return 0;
}

int HOOK(gettimeofday)(struct timeval *restrict time, void *restrict zone) {
  int result = REAL(gettimeofday)(time, zone);
  struct timeval *volatile given = time;
  if (given && ON_CLOCK) *time = to_timeval(time_of_day());
  return result;
}

time_t HOOK(time)(time_t *result) {
  if (!ON_CLOCK) return REAL(time)(result);
  time_t seconds = time_of_day().tv_sec;
  return result ? *result = seconds : seconds;
}

int HOOK(timespec_get)(struct timespec *time, int base) {
  return base == TIME_UTC && !clock_gettime(CLOCK_REALTIME, time) ? base : 0;
}

clock_t HOOK(times)(struct tms *usage) {
  clock_t ticks = REAL(times)(usage);
  // The origin is arbitrary, and Linux reports 100 ticks a second on every supported machine.
  return ON_CLOCK ? atoll_now() / (SECOND / 100) : ticks;
}

int HOOK(sysinfo)(struct sysinfo *facts) {
  int result = REAL(sysinfo)(facts);
  if (result == 0 && ON_CLOCK) facts->uptime = atoll_now() / SECOND;
  return result;
}

// MARK: File times

// The kernel stamps files with real time. A time after the last change was set by a program, and
// so it is virtual already.
static struct timespec virtual_file_time(struct timespec time, struct timespec change) {
  int64_t real = to_nanoseconds(&time) - atoll_page->wall_minus_monotonic;
  if (real < atoll_page->real_origin) return time;
  if (to_nanoseconds(&time) > to_nanoseconds(&change)) return time;
  int64_t count = ATOLL_LOAD(atoll_page->history_count);
  int64_t index = (real - atoll_page->real_origin) >> ATOLL_CLOCK_HISTORY_SHIFT;
  if (index > count - 1) index = count - 1;
  if (index < count - ATOLL_CLOCK_HISTORY) index = count - ATOLL_CLOCK_HISTORY;
  return to_timespec(atoll_clock_drift(atoll_page, real) + atoll_page->wall_minus_monotonic +
                     atoll_page->history[index % ATOLL_CLOCK_HISTORY]);
}

// `stat` and `stat64` have the same layout on 64-bit systems.
static int correct_stat(int result, void *buffer) {
  struct stat *status = buffer;
  if (result != 0 || !ON_CLOCK) return result;
  status->st_mtim = virtual_file_time(status->st_mtim, status->st_ctim);
  status->st_ctim = virtual_file_time(status->st_ctim, status->st_ctim);
  return 0;
}

int atoll_correct_statx(int result, struct statx *status) {
  if (result != 0 || !ON_CLOCK) return result;
  struct timespec change = {status->stx_ctime.tv_sec, status->stx_ctime.tv_nsec};
  struct statx_timestamp *times[] = {&status->stx_mtime, &status->stx_ctime, &status->stx_btime};
  for (int index = 0; index < 3; index++) {
    struct timespec time = {times[index]->tv_sec, times[index]->tv_nsec};
    time = virtual_file_time(time, change);
    times[index]->tv_sec = time.tv_sec, times[index]->tv_nsec = time.tv_nsec;
  }
  return 0;
}

int HOOK(statx)(int folder, const char *path, int flags, unsigned mask, struct statx *status) {
  return atoll_correct_statx(REAL(statx)(folder, path, flags, mask, status), status);
}

#define STAT_HOOK(name, parameters, arguments) \
  int name parameters; \
  int HOOK(name) parameters { return correct_stat(REAL(name) arguments, out); }
#define STAT_HOOKS(stat) \
  STAT_HOOK(stat, (const char *path, struct stat *out), (path, out)) \
  STAT_HOOK(l##stat, (const char *path, struct stat *out), (path, out)) \
  STAT_HOOK(f##stat, (int file, struct stat *out), (file, out))
STAT_HOOKS(stat)
STAT_HOOKS(stat64)
STAT_HOOK(fstatat, (int at, const char *path, struct stat *out, int flags), (at, path, out, flags))
STAT_HOOK(fstatat64, (int at, const char *path, struct stat64 *out, int flags),
          (at, path, out, flags))

#ifndef ATOLL_CLOCK_STATIC
// Programs that were built before glibc 2.33 call these. The version is always the kernel's.
static int stat_at(int at, const char *path, void *out, int flags) {
  return correct_stat(REAL(syscall)(SYS_newfstatat, at, path, out, flags), out);
}
#define OLD_STAT_HOOKS(size) \
  int HOOK(__xstat##size)(int version, const char *path, void *out) { \
    return stat_at(AT_FDCWD, path, out, 0); \
  } \
  int HOOK(__lxstat##size)(int version, const char *path, void *out) { \
    return stat_at(AT_FDCWD, path, out, AT_SYMLINK_NOFOLLOW); \
  } \
  int HOOK(__fxstat##size)(int version, int file, void *out) { \
    return correct_stat(REAL(syscall)(SYS_fstat, file, out), out); \
  } \
  int HOOK(__fxstatat##size)(int version, int at, const char *path, void *out, int flags) { \
    return stat_at(at, path, out, flags); \
  }
OLD_STAT_HOOKS()
OLD_STAT_HOOKS(64)
#endif
