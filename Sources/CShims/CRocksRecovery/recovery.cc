#include "recovery.h"

#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>

#include <unistd.h>

#include <atomic>
#include <cstring>

using namespace rocksdb;

namespace {

// RocksDB treats every I/O error except a full disk as fatal, and DB::Resume rejects fatal errors.
// Resuming is safe here: there is no RocksDB write-ahead log, a failed flush keeps its memtables,
// and the retry writes new files. Corruption stays fatal.
class ResumableErrors : public EventListener {
 public:
  static constexpr const char *kName = "AtollResumableErrors";

  // Set while an error is pending that RocksDB does not recover from by itself.
  std::atomic<bool> needsResume{false};

  const char *Name() const override { return kName; }

  void OnBackgroundError(BackgroundErrorReason, Status *error) override {
    if (error->IsIOError() && error->severity() == Status::Severity::kFatalError) {
      *error = Status(*error, Status::Severity::kHardError);
      needsResume = true;
    }
  }
};

// Lowers the priority of each thread that flushes. RocksDB itself offers only nice 19, which on a
// busy machine starves flushes until writes stall.
class LowFlushPriority : public EventListener {
 public:
  const char *Name() const override { return "AtollLowFlushPriority"; }

  void OnFlushBegin(DB *, const FlushJobInfo &) override {
    // On Linux, nice() affects only the calling thread. A failure leaves the priority as it is.
    [[maybe_unused]] thread_local const int priority = nice(5);
  }
};

}  // namespace

void atoll_allow_resume(void *options) {
  // A rocksdb_options_t is a struct around Options. The C interface has no listeners.
  auto &listeners = static_cast<Options *>(options)->listeners;
  listeners.push_back(std::make_shared<ResumableErrors>());
  listeners.push_back(std::make_shared<LowFlushPriority>());
}

void atoll_resume(void *database) {
  // A rocksdb_t is a struct around a pointer to a DB.
  DB *db = *static_cast<DB **>(database);
  const DBOptions options = db->GetDBOptions();
  for (const auto &listener : options.listeners) {
    if (std::strcmp(listener->Name(), ResumableErrors::kName) != 0) continue;
    auto &needsResume = static_cast<ResumableErrors &>(*listener).needsResume;
    // Resume waits for all background work. On a nearly full disk it would never return, because
    // RocksDB keeps retrying a compaction that does not fit. A hard error stops those retries.
    if (needsResume.exchange(false) && !db->Resume().ok()) needsResume = true;
  }
}
