// Joins the clock, keeps the wake signal usable, and passes the library on to new programs.
#include "library.h"

#include <alloca.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/times.h>

// pthread_atfork needs the startup files, which would tie the library to one version of glibc.
extern int __register_atfork(void (*prepare)(void), void (*parent)(void), void (*child)(void),
                             void *library);

atoll_clock_page *atoll_page;
static uint64_t image;

static long read_file(const char *path, char *text, size_t size) {
  int file = open(path, O_RDONLY | O_CLOEXEC);
  long length = file < 0 ? 0 : read(file, text, size);
  if (file >= 0) close(file);
  return length < 0 ? 0 : length;
}

static void register_process(bool is_new) {
  atoll_reset_thread();
  atoll_reset_timers(is_new);
  atoll_page->threads[getpid()] = (atoll_clock_thread){.image = image};
}

static void after_fork(void) { register_process(true); }

__attribute__((constructor)) bool atoll_attach(void) {
  static bool has_tried;
  if (has_tried) return atoll_page;
  has_tried = true;
  int saved = errno;
  const char *path = getenv(ATOLL_CLOCK_PAGE_VARIABLE);
  int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
  if (file >= 0) {
    void *page = mmap(NULL, sizeof *atoll_page, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
    if (page != MAP_FAILED) atoll_page = page;
  }
  if (atoll_page) {
    char text[1024];
    image = atoll_clock_image(text, read_file("/proc/self/stat", text, sizeof text));
    // The handler must not be the first to look these functions up.
    atoll_real_time();
    REAL(syscall)(SYS_getpid);
    struct sigaction action = {.sa_handler = atoll_handle_wake_signal};
    action.sa_flags = SA_RESTART | SA_ONSTACK;
    sigfillset(&action.sa_mask);
    REAL(sigaction)(WAKE_SIGNAL, &action, NULL);
    uint64_t mask = 1ULL << (WAKE_SIGNAL - 1);
    REAL(syscall)(SYS_rt_sigprocmask, SIG_UNBLOCK, &mask, NULL, sizeof mask);
    register_process(false);
    __register_atfork(NULL, NULL, after_fork, NULL);
  }
  errno = saved;
  return atoll_page;
}

void atoll_wake_controller(void) {
  __atomic_add_fetch(&atoll_page->activity, 1, __ATOMIC_SEQ_CST);
  if (__atomic_exchange_n(&atoll_page->is_controller_asleep, 0, __ATOMIC_SEQ_CST))
    REAL(syscall)(SYS_futex, &atoll_page->is_controller_asleep, FUTEX_WAKE, 1);
}

// A process whose controller was killed would never wake.
void atoll_exit_without_controller(void) {
  char text[64] = {0};
  int saved = errno;
  errno = 0;
  read_file(atoll_page->controller_path, text, sizeof text - 1);
  if (errno == ENOENT || strstr(text, ") Z ")) kill(getpid(), SIGKILL);
  errno = saved;
}

void atoll_escape(int kind, const char *detail) {
  int32_t open = ATOLL_CLOCK_OPEN, saved = errno;
  if (!ATOLL_REPLACE(atoll_page->state, &open, ATOLL_CLOCK_ESCAPING)) return;
  atoll_clock_escape *escape = &atoll_page->escape;
  escape->kind = kind;
  read_file("/proc/self/cmdline", escape->command, sizeof escape->command - 1);
  memcpy(escape->detail, detail, strnlen(detail, sizeof escape->detail - 1));
  ATOLL_STORE(atoll_page->state, ATOLL_CLOCK_ESCAPED);
  errno = saved;
}

// Rust, libdispatch, abseil and libuv make these system calls without their functions.
long HOOK(syscall)(long number, ...) {
  long a[6];
  va_list list;
  va_start(list, number);
  for (int index = 0; index < 6; index++) a[index] = va_arg(list, long);
  va_end(list);
  if (ON_CLOCK) {
    int operation = a[1] & FUTEX_CMD_MASK;
    if (number == SYS_futex && (operation == FUTEX_WAIT || operation == FUTEX_WAIT_BITSET))
      return atoll_wait_on_futex(a);
    if (number == SYS_clock_gettime) return clock_gettime(a[0], (struct timespec *)a[1]);
    if (number == SYS_gettimeofday) return gettimeofday((struct timeval *)a[0], (void *)a[1]);
    if (number == SYS_times) return times((struct tms *)a[0]);
    if (number == SYS_sysinfo) return sysinfo((struct sysinfo *)a[0]);
    // The kernel would do a ring's work while the process looks idle. Runtimes do without it.
    if (number == SYS_io_uring_setup) return errno = ENOSYS, -1;
    if (number == SYS_timerfd_settime || number == SYS_timer_settime || number == SYS_setitimer)
      atoll_escape(ATOLL_ESCAPE_KERNEL_TIMER, "");
  }
  long result = REAL(syscall)(number, a[0], a[1], a[2], a[3], a[4], a[5]);
  return number == SYS_statx ? atoll_correct_statx(result, (struct statx *)a[4]) : result;
}

// MARK: The wake signal

static const sigset_t *without_wake_signal(int how, const sigset_t *set, sigset_t *copy) {
  if (!set || how == SIG_UNBLOCK || !ON_CLOCK) return set;
  *copy = *set;
  sigdelset(copy, WAKE_SIGNAL);
  return copy;
}

int HOOK(pthread_sigmask)(int how, const sigset_t *set, sigset_t *old) {
  sigset_t copy;
  return REAL(pthread_sigmask)(how, without_wake_signal(how, set, &copy), old);
}

int HOOK(sigprocmask)(int how, const sigset_t *set, sigset_t *old) {
  sigset_t copy;
  return REAL(sigprocmask)(how, without_wake_signal(how, set, &copy), old);
}

// The program sees the default action. It may reset that, but it cannot have a handler of its own.
int HOOK(sigaction)(int number, const struct sigaction *action, struct sigaction *old) {
  if (number != WAKE_SIGNAL || !ON_CLOCK) return REAL(sigaction)(number, action, old);
  if (action && action->sa_handler != SIG_DFL && action->sa_handler != SIG_IGN)
    atoll_escape(ATOLL_ESCAPE_WAKE_SIGNAL, "");
  if (old) *old = (struct sigaction){.sa_handler = SIG_DFL};
  return 0;
}

sighandler_t HOOK(signal)(int number, sighandler_t handler) {
  if (number != WAKE_SIGNAL || !ON_CLOCK) return REAL(signal)(number, handler);
  sigaction(number, &(struct sigaction){.sa_handler = handler}, NULL);
  return SIG_DFL;
}

// MARK: New programs

#define PRELOAD "LD_PRELOAD="
#define PAGE ATOLL_CLOCK_PAGE_VARIABLE "="

static bool has_prefix(const char *text, const char *prefix) {
  return !strncmp(text, prefix, strlen(prefix));
}

// Returns the bytes that `add_clock` needs.
static size_t environment_size(char *const *variables) {
  size_t size = 3 * sizeof(char *) + sizeof PRELOAD + sizeof PAGE;
  size += sizeof atoll_page->library_path + sizeof atoll_page->page_path;
  for (; variables && *variables; variables++)
    size += sizeof(char *) + (has_prefix(*variables, PRELOAD) ? strlen(*variables) : 0);
  return size;
}

static char **add_clock(char *const *variables, char **result) {
  const char *others = "";
  size_t count = 0;
  for (; variables && *variables; variables++) {
    if (has_prefix(*variables, PRELOAD)) others = *variables + strlen(PRELOAD);
    else if (!has_prefix(*variables, PAGE)) result[count++] = *variables;
  }
  char *end = result[count] = (char *)(result + count + 3);
  end = stpcpy(stpcpy(end, PAGE), atoll_page->page_path) + 1;
  result[count + 1] = end;
  end = stpcpy(stpcpy(end, PRELOAD), others);
  if (!strstr(others, atoll_page->library_path))
    stpcpy(stpcpy(end, *others ? ":" : ""), atoll_page->library_path);
  result[count + 2] = NULL;
  return result;
}

// It uses the stack, because a child of vfork must not allocate.
#define WITH_CLOCK(variables) \
  ({ \
    char **space = ON_CLOCK ? alloca(environment_size(variables)) : NULL; \
    space ? add_clock(variables, space) : (char **)(variables); \
  })

int HOOK(execve)(const char *path, char *const arguments[], char *const variables[]) {
  return REAL(execve)(path, arguments, WITH_CLOCK(variables));
}

int HOOK(execv)(const char *path, char *const arguments[]) {
  return REAL(execve)(path, arguments, WITH_CLOCK(environ));
}

int HOOK(execvpe)(const char *name, char *const arguments[], char *const variables[]) {
  return REAL(execvpe)(name, arguments, WITH_CLOCK(variables));
}

int HOOK(execvp)(const char *name, char *const arguments[]) {
  return REAL(execvpe)(name, arguments, WITH_CLOCK(environ));
}

#define SPAWN_HOOK(function) \
  int HOOK(function)(pid_t *pid, const char *path, const posix_spawn_file_actions_t *actions, \
                     const posix_spawnattr_t *attributes, char *const arguments[], \
                     char *const variables[]) { \
    return REAL_VERSION(function, "GLIBC_2.15")(pid, path, actions, attributes, arguments, \
                                                WITH_CLOCK(variables)); \
  }
SPAWN_HOOK(posix_spawn)
SPAWN_HOOK(posix_spawnp)
