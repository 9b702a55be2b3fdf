#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// How files are encrypted. Any of RocksDB's threads may call.
typedef struct {
  void *keys;
  size_t header_bytes;
  void (*make_header)(void *keys, char *header);
  // Null for a header that is damaged, or of a key that is not there.
  void *(*open)(void *keys, const char *header);
  void (*apply)(void *file, uint64_t offset, char *bytes, size_t count);
  void (*close)(void *file);
} atoll_cipher;

// Has the databases of a rocksdb_options_t encrypt all their files. What it returns must outlive
// them and the options.
void *atoll_encrypt_files(void *options, atoll_cipher cipher);
void atoll_end_encryption(void *environment);

#ifdef __cplusplus
}
#endif
