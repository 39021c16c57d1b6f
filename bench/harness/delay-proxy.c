/*
 * delay-proxy LISTEN_PORT:TARGET_PORT...
 *
 * Forwards TCP connections on the loopback interface, and delays the bytes in each direction. Each line on standard
 * input sets the one-way delay in microseconds. The program prints a line when it listens and after each change, and
 * exits when its input closes. It is written in C because the timers of Node.js have a resolution of a millisecond.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { DESCRIPTORS_MAX = 1024 };

/* A chunk without bytes closes its connection. All chunks have the same delay, so one queue keeps them in order. */
struct chunk {
  struct chunk *next;
  long due_us;
  int to;
  ssize_t length;
  char bytes[];
};

static struct chunk *first, *last;
static long delay_us;
/* These are indexed by descriptor. `watched[d].fd` is -1 unless the descriptor is being read. */
static struct pollfd watched[DESCRIPTORS_MAX];
static int target_port[DESCRIPTORS_MAX], other_end[DESCRIPTORS_MAX], has_received_end[DESCRIPTORS_MAX];
static int watched_count;

static void fail(const char *what) {
  perror(what);
  exit(1);
}

static long now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static struct sockaddr_in loopback(int port) {
  return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
}

static void watch(int descriptor) {
  if (descriptor >= DESCRIPTORS_MAX) fail("too many connections");
  while (watched_count <= descriptor) watched[watched_count++].fd = -1;
  watched[descriptor] = (struct pollfd){descriptor, POLLIN};
  has_received_end[descriptor] = 0;
  setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
}

static void accept_connection(int listener) {
  int incoming = accept(listener, NULL, NULL), outgoing = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in target = loopback(target_port[listener]);
  if (incoming < 0 || connect(outgoing, (struct sockaddr *)&target, sizeof target) != 0) {
    close(incoming);
    close(outgoing);
    return;
  }
  other_end[incoming] = outgoing;
  other_end[outgoing] = incoming;
  watch(incoming);
  watch(outgoing);
}

static void receive(int from) {
  static char buffer[256 * 1024];
  ssize_t length = read(from, buffer, sizeof buffer);
  if (length <= 0) {
    length = 0;
    watched[from].fd = -1;
  }
  struct chunk *chunk = malloc(sizeof *chunk + length);
  if (chunk == NULL) fail("malloc");
  *chunk = (struct chunk){NULL, now_us() + delay_us, other_end[from], length};
  memcpy(chunk->bytes, buffer, length);
  *(first == NULL ? &first : &last->next) = chunk;
  last = chunk;
}

static void deliver_first(void) {
  struct chunk *chunk = first;
  int to = chunk->to;
  first = chunk->next;
  if (chunk->length > 0) send(to, chunk->bytes, chunk->length, MSG_NOSIGNAL);
  else if (has_received_end[other_end[to]]) {
    close(other_end[to]);
    close(to);
  } else {
    has_received_end[to] = 1;
    shutdown(to, SHUT_RDWR);
  }
  free(chunk);
}

static void acknowledge(void) {
  puts("ready");
  fflush(stdout);
}

int main(int count, char **arguments) {
  prctl(PR_SET_TIMERSLACK, 1);
  watch(STDIN_FILENO);
  for (int i = 1; i < count; i++) {
    int port, listener = socket(AF_INET, SOCK_STREAM, 0);
    if (sscanf(arguments[i], "%d:%d", &port, &target_port[listener]) != 2) fail(arguments[i]);
    struct sockaddr_in address = loopback(port);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0 || listen(listener, 128) != 0) fail("listen");
    watch(listener);
  }
  acknowledge();
  for (;;) {
    long wait_us = 0;
    while (first != NULL && (wait_us = first->due_us - now_us()) <= 0) deliver_first();
    struct timespec timeout = {wait_us / 1000000, wait_us % 1000000 * 1000};
    if (ppoll(watched, watched_count, first == NULL ? NULL : &timeout, NULL) <= 0) continue;
    for (int descriptor = 0; descriptor < watched_count; descriptor++) {
      if (watched[descriptor].fd < 0 || watched[descriptor].revents == 0) continue;
      if (descriptor == STDIN_FILENO) {
        if (scanf("%ld", &delay_us) != 1) return 0;
        acknowledge();
      } else if (target_port[descriptor] != 0) accept_connection(descriptor);
      else receive(descriptor);
    }
  }
}
