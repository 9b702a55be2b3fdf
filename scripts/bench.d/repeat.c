// Sends one request again and again on many connections, whatever the protocol: wrk knows only
// HTTP, and two protocols are compared fairly only under one client.
//
//   repeat PORT CONNECTIONS SECONDS GREETING REQUEST MARK END
//
// The last four are files. An answer is whole when it ends with END, and must hold MARK; any other
// ends the run with status 1. Prints what throughput.py's script makes wrk print.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { bytesMax = 8192, connectionsMax = 256, microsecondsMax = 100000, patience = 5000 };

typedef struct { char bytes[bytesMax]; size_t count; } Buffer;
typedef struct { int socket; long sentAt; Buffer answer; } Client;

static Buffer greeting, request, mark, end;
static Client clients[connectionsMax];
// By microseconds; the last counts all that took longer.
static long waits[microsecondsMax + 1];

static void check(int isWell, const char *problem) {
  if (isWell) return;
  fprintf(stderr, "%s\n", problem);
  exit(1);
}

static long now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

static void load(Buffer *buffer, const char *path) {
  FILE *file = fopen(path, "rb");
  check(file != NULL, "a file cannot be read");
  buffer->count = fread(buffer->bytes, 1, bytesMax, file);
  check(buffer->count < bytesMax, "a file is too long");
  fclose(file);
}

static void say(Client *client, const Buffer *buffer) {
  ssize_t count = send(client->socket, buffer->bytes, buffer->count, MSG_NOSIGNAL);
  check(count == (ssize_t)buffer->count, "a request cannot be sent");
  client->sentAt = now();
  client->answer.count = 0;
}

static void open_client(Client *client, int port, int poll) {
  struct sockaddr_in address = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {0}};
  struct epoll_event event = {EPOLLIN, {.ptr = client}};
  client->socket = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(client->socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  check(!connect(client->socket, (struct sockaddr *)&address, sizeof address), "nobody listens");
  epoll_ctl(poll, EPOLL_CTL_ADD, client->socket, &event);
  say(client, &greeting);
}

// Whether the answer is whole now.
static int hear(Client *client) {
  Buffer *got = &client->answer;
  ssize_t count = read(client->socket, got->bytes + got->count, bytesMax - got->count);
  check(count > 0, "a connection ended, or an answer is too long");
  got->count += count;
  if (got->count < end.count) return 0;
  if (memcmp(got->bytes + got->count - end.count, end.bytes, end.count)) return 0;
  check(memmem(got->bytes, got->count, mark.bytes, mark.count) != NULL, "an answer lacks its mark");
  return 1;
}

static long percentile(long total, int hundredths) {
  long wait = 0;
  for (long seen = waits[0]; seen * 100 < total * hundredths; seen += waits[wait]) wait++;
  return wait;
}

int main(int count, char **words) {
  check(count == 8, "repeat PORT CONNECTIONS SECONDS GREETING REQUEST MARK END");
  int open = atoi(words[2]), poll = epoll_create1(0);
  check(open > 0 && open <= connectionsMax, "too many connections");
  Buffer *files[] = {&greeting, &request, &mark, &end};
  for (int index = 0; index < 4; index++) load(files[index], words[4 + index]);
  for (int index = 0; index < open; index++) open_client(&clients[index], atoi(words[1]), poll);
  long start = now(), stop = start + atol(words[3]) * 1000000, total = 0;
  for (int index = 0; index < open; index++) say(&clients[index], &request);
  // Every request is waited for, so that a wrong answer cannot go unnoticed.
  while (open > 0) {
    struct epoll_event events[connectionsMax];
    int ready = epoll_wait(poll, events, connectionsMax, patience);
    check(ready > 0, "an answer is not the expected one, or did not come");
    for (int index = 0; index < ready; index++) {
      Client *client = events[index].data.ptr;
      if (!hear(client)) continue;
      long time = now(), wait = time - client->sentAt;
      waits[wait < microsecondsMax ? wait : microsecondsMax]++;
      total++;
      if (time < stop) say(client, &request); else open--;
    }
  }
  printf("{\"requests\": %ld, \"microseconds\": %ld, \"p50\": %ld, \"p99\": %ld}\n", total,
         now() - start, percentile(total, 50), percentile(total, 99));
  return 0;
}
