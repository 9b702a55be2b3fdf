// Makes Swift's reference counts nonatomic while only one thread runs Swift code, as libstdc++ does
// for shared_ptr. Nodes, the gateway and simulations are in that state nearly all the time.
//
// The executable is linked with --wrap for the functions below (see Package.swift). Test programs
// are not, because they run tests in parallel. RocksDB's threads run no Swift code.

#include "atoll_threads.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/single_threaded.h>

// The other threads that may run Swift code. It rises before a thread starts, and falls after the
// thread's last access to a Swift object. The initial one stands for Swift's own thread pool.
static atomic_int running = 1;

void atoll_forgo_tasks(void) {
    if (__libc_single_threaded) atomic_store(&running, 0);
}

struct start {
    void (*body)(void *);
    void *context;
};

static void *run(void *argument) {
    struct start start = *(struct start *)argument;
    free(argument);
    start.body(start.context);
    atomic_fetch_sub(&running, 1);
    return NULL;
}

int atoll_start_thread(pthread_t *thread, void (*body)(void *), void *context) {
    struct start *start = malloc(sizeof *start);
    if (!start) return ENOMEM;
    *start = (struct start){body, context};
    atomic_fetch_add(&running, 1);
    int status = pthread_create(thread, NULL, run, start);
    if (status != 0) {
        atomic_fetch_sub(&running, 1);
        free(start);
    }
    return status;
}

// The __real_ symbols are weak because only a link with --wrap defines them.
#define WRAP(result, name, parameters, arguments)                                 \
    result __real_swift_##name parameters __attribute__((weak));                  \
    result swift_nonatomic_##name parameters;                                     \
    result __wrap_swift_##name parameters {                                       \
        if (atomic_load_explicit(&running, memory_order_acquire) > 0)             \
            return __real_swift_##name arguments;                                 \
        return swift_nonatomic_##name arguments;                                  \
    }

WRAP(void *, retain, (void *object), (object))
WRAP(void, release, (void *object), (object))
WRAP(void *, retain_n, (void *object, unsigned count), (object, count))
WRAP(void, release_n, (void *object, unsigned count), (object, count))
WRAP(void *, bridgeObjectRetain, (void *object), (object))
WRAP(void, bridgeObjectRelease, (void *object), (object))
WRAP(void *, unownedRetain, (void *object), (object))
WRAP(void, unownedRelease, (void *object), (object))
WRAP(void *, unownedRetainStrong, (void *object), (object))
