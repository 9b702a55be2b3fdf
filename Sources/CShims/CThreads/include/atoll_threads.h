#include <pthread.h>

// Starts a thread that may run Swift code, and returns what pthread_create returns.
// Every such thread must be started here; see threads.c.
int atoll_start_thread(pthread_t *thread, void (*body)(void *), void *context);

// Promises that this process starts no Swift task, so that its reference counts can be nonatomic.
// Does nothing if the process has ever had a second thread.
void atoll_forgo_tasks(void);
