// A preloaded library that makes each sync take 10 ms longer, as on a slow disk.
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int slow_sync(long call, int file) {
    struct timespec left = {0, 10000000};
    while (nanosleep(&left, &left) != 0) {}
    return syscall(call, file);
}

int fsync(int file) { return slow_sync(SYS_fsync, file); }

int fdatasync(int file) { return slow_sync(SYS_fdatasync, file); }
