// A preloaded library that observes or alters system calls, as environment variables select.
#define _GNU_SOURCE
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// PRINT_SYNCS prints the path of each synced file or folder.
int fsync(int file) {
    char link[64], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (getenv("PRINT_SYNCS") && realpath(link, path)) fprintf(stderr, "synced %s\n", path);
    return syscall(SYS_fsync, file);
}

// SLOW_STOP makes stopping a process take more than a second.
int kill(pid_t process, int number) {
    int result = syscall(SYS_kill, process, number);
    struct timespec left = {1, 100000000};
    if (number == SIGSTOP && getenv("SLOW_STOP")) {
        while (nanosleep(&left, &left) != 0) {}
    }
    return result;
}

// FAST_CLOCK names a file; while it exists, the machine's clock is an hour ahead.
int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    const char *file = getenv("FAST_CLOCK");
    if (clock == CLOCK_REALTIME && file && access(file, F_OK) == 0) time->tv_sec += 3600;
    return result;
}
