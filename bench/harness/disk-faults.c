/*
 * A library for LD_PRELOAD that delays or fails file operations of a real process.
 *
 * The rule is the target of the symbolic link $TESSERA_DISK_FAULT, so that another process can replace it atomically:
 *
 *   sync MS PREFIX        syncs and synchronous writes take MS longer; -1 blocks them while the rule exists
 *   read MS PREFIX        the same for reads
 *   sector OFFSET PREFIX  reads that include the byte at OFFSET fail with EIO
 *
 * A rule affects the files whose path starts with PREFIX.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool read_link(const char *link, char target[PATH_MAX]) {
  ssize_t length = link == NULL ? -1 : readlink(link, target, PATH_MAX - 1);
  if (length >= 0) target[length] = '\0';
  return length >= 0;
}

/* Returns whether a rule of this kind covers the file, and stores its number in `value`. */
static bool find_rule(const char *kind, int descriptor, long *value) {
  char rule[PATH_MAX], file[PATH_MAX], name[32];
  int prefix_at;
  if (!read_link(getenv("TESSERA_DISK_FAULT"), rule)) return false;
  if (sscanf(rule, "%31s %ld %n", name, value, &prefix_at) != 2 || strcmp(name, kind) != 0) return false;
  snprintf(name, sizeof name, "/proc/self/fd/%d", descriptor);
  return read_link(name, file) && strncmp(file, rule + prefix_at, strlen(rule + prefix_at)) == 0;
}

static void delay(const char *kind, int descriptor) {
  for (long ms = -1; ms < 0 && find_rule(kind, descriptor, &ms);) usleep(1000 * (ms < 0 ? 20 : ms));
}

int fsync(int descriptor) {
  delay("sync", descriptor);
  return syscall(SYS_fsync, descriptor);
}

int fdatasync(int descriptor) {
  delay("sync", descriptor);
  return syscall(SYS_fdatasync, descriptor);
}

ssize_t pwrite64(int descriptor, const void *bytes, size_t count, off64_t position) {
  if (fcntl(descriptor, F_GETFL) & O_DSYNC) delay("sync", descriptor);
  return syscall(SYS_pwrite64, descriptor, bytes, count, position);
}

ssize_t pread64(int descriptor, void *bytes, size_t count, off64_t position) {
  long offset;
  delay("read", descriptor);
  if (find_rule("sector", descriptor, &offset) && offset >= position && (size_t)(offset - position) < count) {
    errno = EIO;
    return -1;
  }
  return syscall(SYS_pread64, descriptor, bytes, count, position);
}
