// Keeps the process's kernel timers in the shared page.
#include "library.h"

#include <linux/ioctl.h>
#include <sched.h>
#include <sys/time.h>
#include <sys/timerfd.h>

// TFD_IOC_SET_TICKS, whose header conflicts with glibc's. It expires a timer descriptor at once.
#define SET_TICKS _IOW('T', 0, uint64_t)

enum { POSIX_TIMERS_MAX = 64 };

// The signal of each POSIX timer that the page can keep; the signal is 0 in a free entry.
static struct posix_timer {
  timer_t id;
  int signal;
  union sigval value;
} posix_timers[POSIX_TIMERS_MAX];

static pid_t own_pid;
// It guards this process's timers. Its holder blocks all signals, because handlers set timers.
static bool is_locked;

static uint64_t lock(void) {
  uint64_t all = ~0ULL, previous;
  REAL(syscall)(SYS_rt_sigprocmask, SIG_BLOCK, &all, &previous, sizeof all);
  while (__atomic_test_and_set(&is_locked, __ATOMIC_ACQUIRE)) sched_yield();
  return previous;
}

static void unlock(uint64_t mask) {
  __atomic_clear(&is_locked, __ATOMIC_RELEASE);
  REAL(syscall)(SYS_rt_sigprocmask, SIG_SETMASK, &mask, NULL, sizeof mask);
}

#define FOR_OWN_TIMERS(timer) \
  for (atoll_clock_timer *timer = atoll_page->timers; \
       timer < atoll_page->timers + ATOLL_LOAD(atoll_page->timer_count); timer++) \
    if (ATOLL_LOAD(timer->owner) == own_pid)

static void release(atoll_clock_timer *timer) {
  // As in the kernel, no signal may follow the cancellation of its timer.
  for (;;) {
    int64_t deadline = ATOLL_LOAD(timer->deadline);
    if (deadline >= 0 && ATOLL_REPLACE(timer->deadline, &deadline, 0)) break;
    atoll_exit_without_controller();
    sched_yield();
  }
  ATOLL_STORE(timer->owner, 0);
}

static atoll_clock_timer *claim(void) {
  for (int32_t index = 0; index < ATOLL_CLOCK_TIMERS; index++) {
    int32_t none = 0, count = index;
    if (!ATOLL_REPLACE(atoll_page->timers[index].owner, &none, own_pid)) continue;
    while (count <= index && !ATOLL_REPLACE(atoll_page->timer_count, &count, index + 1)) {}
    return &atoll_page->timers[index];
  }
  atoll_escape(ATOLL_ESCAPE_KERNEL_TIMER, "");
  return NULL;
}

// As in the kernel, only the alarm survives an exec, and nothing survives a fork.
void atoll_reset_timers(bool is_new_process) {
  own_pid = getpid();
  is_locked = false;
  memset(posix_timers, 0, sizeof posix_timers);
  FOR_OWN_TIMERS(timer) if (is_new_process || timer->kind != ATOLL_TIMER_ALARM) release(timer);
}

static struct posix_timer *find_posix_timer(timer_t id) {
  for (struct posix_timer *timer = posix_timers; timer < posix_timers + POSIX_TIMERS_MAX; timer++)
    if (timer->signal && timer->id == id) return timer;
  return NULL;
}

// Stores the timer's setting in `old`, and replaces it with `new`. Either may be null.
static int exchange(int kind, int64_t id, bool is_absolute, const struct itimerspec *new,
                    struct itimerspec *old) {
  if (new && !(is_valid_time(&new->it_value) && is_valid_time(&new->it_interval)))
    return errno = EINVAL, -1;
  uint64_t mask = lock();
  struct itimerspec previous = {0};
  FOR_OWN_TIMERS(timer) if (timer->kind == kind && timer->id == id) {
    int64_t deadline = ATOLL_LOAD(timer->deadline), rest = deadline - atoll_now();
    previous.it_interval = to_timespec(timer->interval);
    if (deadline != NEVER) previous.it_value = to_timespec(rest > 1000 ? rest : 1000);
    if (new) release(timer);
  }
  int result = 0;
  // This clears an expiration, and rejects a wrong descriptor.
  if (new && kind == ATOLL_TIMER_DESCRIPTOR)
    result = REAL(timerfd_settime)(id, 0, &(struct itimerspec){0}, NULL);
  atoll_clock_timer *timer = !result && new && to_nanoseconds(&new->it_value) ? claim() : NULL;
  if (timer) {
    int64_t deadline =
        is_absolute ? atoll_deadline_at(&new->it_value) : atoll_deadline_after(&new->it_value);
    timer->kind = kind, timer->id = id, timer->length = deadline - atoll_now();
    timer->interval = to_nanoseconds(&new->it_interval);
    if (timer->interval && timer->interval < timer->length) timer->length = timer->interval;
    struct posix_timer *source = kind == ATOLL_TIMER_POSIX ? find_posix_timer((timer_t)id) : NULL;
    timer->signal = source ? source->signal : kind == ATOLL_TIMER_ALARM ? SIGALRM : 0;
    timer->started_at = atoll_now(), timer->lead_at_start = timer->started_at - atoll_real_time();
    timer->signal_value = source ? source->value.sival_ptr : NULL;
    ATOLL_STORE(timer->deadline, deadline);
  }
  unlock(mask);
  if (old) *old = previous;
  return result;
}

static bool is_due(const atoll_clock_timer *timer, int64_t now) {
  int64_t deadline = ATOLL_LOAD(timer->deadline);
  return timer->owner == own_pid && !timer->signal && deadline > 0 && deadline <= now;
}

// Returns whether the attempt goes on.
static bool check_connection(const atoll_clock_timer *timer, int64_t now) {
  if (!atoll_is_connecting(timer->id)) return false;
  // The kernel gives up after 127 s of real time, which the clock must not have skipped.
  int64_t skipped = now - atoll_real_time() - timer->lead_at_start;
  if (now - timer->started_at > 120 * SECOND && skipped > 5 * SECOND)
    atoll_escape(ATOLL_ESCAPE_KERNEL_TIMER, "");
  return true;
}

void atoll_fire_timers(void) {
  int64_t now = atoll_now(), next;
  FOR_OWN_TIMERS(timer) if (is_due(timer, now)) {
    // The handler's mask blocks all signals already. If another thread holds the lock, the
    // controller sends the signal again.
    if (__atomic_test_and_set(&is_locked, __ATOMIC_ACQUIRE)) return;
    if (is_due(timer, now)) {
      uint64_t count = atoll_clock_expire(timer, timer->deadline, now, &next);
      bool exists = timer->kind == ATOLL_TIMER_CONNECTION
                        ? check_connection(timer, now)
                        : REAL(syscall)(SYS_ioctl, timer->id, SET_TICKS, &count) == 0;
      if (exists && next != NEVER) ATOLL_STORE(timer->deadline, next);
      else release(timer);
    }
    __atomic_clear(&is_locked, __ATOMIC_RELEASE);
  }
}

// The controller keeps to real time while this entry exists, because the kernel's retries do. It
// still skips while the listener is stopped, because then no retry can succeed.
void atoll_track_connection(int socket, int port) {
  struct timespec period = {0, 5000000};
  exchange(ATOLL_TIMER_CONNECTION, socket, false, &(struct itimerspec){period, period}, NULL);
  FOR_OWN_TIMERS(timer) if (timer->kind == ATOLL_TIMER_CONNECTION && timer->id == socket)
    timer->listener = atoll_page->listeners[port];
}

// MARK: Timer descriptors

int HOOK(timerfd_create)(clockid_t clock, int flags) {
  int file = REAL(timerfd_create)(clock, flags);
  // A closed descriptor with the same number may have left its deadline.
  if (file >= 0 && ON_CLOCK)
    exchange(ATOLL_TIMER_DESCRIPTOR, file, false, &(struct itimerspec){0}, NULL);
  return file;
}

int HOOK(timerfd_settime)(int file, int flags, const struct itimerspec *new,
                          struct itimerspec *old) {
  if (!ON_CLOCK) return REAL(timerfd_settime)(file, flags, new, old);
  return exchange(ATOLL_TIMER_DESCRIPTOR, file, flags & TFD_TIMER_ABSTIME, new, old);
}

int HOOK(timerfd_gettime)(int file, struct itimerspec *setting) {
  int result = REAL(timerfd_gettime)(file, setting);
  if (result || !ON_CLOCK) return result;
  return exchange(ATOLL_TIMER_DESCRIPTOR, file, false, NULL, setting);
}

// MARK: Alarms

static int exchange_alarm(const struct itimerval *new, struct itimerval *old) {
  struct itimerspec next, previous;
  if (new) next = (struct itimerspec){from_timeval(new->it_interval), from_timeval(new->it_value)};
  int result = exchange(ATOLL_TIMER_ALARM, 0, false, new ? &next : NULL, &previous);
  if (old && !result)
    *old = (struct itimerval){to_timeval(previous.it_interval), to_timeval(previous.it_value)};
  return result;
}

int HOOK(setitimer)(__itimer_which_t which, const struct itimerval *new, struct itimerval *old) {
  if (which != ITIMER_REAL || !ON_CLOCK) return REAL(setitimer)(which, new, old);
  return exchange_alarm(new, old);
}

int HOOK(getitimer)(__itimer_which_t which, struct itimerval *old) {
  return which == ITIMER_REAL && ON_CLOCK ? exchange_alarm(NULL, old) : REAL(getitimer)(which, old);
}

unsigned HOOK(alarm)(unsigned seconds) {
  if (!ON_CLOCK) return REAL(alarm)(seconds);
  struct itimerval old;
  exchange_alarm(&(struct itimerval){.it_value = {seconds}}, &old);
  return old.it_value.tv_sec + (old.it_value.tv_usec > 0);
}

useconds_t HOOK(ualarm)(useconds_t delay, useconds_t interval) {
  if (!ON_CLOCK) return REAL(ualarm)(delay, interval);
  struct itimerval old;
  exchange_alarm(&(struct itimerval){{0, interval}, {0, delay}}, &old);
  return old.it_value.tv_sec * 1000000 + old.it_value.tv_usec;
}

// MARK: POSIX timers

int HOOK(timer_create)(clockid_t clock, struct sigevent *event, timer_t *id) {
  int result = REAL_VERSION(timer_create, "GLIBC_2.3.3")(clock, event, id);
  if (result || is_processor_clock(clock) || !ON_CLOCK) return result;
  uint64_t mask = lock();
  struct posix_timer *entry = posix_timers;
  while (entry < posix_timers + POSIX_TIMERS_MAX && entry->signal) entry++;
  if (entry == posix_timers + POSIX_TIMERS_MAX || (event && event->sigev_notify != SIGEV_SIGNAL))
    atoll_escape(ATOLL_ESCAPE_KERNEL_TIMER, "");
  else if (event) *entry = (struct posix_timer){*id, event->sigev_signo, event->sigev_value};
  else *entry = (struct posix_timer){*id, SIGALRM, {.sival_ptr = *id}};
  unlock(mask);
  return 0;
}

int HOOK(timer_settime)(timer_t id, int flags, const struct itimerspec *new,
                        struct itimerspec *old) {
  if (!find_posix_timer(id)) return REAL_VERSION(timer_settime, "GLIBC_2.3.3")(id, flags, new, old);
  return exchange(ATOLL_TIMER_POSIX, (int64_t)id, flags & TIMER_ABSTIME, new, old);
}

int HOOK(timer_gettime)(timer_t id, struct itimerspec *setting) {
  if (!find_posix_timer(id)) return REAL_VERSION(timer_gettime, "GLIBC_2.3.3")(id, setting);
  return exchange(ATOLL_TIMER_POSIX, (int64_t)id, false, NULL, setting);
}

int HOOK(timer_delete)(timer_t id) {
  struct posix_timer *entry = find_posix_timer(id);
  if (entry) {
    exchange(ATOLL_TIMER_POSIX, (int64_t)id, false, &(struct itimerspec){0}, NULL);
    entry->signal = 0;
  }
  return REAL_VERSION(timer_delete, "GLIBC_2.3.3")(id);
}
