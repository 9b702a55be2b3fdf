#include "recovery.h"

#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>

using namespace rocksdb;

namespace {

// RocksDB treats every I/O error except a full disk as fatal, and DB::Resume rejects fatal errors.
// Resuming is safe here: there is no RocksDB write-ahead log, a failed flush keeps its memtables,
// and the retry writes new files. Corruption stays fatal.
class ResumableErrors : public EventListener {
 public:
  void OnBackgroundError(BackgroundErrorReason, Status *error) override {
    if (error->IsIOError() && error->severity() == Status::Severity::kFatalError) {
      *error = Status(*error, Status::Severity::kHardError);
    }
  }
};

}  // namespace

void atoll_allow_resume(void *options) {
  // A rocksdb_options_t is a struct around Options. The C interface has no listeners.
  static_cast<Options *>(options)->listeners.push_back(std::make_shared<ResumableErrors>());
}

void atoll_resume(void *database) {
  // A rocksdb_t is a struct around a pointer to a DB. The next write reports a failure.
  (*static_cast<DB **>(database))->Resume().PermitUncheckedError();
}
