// The memory that the controller of a skipping clock shares with every process of its run.
#pragma once
#include <stdbool.h>
#include <stdint.h>

#define ATOLL_CLOCK_PAGE_VARIABLE "ATOLL_CLOCK_PAGE"
#define ATOLL_LOAD(field) __atomic_load_n(&(field), __ATOMIC_SEQ_CST)
#define ATOLL_STORE(field, value) __atomic_store_n(&(field), value, __ATOMIC_SEQ_CST)
#define ATOLL_REPLACE(field, expected, value) \
  __atomic_compare_exchange_n(&(field), expected, value, false, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST)

enum {
  ATOLL_CLOCK_THREAD_IDS = 1 << 22,
  ATOLL_CLOCK_TIMERS = 1024,
  ATOLL_CLOCK_LEFTOVER_BYTES = 65536,
  // Between the controller's steps the clock runs at 1/64 of real time, so that it never stands.
  ATOLL_CLOCK_DRIFT_SHIFT = 6,
  // The history has one entry for every 4.2 ms of real time, and covers the last 73 minutes.
  ATOLL_CLOCK_HISTORY_SHIFT = 22,
  ATOLL_CLOCK_HISTORY = 1 << 20,
};

enum {
  ATOLL_NOT_WAITING,
  ATOLL_WAITING_FOR_ANYONE,
  ATOLL_WAITING_FOR_SIBLING,
  ATOLL_WAITING_FOR_NOTIFICATION,
};
enum { ATOLL_TIMER_DESCRIPTOR, ATOLL_TIMER_POSIX, ATOLL_TIMER_ALARM, ATOLL_TIMER_CONNECTION };
enum { ATOLL_CLOCK_OPEN, ATOLL_CLOCK_ESCAPING, ATOLL_CLOCK_ESCAPED, ATOLL_CLOCK_SEALED };
enum {
  ATOLL_ESCAPE_KERNEL_TIMER = 1,
  ATOLL_ESCAPE_SOCKET_TIMEOUT,
  ATOLL_ESCAPE_OUTSIDE_SERVER,
  ATOLL_ESCAPE_WAKE_SIGNAL,
  ATOLL_ESCAPE_LATE_MESSAGE,
  ATOLL_ESCAPE_UPTIME,
};

// All times are nanoseconds of virtual monotonic time, unless their names say otherwise.
typedef struct {
  // The end of the wait, or 0, and the length that the wait had at its start.
  int64_t deadline, length;
  // In the entry of a process ID: the program that loaded the library. An exec outdates it.
  uint64_t image;
  // The number of waits that the thread has begun.
  uint32_t number;
  // For a condition variable or semaphore: its entry in `notifications`, and that entry's value
  // at the start.
  uint32_t notifications;
  uint16_t condition;
  uint8_t kind;
  // The thread has left a wait, and the controller has not seen it asleep since.
  bool is_awake;
  bool checks_messages;
} atoll_clock_thread;

// A timer that the kernel would otherwise keep.
//
// If it has a signal, the controller sends that, so that it interrupts the same calls as the
// kernel's would. The owner fires the other timers when it gets the wake signal.
typedef struct {
  int32_t owner, kind, signal;
  // The deadline is -1 while the controller sends the signal, and INT64_MAX after the last one.
  int64_t id, deadline, length, interval;
  void *signal_value;
  // For a connection attempt: the process that listens, and the clock's lead at the start.
  int32_t listener;
  int64_t started_at, lead_at_start;
} atoll_clock_timer;

typedef struct {
  int32_t kind;
  char command[256], detail[128];
} atoll_clock_escape;

typedef struct {
  int64_t real_origin, wall_minus_monotonic, advanced;
  // `skipped` is the part of `advanced` that the jumps account for.
  int64_t jumps, skipped, real_time_of_jump;
  // Counts the waits that have begun.
  int64_t activity;
  int32_t controller, is_controller_asleep, timer_count, state;
  atoll_clock_escape escape;
  char library_path[64], page_path[64], controller_path[64];
  // The paths to delete if the run is void, each followed by a zero byte.
  char leftovers[ATOLL_CLOCK_LEFTOVER_BYTES];
  // The process that last listened on each TCP port, or 0.
  int32_t listeners[65536];
  // Counts the notifications of condition variables and semaphores, by a hash of their addresses.
  uint32_t notifications[65536];
  atoll_clock_timer timers[ATOLL_CLOCK_TIMERS];
  // The value of `advanced` at past real times, from which the library corrects file times.
  int64_t history_count, history[ATOLL_CLOCK_HISTORY];
  atoll_clock_thread threads[ATOLL_CLOCK_THREAD_IDS];
} atoll_clock_page;

static inline int64_t atoll_clock_drift(const atoll_clock_page *page, int64_t real) {
  return page->real_origin + ((real - page->real_origin) >> ATOLL_CLOCK_DRIFT_SHIFT);
}

// Returns how often a due timer has expired, and stores its next deadline in `next`.
static inline int64_t atoll_clock_expire(const atoll_clock_timer *timer, int64_t deadline,
                                         int64_t now, int64_t *next) {
  bool repeats = timer->interval > 0 && timer->interval < INT64_MAX / 2;
  int64_t count = repeats ? (now - deadline) / timer->interval + 1 : 1;
  *next = repeats ? deadline + count * timer->interval : INT64_MAX;
  return count;
}

// Returns a value that identifies the program in the text of /proc/PID/stat; 0 if it has none.
static inline uint64_t atoll_clock_image(const char *text, long length) {
  const int code_start_field = 26, stack_start_field = 28;
  long at = length;
  while (at > 0 && text[at - 1] != ')') at--;
  uint64_t image = 0;
  for (int field = 2; at < length && field <= stack_start_field; at++) {
    if (text[at] == ' ') field++;
    else if (field >= code_start_field) image = image * 31 + (text[at] - '0');
  }
  return image;
}
