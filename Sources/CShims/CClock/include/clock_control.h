// The calls of the clock's controller that Swift cannot make.
#pragma once
#include "clock_page.h"

// Creates the page and the library as anonymous files. Returns null, and why, if it cannot.
atoll_clock_page *_Nullable atoll_clock_create(const char *_Nullable *_Nonnull problem);
// Maps the page of the clock that this process is on; null if it is on none.
atoll_clock_page *_Nullable atoll_clock_open(void);
// Sets the variables that put new programs on the clock.
void atoll_clock_export(const atoll_clock_page *_Nonnull page);

#pragma clang assume_nonnull begin
void atoll_clock_advance(atoll_clock_page *page, int64_t nanoseconds, bool is_jump, int64_t real);
void atoll_clock_sleep(atoll_clock_page *page, int64_t activity, int64_t real_nanoseconds);
void atoll_clock_wake(int32_t process, int32_t thread);
void atoll_clock_fire_timers(atoll_clock_page *page, int32_t process, int64_t now);
void atoll_clock_forget_process(atoll_clock_page *page, int32_t process);
void atoll_clock_check_own_messages(atoll_clock_page *page);
// Returns false if the clock has reached another final state first.
bool atoll_clock_close(atoll_clock_page *page, int32_t final_state);
// Lets a thread that wakes this one go to sleep first.
void atoll_clock_yield_to_wakers(bool yields);

static inline int64_t atoll_clock_activity(const atoll_clock_page *page) {
  return ATOLL_LOAD(page->activity);
}
static inline int32_t atoll_clock_state(const atoll_clock_page *page) {
  return ATOLL_LOAD(page->state);
}
static inline int32_t atoll_clock_timer_count(const atoll_clock_page *page) {
  return ATOLL_LOAD(page->timer_count);
}
static inline int64_t atoll_clock_now(const atoll_clock_page *page, int64_t real) {
  return atoll_clock_drift(page, real) + page->advanced;
}
static inline int64_t atoll_clock_worked(const atoll_clock_page *page) {
  return ATOLL_LOAD(page->advanced) - ATOLL_LOAD(page->skipped);
}
static inline int32_t atoll_clock_controller(const atoll_clock_page *page) {
  return page->controller;
}
static inline atoll_clock_thread *atoll_clock_thread_at(atoll_clock_page *page, int32_t id) {
  return &page->threads[id];
}
static inline bool atoll_clock_was_notified(const atoll_clock_page *page, int32_t id) {
  const atoll_clock_thread *thread = &page->threads[id];
  return ATOLL_LOAD(page->notifications[thread->condition]) != thread->notifications;
}
static inline atoll_clock_timer *atoll_clock_timer_at(atoll_clock_page *page, int32_t index) {
  return &page->timers[index];
}
static inline atoll_clock_escape *atoll_clock_escape_of(atoll_clock_page *page) {
  return &page->escape;
}
static inline char *atoll_clock_leftovers(atoll_clock_page *page) { return page->leftovers; }

// What a blocked system call waits for, given its number and its arguments.
enum { ATOLL_CALL_UNTIMED, ATOLL_CALL_TIMED, ATOLL_CALL_CONNECT, ATOLL_CALL_WRITE };
int atoll_clock_classify_call(long number, const uint64_t *arguments);
#pragma clang assume_nonnull end
