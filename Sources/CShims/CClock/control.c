#define _GNU_SOURCE
#include "clock_control.h"

#include <fcntl.h>
#include <linux/futex.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#pragma clang diagnostic ignored "-Wc23-extensions"

// scripts/clock-library builds this file, because SwiftPM cannot embed one of its own products.
#ifdef __aarch64__
#define LIBRARY "../../../.build/clock/aarch64.so"
#else
#define LIBRARY "../../../.build/clock/x86_64.so"
#endif
static const unsigned char library[] = {
#if __has_embed(LIBRARY)
#embed LIBRARY suffix(, )
#endif
    0};

static int64_t read_clock(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return time.tv_sec * 1000000000LL + time.tv_nsec;
}

static atoll_clock_page *map_page(int file) {
  void *page = mmap(NULL, sizeof(atoll_clock_page), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  return page == MAP_FAILED ? NULL : page;
}

static bool can_expire_timer_descriptors(void) {
  int timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
  bool result = ioctl(timer, _IOW('T', 0, uint64_t), &(uint64_t){1}) == 0;
  close(timer);
  return result;
}

atoll_clock_page *atoll_clock_create(const char **problem) {
  *problem = "this binary lacks the clock's library, because scripts/build did not build it";
  if (sizeof library == 1) return NULL;
  *problem = "this kernel lacks CONFIG_CHECKPOINT_RESTORE";
  if (!can_expire_timer_descriptors()) return NULL;
  *problem = "this system refuses shared memory for the clock";
  int code = memfd_create("atoll-clock.so", MFD_CLOEXEC);
  int file = memfd_create("atoll-clock", MFD_CLOEXEC);
  if (write(code, library, sizeof library) != sizeof library) return NULL;
  atoll_clock_page *page = ftruncate(file, sizeof *page) == 0 ? map_page(file) : NULL;
  if (!page) return NULL;
  // These paths end with this process, so a killed run leaves no file.
  snprintf(page->library_path, sizeof page->library_path, "/proc/%d/fd/%d", getpid(), code);
  snprintf(page->page_path, sizeof page->page_path, "/proc/%d/fd/%d", getpid(), file);
  snprintf(page->controller_path, sizeof page->controller_path, "/proc/%d/stat", getpid());
  page->real_origin = read_clock(CLOCK_MONOTONIC);
  page->wall_minus_monotonic = read_clock(CLOCK_REALTIME) - page->real_origin;
  page->history_count = 1;
  page->controller = getpid();
  return page;
}

atoll_clock_page *atoll_clock_open(void) {
  const char *path = getenv(ATOLL_CLOCK_PAGE_VARIABLE);
  int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
  if (file < 0) return NULL;
  atoll_clock_page *page = map_page(file);
  close(file);
  return page;
}

void atoll_clock_export(const atoll_clock_page *page) {
  const char *others = getenv("LD_PRELOAD");
  char *list;
  if (asprintf(&list, "%s%s%s", others ?: "", others ? ":" : "", page->library_path) < 0) abort();
  setenv("LD_PRELOAD", list, 1);
  setenv(ATOLL_CLOCK_PAGE_VARIABLE, page->page_path, 1);
  free(list);
}

void atoll_clock_advance(atoll_clock_page *page, int64_t nanoseconds, bool is_jump, int64_t real) {
  while (page->history_count <= (real - page->real_origin) >> ATOLL_CLOCK_HISTORY_SHIFT) {
    page->history[page->history_count % ATOLL_CLOCK_HISTORY] = page->advanced;
    ATOLL_STORE(page->history_count, page->history_count + 1);
  }
  if (is_jump) {
    ATOLL_STORE(page->real_time_of_jump, real);
    ATOLL_STORE(page->jumps, page->jumps + 1);
    ATOLL_STORE(page->skipped, page->skipped + nanoseconds);
  }
  ATOLL_STORE(page->advanced, page->advanced + nanoseconds);
}

void atoll_clock_sleep(atoll_clock_page *page, int64_t activity, int64_t real_nanoseconds) {
  ATOLL_STORE(page->is_controller_asleep, 1);
  if (ATOLL_LOAD(page->activity) == activity)
    syscall(SYS_futex, &page->is_controller_asleep, FUTEX_WAIT, 1,
            &(struct timespec){0, real_nanoseconds});
  ATOLL_STORE(page->is_controller_asleep, 0);
}

void atoll_clock_wake(int32_t process, int32_t thread) {
  syscall(SYS_tgkill, process, thread, SIGURG);
}

void atoll_clock_fire_timers(atoll_clock_page *page, int32_t process, int64_t now) {
  for (int index = 0; index < ATOLL_LOAD(page->timer_count); index++) {
    atoll_clock_timer *timer = &page->timers[index];
    int64_t deadline = ATOLL_LOAD(timer->deadline), next;
    if (timer->owner != process || deadline <= 0 || deadline > now) continue;
    if (!timer->signal) {
      kill(process, SIGURG);
    } else if (ATOLL_REPLACE(timer->deadline, &deadline, -1)) {
      siginfo_t details = {.si_signo = timer->signal, .si_code = SI_TIMER};
      details.si_value.sival_ptr = timer->signal_value;
      syscall(SYS_rt_sigqueueinfo, process, timer->signal, &details);
      atoll_clock_expire(timer, deadline, now, &next);
      ATOLL_STORE(timer->deadline, next);
    }
  }
}

void atoll_clock_forget_process(atoll_clock_page *page, int32_t process) {
  page->threads[process].image = 0;
  for (int index = 0; index < ATOLL_LOAD(page->timer_count); index++) {
    if (ATOLL_LOAD(page->timers[index].owner) != process) continue;
    ATOLL_STORE(page->timers[index].deadline, 0);
    ATOLL_STORE(page->timers[index].owner, 0);
  }
}

void atoll_clock_check_own_messages(atoll_clock_page *page) {
  page->threads[syscall(SYS_gettid)].checks_messages = true;
}

bool atoll_clock_close(atoll_clock_page *page, int32_t final_state) {
  int32_t state = ATOLL_CLOCK_OPEN;
  return ATOLL_REPLACE(page->state, &state, final_state) || state == final_state;
}

void atoll_clock_yield_to_wakers(bool yields) {
  sched_setscheduler(0, yields ? SCHED_BATCH : SCHED_OTHER, &(struct sched_param){0});
}

int atoll_clock_classify_call(long number, const uint64_t *arguments) {
  // These numbers are the same on every architecture, and older headers lack them.
  enum { epoll_pwait2 = 441, futex_waitv = 449, futex_wait = 455 };
  switch (number) {
  case SYS_connect: return ATOLL_CALL_CONNECT;
  case SYS_write: case SYS_writev: return ATOLL_CALL_WRITE;
  case SYS_nanosleep: case SYS_clock_nanosleep: case SYS_restart_syscall: case SYS_io_uring_enter:
    return ATOLL_CALL_TIMED;
  case SYS_ppoll: case SYS_rt_sigtimedwait: return arguments[2] != 0;
  case SYS_futex: case SYS_semtimedop: case epoll_pwait2: case futex_waitv:
    return arguments[3] != 0;
  case SYS_pselect6: case SYS_recvmmsg: case SYS_mq_timedreceive: case SYS_mq_timedsend:
  case SYS_io_getevents: case SYS_io_pgetevents: case futex_wait:
    return arguments[4] != 0;
  case SYS_epoll_pwait: return (int)arguments[3] >= 0;
#ifdef __x86_64__
  case SYS_epoll_wait: return (int)arguments[3] >= 0;
  case SYS_poll: return (int)arguments[2] >= 0;
  case SYS_select: return arguments[4] != 0;
#endif
  default: return ATOLL_CALL_UNTIMED;
  }
}
