// SHA-256 with a state that is a plain value: EVP allocates for each digest and for each copy, which
// costs more than hashing a request does.
#define OPENSSL_SUPPRESS_DEPRECATED

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <string.h>
