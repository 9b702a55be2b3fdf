#include "cipher.h"

#include <rocksdb/env_encryption.h>
#include <rocksdb/options.h>

using namespace rocksdb;

namespace {

class Stream : public BlockAccessCipherStream {
 public:
  Stream(atoll_cipher cipher, void *file) : cipher_(cipher), file_(file) {}
  ~Stream() override { cipher_.close(file_); }

  size_t BlockSize() override { return 16; }
  Status Encrypt(uint64_t offset, char *bytes, size_t count) override {
    cipher_.apply(file_, offset, bytes, count);
    return Status::OK();
  }
  Status Decrypt(uint64_t offset, char *bytes, size_t count) override {
    return Encrypt(offset, bytes, count);
  }

 protected:
  // Only the base's own Encrypt and Decrypt go block by block.
  void AllocateScratch(std::string &) override {}
  Status EncryptBlock(uint64_t, char *, char *) override { return Status::NotSupported(); }
  Status DecryptBlock(uint64_t, char *, char *) override { return Status::NotSupported(); }

 private:
  atoll_cipher cipher_;
  void *file_;
};

class Provider : public EncryptionProvider {
 public:
  explicit Provider(atoll_cipher cipher) : cipher_(cipher) {}

  const char *Name() const override { return "Atoll"; }
  size_t GetPrefixLength() const override { return cipher_.header_bytes; }
  Status CreateNewPrefix(const std::string &, char *prefix, size_t) const override {
    cipher_.make_header(cipher_.keys, prefix);
    return Status::OK();
  }
  Status AddCipher(const std::string &, const char *, size_t, bool) override {
    return Status::NotSupported();
  }
  Status CreateCipherStream(const std::string &name, const EnvOptions &, Slice &prefix,
                            std::unique_ptr<BlockAccessCipherStream> *result) override {
    bool is_whole = prefix.size() == cipher_.header_bytes;
    void *file = is_whole ? cipher_.open(cipher_.keys, prefix.data()) : nullptr;
    if (!file) return Status::Corruption("no key opens", name);
    result->reset(new Stream(cipher_, file));
    return Status::OK();
  }

 private:
  atoll_cipher cipher_;
};

}  // namespace

void *atoll_encrypt_files(void *options, atoll_cipher cipher) {
  Env *environment = NewEncryptedEnv(Env::Default(), std::make_shared<Provider>(cipher));
  // A rocksdb_options_t is a struct around Options, and the C interface wraps no Env of ours.
  static_cast<Options *>(options)->env = environment;
  return environment;
}

void atoll_end_encryption(void *environment) { delete static_cast<Env *>(environment); }
