// Configures jemalloc for the packaged binary, and implements the two glibc extensions that Atoll
// calls. Without them, the linker would add glibc's allocator too.
#include <jemalloc/jemalloc.h>
#include <malloc.h>
#include <stdint.h>
#include <stdio.h>

// One thread of each process does nearly all allocations, so more arenas would only retain memory.
// Without the background thread, an idle process never returns the memory that it has freed.
const char *malloc_conf = "narenas:1,background_thread:true";

int malloc_trim(size_t padding) {
    (void)padding;
    char name[32];
    snprintf(name, sizeof name, "arena.%u.purge", MALLCTL_ARENAS_ALL);
    mallctl("thread.tcache.flush", NULL, NULL, NULL, 0);
    return mallctl(name, NULL, NULL, NULL, 0) == 0;
}

// Reports the allocated bytes only.
struct mallinfo2 mallinfo2(void) {
    struct mallinfo2 info = {0};
    uint64_t epoch = 1;
    size_t size = sizeof info.uordblks;
    mallctl("thread.tcache.flush", NULL, NULL, NULL, 0);
    // Writing the epoch refreshes the statistics.
    mallctl("epoch", NULL, NULL, &epoch, sizeof epoch);
    mallctl("stats.allocated", &info.uordblks, &size, NULL, 0);
    return info;
}
