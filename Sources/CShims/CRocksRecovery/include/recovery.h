#ifdef __cplusplus
extern "C" {
#endif

// Makes background I/O errors resumable in the databases opened with a rocksdb_options_t.
// It also lowers the CPU priority of their flushes, which needs a listener too.
void atoll_allow_resume(void *options);

// Retries the failed background work of a rocksdb_t, and accepts writes again if that succeeds.
// Does nothing if the database is healthy or is already recovering from a full disk.
void atoll_resume(void *database);

#ifdef __cplusplus
}
#endif
