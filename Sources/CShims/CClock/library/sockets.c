// Keeps the kernel's network timers out of the run, and detects servers outside it.
#include "library.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/un.h>

static bool is_internet(int family) { return family == AF_INET || family == AF_INET6; }

static int read_option(int socket, int name) {
  int value = 0;
  getsockopt(socket, SOL_SOCKET, name, &value, &(socklen_t){sizeof value});
  return value;
}

static bool read_tcp_info(int socket, struct tcp_info *info) {
  return getsockopt(socket, IPPROTO_TCP, TCP_INFO, info, &(socklen_t){sizeof *info}) == 0;
}

bool atoll_is_connecting(int socket) {
  struct tcp_info info;
  return read_tcp_info(socket, &info) && info.tcpi_state == TCP_SYN_SENT;
}

// Checks the controller against the kernel's own record: a message that arrived before the latest
// jump must have been read before it. The kernel counts in ticks of up to 10 ms.
void atoll_check_message(int socket) {
  const int64_t tick_milliseconds = 10;
  struct tcp_info info;
  int saved = errno;
  char byte;
  if (read_tcp_info(socket, &info) && info.tcpi_state == TCP_ESTABLISHED) {
    int64_t age = (info.tcpi_last_data_recv - 2 * tick_milliseconds) * 1000000;
    if (atoll_real_time() - age < ATOLL_LOAD(atoll_page->real_time_of_jump) && age > 0 &&
        recv(socket, &byte, 1, MSG_PEEK | MSG_DONTWAIT) > 0)
      atoll_escape(ATOLL_ESCAPE_LATE_MESSAGE, "");
  }
  errno = saved;
}

// Nagle's algorithm holds bytes for a delayed acknowledgement, while every thread looks idle.
int HOOK(socket)(int family, int type, int protocol) {
  int file = REAL(socket)(family, type, protocol), saved = errno;
  if (file >= 0 && is_internet(family) && (type & 0xF) == SOCK_STREAM && ON_CLOCK)
    REAL(setsockopt)(file, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  errno = saved;
  return file;
}

int HOOK(setsockopt)(int socket, int level, int name, const void *value, socklen_t size) {
  if (!ON_CLOCK) return REAL(setsockopt)(socket, level, name, value, size);
  if (level == IPPROTO_TCP && name == TCP_NODELAY)
    return REAL(setsockopt)(socket, level, name, &(int){1}, sizeof(int));
  int result = REAL(setsockopt)(socket, level, name, value, size);
  const struct timeval *time = value;
  if (!result && level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO) &&
      (time->tv_sec || time->tv_usec))
    atoll_escape(ATOLL_ESCAPE_SOCKET_TIMEOUT, "");
  return result;
}

int HOOK(listen)(int socket, int backlog) {
  // The port is registered first, because a client may connect before this call returns.
  for (int attempt = 0;; attempt++) {
    // The port has the same offset in both families.
    struct sockaddr_in6 own = {0};
    if (ON_CLOCK) getsockname(socket, (struct sockaddr *)&own, &(socklen_t){sizeof own});
    if (is_internet(own.sin6_family)) atoll_page->listeners[ntohs(own.sin6_port)] = getpid();
    if (attempt > 0) return 0;
    int result = REAL(listen)(socket, backlog);
    // A socket that was not bound gets its port only now.
    if (result != 0 || !is_internet(own.sin6_family) || own.sin6_port) return result;
  }
}

static bool is_loopback(const struct sockaddr *address) {
  const struct in6_addr *long_form = &((const struct sockaddr_in6 *)address)->sin6_addr;
  uint32_t short_form = ((const struct sockaddr_in *)address)->sin_addr.s_addr;
  if (address->sa_family == AF_INET6) {
    if (!IN6_IS_ADDR_V4MAPPED(long_form))
      return IN6_IS_ADDR_LOOPBACK(long_form) || IN6_IS_ADDR_UNSPECIFIED(long_form);
    short_form = long_form->s6_addr32[3];
  }
  return short_form == INADDR_ANY || ntohl(short_form) >> 24 == IN_LOOPBACKNET;
}

static void check_internet_peer(int socket, const struct sockaddr *address) {
  const int dns_port = 53;
  int port = ntohs(((const struct sockaddr_in *)address)->sin_port);
  struct tcp_info info;
  if (read_option(socket, SO_TYPE) != SOCK_STREAM) {
    // Other datagrams, such as metrics, get no response.
    if (port != dns_port) return;
  } else if (is_loopback(address)) {
    // On loopback the kernel has accepted or refused the connection by now, unless a queue is full.
    if (!read_tcp_info(socket, &info) || info.tcpi_state == TCP_CLOSE) return;
    if (atoll_page->listeners[port]) {
      if (info.tcpi_state == TCP_SYN_SENT) atoll_track_connection(socket, port);
      return;
    }
    for (int64_t end = atoll_real_time() + SECOND / 10; atoll_real_time() < end;)
      if (!atoll_is_connecting(socket)) break;
    if (!read_tcp_info(socket, &info) || info.tcpi_state == TCP_CLOSE) return;
  }
  char host[INET6_ADDRSTRLEN], text[sizeof host + 16];
  const void *bytes = &((const struct sockaddr_in *)address)->sin_addr;
  if (address->sa_family == AF_INET6) bytes = &((const struct sockaddr_in6 *)address)->sin6_addr;
  snprintf(text, sizeof text, "%s port %d", inet_ntop(address->sa_family, bytes, host, sizeof host),
           port);
  atoll_escape(ATOLL_ESCAPE_OUTSIDE_SERVER, text);
}

static void check_local_peer(int socket, const struct sockaddr_un *address, socklen_t size) {
  struct ucred peer = {0};
  if (read_option(socket, SO_TYPE) == SOCK_DGRAM) return;
  getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer});
  if (peer.pid > 0 && atoll_page->threads[peer.pid].image) return;
  char path[sizeof address->sun_path + 1] = {0};
  memcpy(path, address->sun_path, size - sizeof address->sun_family);
  atoll_escape(ATOLL_ESCAPE_OUTSIDE_SERVER, path + !*path);
}

// Some resolvers do not connect their socket.
ssize_t HOOK(sendto)(int socket, const void *bytes, size_t count, int flags,
                     __CONST_SOCKADDR_ARG argument, socklen_t size) {
  const struct sockaddr *address = argument.__sockaddr__;
  ssize_t result = REAL(sendto)(socket, bytes, count, flags, address, size);
  if (result >= 0 && address && is_internet(address->sa_family) && ON_CLOCK)
    check_internet_peer(socket, address);
  return result;
}

// A server outside the run works while the run looks idle.
int HOOK(connect)(int socket, __CONST_SOCKADDR_ARG argument, socklen_t size) {
  const struct sockaddr *address = argument.__sockaddr__;
  int result = REAL(connect)(socket, address, size), saved = errno;
  if ((result == 0 || saved == EINPROGRESS) && ON_CLOCK) {
    if (is_internet(address->sa_family)) check_internet_peer(socket, address);
    if (address->sa_family == AF_UNIX) check_local_peer(socket, argument.__sockaddr_un__, size);
  }
  errno = saved;
  return result;
}
