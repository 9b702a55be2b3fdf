#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

// What OpenSSL has as macros or with variable arguments, which Swift does not import.

static inline void atoll_tls_configure(SSL_CTX *context) {
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
  // Sessions are resumed by tickets, which clients keep; an idle connection has no buffers.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(context, 1);
}

// The shared key is the only proof: no certificate is trusted, and no session resumed.
static inline int atoll_tls_configure_peers(SSL_CTX *context) {
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
  return SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION)
      && SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256")
      && SSL_CTX_set_num_tickets(context, 0);
}

static inline int atoll_bio_kind(void) { return BIO_get_new_index() | BIO_TYPE_SOURCE_SINK; }

static inline EVP_PKEY *atoll_new_key(void) { return EVP_EC_gen("P-256"); }
