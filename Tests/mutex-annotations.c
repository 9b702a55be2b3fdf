// Tells ThreadSanitizer when Swift's Mutex changes hands under contention.
//
// That path is in the uninstrumented Swift runtime. Without these wrappers, the sanitizer reports
// a race between two accesses that both hold the lock. scripts/sanitizers links them in.
#include <sanitizer/tsan_interface.h>
#include <stdint.h>

#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"
#define SWIFT __attribute__((swiftcall))
#define SELF __attribute__((swift_context))

SWIFT void real_lock(uint32_t thread, void *mutex SELF) __asm__("__real_" LOCK);
SWIFT void real_unlock(void *mutex SELF) __asm__("__real_" UNLOCK);
SWIFT void annotated_lock(uint32_t thread, void *mutex SELF) __asm__("__wrap_" LOCK);
SWIFT void annotated_unlock(void *mutex SELF) __asm__("__wrap_" UNLOCK);

SWIFT void annotated_lock(uint32_t thread, void *mutex SELF) {
  real_lock(thread, mutex);
  __tsan_acquire(mutex);
}

SWIFT void annotated_unlock(void *mutex SELF) {
  __tsan_release(mutex);
  real_unlock(mutex);
}
