// Publishes each wait's deadline. The kernel gets no useful timeout: the wake signal ends the wait.
#include "library.h"

#include <alloca.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/select.h>

static THREAD_LOCAL atoll_clock_thread *own;
// The timeout of a wait on a lock. After a signal glibc passes it to the kernel again, so the
// handler ends the wait by clearing it.
static THREAD_LOCAL struct timespec lock_timeout;
static THREAD_LOCAL volatile bool is_waiting_on_lock, was_woken;
static bool has_shared_conditions;

void atoll_reset_thread(void) { own = NULL; }

void atoll_handle_wake_signal(int signal) {
  int saved = errno;
  was_woken = true;
  if (is_waiting_on_lock && own->deadline && own->deadline <= atoll_now()) {
    lock_timeout = (struct timespec){0};
    // A condition variable's thread may now wait for its mutex, which has no deadline.
    if (own->kind == ATOLL_WAITING_FOR_NOTIFICATION) own->kind = ATOLL_WAITING_FOR_SIBLING;
    ATOLL_STORE(own->deadline, 0);
  }
  atoll_fire_timers();
  errno = saved;
}

static void find_own_entry(void) {
  if (!own) own = &atoll_page->threads[REAL(syscall)(SYS_gettid)];
}

// Returns false, and publishes nothing, if the deadline has passed.
static bool begin_wait(int64_t deadline, int kind, bool is_on_lock) {
  find_own_entry();
  int64_t length = deadline - atoll_now();
  was_woken = false;
  // This is far away as a delay, as an uptime and as a time of day.
  lock_timeout = (struct timespec){length > 0 ? 4000000000LL : 0};
  if (length <= 0) return false;
  ATOLL_STORE(own->number, own->number + 1);
  own->length = length, own->kind = kind, own->is_awake = false;
  is_waiting_on_lock = is_on_lock;
  ATOLL_STORE(own->deadline, deadline == NEVER ? 0 : deadline);
  atoll_wake_controller();
  return true;
}

static void end_wait(void) {
  is_waiting_on_lock = false;
  // If this wait ran in a signal handler, the interrupted wait must publish its deadline again.
  lock_timeout = (struct timespec){0};
  own->kind = ATOLL_NOT_WAITING, own->is_awake = true;
  ATOLL_STORE(own->deadline, 0);
}

// Repeats CALL, which returns 0 after `seconds` of real time, until a result or the deadline.
#define WAIT(deadline, kind, is_on_lock, CALL) \
  ({ \
    int64_t end = (deadline); \
    long result; \
    for (;;) { \
      int seconds = begin_wait(end, kind, is_on_lock); \
      result = (CALL); \
      end_wait(); \
      if (result < 0 && errno == EINTR && was_woken) continue; \
      if (result != 0 || !seconds) break; \
      if (!was_woken) atoll_exit_without_controller(); \
    } \
    result; \
  })
#define WAIT_ON_FILES(deadline, CALL) WAIT(deadline, ATOLL_WAITING_FOR_ANYONE, false, CALL)

static int64_t after_milliseconds(int delay) {
  struct timespec time = to_timespec(delay * 1000000LL);
  return atoll_deadline_after(delay < 0 ? NULL : &time);
}

static const sigset_t *allow_wake_signal(const sigset_t *mask, sigset_t *copy) {
  if (!mask) return NULL;
  *copy = *mask;
  sigdelset(copy, WAKE_SIGNAL);
  return copy;
}

static long timeout_as_zero(long result, int timeout_error) {
  return result >= 0 ? 1 : errno == timeout_error ? 0 : -1;
}

static int zero_as_timeout(long result) {
  if (result == 0) errno = ETIMEDOUT;
  return result > 0 ? 0 : -1;
}

// MARK: Files

static int wait_in_poll(struct pollfd *files, nfds_t count, int64_t deadline,
                        const sigset_t *mask) {
  sigset_t copy;
  mask = allow_wake_signal(mask, &copy);
  return WAIT_ON_FILES(deadline, REAL(ppoll)(files, count, &(struct timespec){seconds}, mask));
}

int HOOK(poll)(struct pollfd *files, nfds_t count, int timeout) {
  if (!timeout || !ON_CLOCK) return REAL(poll)(files, count, timeout);
  return wait_in_poll(files, count, after_milliseconds(timeout), NULL);
}

int HOOK(ppoll)(struct pollfd *files, nfds_t count, const struct timespec *timeout,
                const sigset_t *mask) {
  if (!is_valid_time(timeout) || !ON_CLOCK) return REAL(ppoll)(files, count, timeout, mask);
  return wait_in_poll(files, count, atoll_deadline_after(timeout), mask);
}

int HOOK(__poll_chk)(struct pollfd *files, nfds_t count, int timeout, size_t size) {
  return poll(files, count, timeout);
}

int HOOK(__ppoll_chk)(struct pollfd *files, nfds_t count, const struct timespec *timeout,
                      const sigset_t *mask, size_t size) {
  return ppoll(files, count, timeout, mask);
}

static int wait_in_epoll(int set, struct epoll_event *events, int count, int timeout,
                         const sigset_t *mask) {
  sigset_t copy;
  mask = allow_wake_signal(mask, &copy);
  int64_t jumps = 0;
  int ready = WAIT_ON_FILES(after_milliseconds(timeout), ({
    jumps = ATOLL_LOAD(atoll_page->jumps);
    REAL(epoll_pwait)(set, events, count, seconds * 1000, mask);
  }));
  if (own->checks_messages && jumps != ATOLL_LOAD(atoll_page->jumps))
    for (int index = 0; index < ready; index++)
      if (events[index].events == EPOLLIN) atoll_check_message(events[index].data.fd);
  return ready;
}

int HOOK(epoll_pwait)(int set, struct epoll_event *events, int count, int timeout,
                      const sigset_t *mask) {
  if (!timeout || !ON_CLOCK) return REAL(epoll_pwait)(set, events, count, timeout, mask);
  return wait_in_epoll(set, events, count, timeout, mask);
}

int HOOK(epoll_wait)(int set, struct epoll_event *events, int count, int timeout) {
  if (!timeout || !ON_CLOCK) return REAL(epoll_wait)(set, events, count, timeout);
  return wait_in_epoll(set, events, count, timeout, NULL);
}

static int wait_in_select(int count, fd_set *sets[3], int64_t deadline, const sigset_t *mask) {
  sigset_t copy;
  mask = allow_wake_signal(mask, &copy);
  size_t size = (count + 63) / 64 * 8;
  char *saved = alloca(3 * size + 1);
  for (int set = 0; set < 3; set++)
    if (sets[set]) memcpy(saved + set * size, sets[set], size);
  return WAIT_ON_FILES(deadline, ({
    for (int set = 0; set < 3; set++)
      if (sets[set]) memcpy(sets[set], saved + set * size, size);
    REAL(pselect)(count, sets[0], sets[1], sets[2], &(struct timespec){seconds}, mask);
  }));
}

int HOOK(pselect)(int count, fd_set *reads, fd_set *writes, fd_set *errors,
                  const struct timespec *timeout, const sigset_t *mask) {
  if (count < 0 || !is_valid_time(timeout) || !ON_CLOCK)
    return REAL(pselect)(count, reads, writes, errors, timeout, mask);
  fd_set *sets[] = {reads, writes, errors};
  return wait_in_select(count, sets, atoll_deadline_after(timeout), mask);
}

int HOOK(select)(int count, fd_set *reads, fd_set *writes, fd_set *errors,
                 struct timeval *timeout) {
  struct timespec delay = timeout ? from_timeval(*timeout) : (struct timespec){0};
  if (count < 0 || !is_valid_time(&delay) || !ON_CLOCK)
    return REAL(select)(count, reads, writes, errors, timeout);
  int64_t deadline = atoll_deadline_after(timeout ? &delay : NULL);
  int ready = wait_in_select(count, (fd_set *[]){reads, writes, errors}, deadline, NULL);
  if (timeout) *timeout = to_timeval(to_timespec(deadline - atoll_now()));
  return ready;
}

// MARK: Sleeps and signals

static int sleep_until(int64_t deadline, struct timespec *rest) {
  int result = wait_in_poll(NULL, 0, deadline, NULL);
  if (result != 0 && rest) *rest = to_timespec(deadline - atoll_now());
  return result;
}

int HOOK(clock_nanosleep)(clockid_t clock, int flags, const struct timespec *time,
                          struct timespec *rest) {
  if (is_processor_clock(clock) || !is_valid_time(time) || !ON_CLOCK)
    return REAL(clock_nanosleep)(clock, flags, time, rest);
  if (flags & TIMER_ABSTIME) return sleep_until(atoll_deadline_at(time), NULL) ? EINTR : 0;
  return sleep_until(atoll_deadline_after(time), rest) ? EINTR : 0;
}

int HOOK(nanosleep)(const struct timespec *delay, struct timespec *rest) {
  if (!is_valid_time(delay) || !ON_CLOCK) return REAL(nanosleep)(delay, rest);
  return sleep_until(atoll_deadline_after(delay), rest);
}

int HOOK(usleep)(useconds_t delay) {
  struct timespec time = to_timespec(delay * 1000LL);
  return nanosleep(&time, NULL);
}

unsigned HOOK(sleep)(unsigned delay) {
  struct timespec rest = {0};
  nanosleep(&(struct timespec){delay}, &rest);
  return rest.tv_sec;
}

int HOOK(sigtimedwait)(const sigset_t *set, siginfo_t *details, const struct timespec *timeout) {
  if (!is_valid_time(timeout) || !ON_CLOCK) return REAL(sigtimedwait)(set, details, timeout);
  sigset_t copy;
  set = allow_wake_signal(set, &copy);
  int number = 0;
  long outcome = WAIT_ON_FILES(atoll_deadline_after(timeout), ({
    number = REAL(sigtimedwait)(set, details, &(struct timespec){seconds});
    timeout_as_zero(number, EAGAIN);
  }));
  if (outcome == 0) errno = EAGAIN;
  return outcome > 0 ? number : -1;
}

// MARK: Locks

int HOOK(pthread_condattr_setpshared)(pthread_condattr_t *attributes, int sharing) {
  if (sharing == PTHREAD_PROCESS_SHARED) has_shared_conditions = true;
  return REAL(pthread_condattr_setpshared)(attributes, sharing);
}

static uint16_t hash_condition(const void *condition) {
  return (uintptr_t)condition * 0x9E3779B97F4A7C15 >> 48;
}

// The controller need not look at the threads of a condition variable or a semaphore without
// notifications.
static void count_notification(const void *condition) {
  if (ON_CLOCK)
    __atomic_add_fetch(&atoll_page->notifications[hash_condition(condition)], 1, __ATOMIC_SEQ_CST);
}

int HOOK(pthread_cond_signal)(pthread_cond_t *condition) {
  int result = REAL_VERSION(pthread_cond_signal, "GLIBC_2.3.2")(condition);
  count_notification(condition);
  return result;
}

int HOOK(pthread_cond_broadcast)(pthread_cond_t *condition) {
  int result = REAL_VERSION(pthread_cond_broadcast, "GLIBC_2.3.2")(condition);
  count_notification(condition);
  return result;
}

// Notes what the thread is about to wait for, and returns the kind of that wait.
static int watch_notifications(const void *condition, bool is_shared) {
  find_own_entry();
  own->condition = hash_condition(condition);
  own->notifications = ATOLL_LOAD(atoll_page->notifications[own->condition]);
  return is_shared ? ATOLL_WAITING_FOR_ANYONE : ATOLL_WAITING_FOR_NOTIFICATION;
}

static int wait_on_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t deadline) {
  begin_wait(deadline, watch_notifications(condition, has_shared_conditions), true);
  int result = REAL_VERSION(pthread_cond_timedwait, "GLIBC_2.3.2")(condition, mutex, &lock_timeout);
  end_wait();
  // Waiting again could miss a notification, and POSIX allows an early return.
  return result == ETIMEDOUT && atoll_now() < deadline ? 0 : result;
}

int HOOK(pthread_cond_wait)(pthread_cond_t *condition, pthread_mutex_t *mutex) {
  if (!ON_CLOCK) return REAL_VERSION(pthread_cond_wait, "GLIBC_2.3.2")(condition, mutex);
  return wait_on_condition(condition, mutex, NEVER);
}

int HOOK(pthread_cond_timedwait)(pthread_cond_t *condition, pthread_mutex_t *mutex,
                                 const struct timespec *time) {
  if (!is_valid_time(time) || !ON_CLOCK)
    return REAL_VERSION(pthread_cond_timedwait, "GLIBC_2.3.2")(condition, mutex, time);
  return wait_on_condition(condition, mutex, atoll_deadline_at(time));
}

int HOOK(pthread_cond_clockwait)(pthread_cond_t *condition, pthread_mutex_t *mutex,
                                 clockid_t clock, const struct timespec *time) {
  if (!is_valid_time(time) || !ON_CLOCK)
    return REAL(pthread_cond_clockwait)(condition, mutex, clock, time);
  return wait_on_condition(condition, mutex, atoll_deadline_at(time));
}

// Since glibc 2.21, the word behind a semaphore's value is 0 unless processes share it.
static int watch_semaphore(const sem_t *semaphore) {
  int sharing;
  memcpy(&sharing, (const char *)semaphore + sizeof(uint64_t), sizeof sharing);
  return watch_notifications(semaphore, sharing != 0);
}

int HOOK(sem_post)(sem_t *semaphore) {
  int result = REAL(sem_post)(semaphore);
  count_notification(semaphore);
  return result;
}

// Python's locks are semaphores. A timed wait would not restart after a signal, as this one does.
int HOOK(sem_wait)(sem_t *semaphore) {
  if (!ON_CLOCK) return REAL(sem_wait)(semaphore);
  if (sem_trywait(semaphore) == 0) return 0;
  begin_wait(NEVER, watch_semaphore(semaphore), false);
  int result = REAL(sem_wait)(semaphore);
  end_wait();
  return result;
}

static int wait_on_semaphore(sem_t *semaphore, int64_t deadline) {
  if (sem_trywait(semaphore) == 0) return 0;
  return zero_as_timeout(WAIT(deadline, watch_semaphore(semaphore), true,
                              timeout_as_zero(REAL(sem_timedwait)(semaphore, &lock_timeout),
                                              ETIMEDOUT)));
}

int HOOK(sem_timedwait)(sem_t *semaphore, const struct timespec *time) {
  if (!is_valid_time(time) || !ON_CLOCK) return REAL(sem_timedwait)(semaphore, time);
  return wait_on_semaphore(semaphore, atoll_deadline_at(time));
}

int HOOK(sem_clockwait)(sem_t *semaphore, clockid_t clock, const struct timespec *time) {
  if (!is_valid_time(time) || !ON_CLOCK) return REAL(sem_clockwait)(semaphore, clock, time);
  return wait_on_semaphore(semaphore, atoll_deadline_at(time));
}

long atoll_wait_on_futex(long a[6]) {
  const struct timespec *time = (const struct timespec *)a[3];
  bool is_delay = (a[1] & FUTEX_CMD_MASK) == FUTEX_WAIT;
  int64_t deadline = is_delay ? atoll_deadline_after(time) : atoll_deadline_at(time);
  int kind = a[1] & FUTEX_PRIVATE_FLAG ? ATOLL_WAITING_FOR_SIBLING : ATOLL_WAITING_FOR_ANYONE;
  return zero_as_timeout(WAIT(deadline, kind, true, ({
    long status = REAL(syscall)(SYS_futex, a[0], a[1], a[2], &lock_timeout, a[4], a[5]);
    timeout_as_zero(status, ETIMEDOUT);
  })));
}
