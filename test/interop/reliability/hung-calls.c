// Preloaded into a server. A call hangs while "NAME ARGUMENT" matches the pattern that the symbolic link HUNG_CALLS
// points to. Each such call appends a byte to the file HUNG_CALLS_SEEN. HUNG_CALLS_MS limits each hang.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define FIND_REAL(name) static __typeof__(name) *real; if (!real) real = dlsym(RTLD_NEXT, #name)

static int matches(const char *name, const char *argument) {
  char pattern[256] = {0}, call[4200];
  if (!argument || readlink(getenv("HUNG_CALLS"), pattern, sizeof pattern - 1) < 0) return 0;
  snprintf(call, sizeof call, "%s %s", name, argument);
  return fnmatch(pattern, call, 0) == 0;
}

static void hang(const char *name, const char *argument) {
  if (!matches(name, argument)) return;
  FILE *seen = fopen(getenv("HUNG_CALLS_SEEN"), "a");
  fputc('.', seen);
  fclose(seen);
  const char *limit = getenv("HUNG_CALLS_MS");
  for (long ms = 0; matches(name, argument) && (!limit || ms < atol(limit)); ms += 20) usleep(20000);
}

int open64(const char *path, int flags, ...) {
  FIND_REAL(open64);
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int);
  va_end(rest);
  hang("open", path);
  return real(path, flags, mode);
}

int mkdir(const char *path, mode_t mode) {
  FIND_REAL(mkdir);
  hang("mkdir", path);
  return real(path, mode);
}

int scandir64(const char *path, struct dirent64 ***names, int (*filter)(const struct dirent64 *),
              int (*compare)(const struct dirent64 **, const struct dirent64 **)) {
  FIND_REAL(scandir64);
  hang("list", path);
  return real(path, names, filter, compare);
}

// libuv calls statx without the wrapper of the C library.
long syscall(long number, ...) {
  FIND_REAL(syscall);
  long args[6];
  va_list rest;
  va_start(rest, number);
  for (int at = 0; at < 6; at++) args[at] = va_arg(rest, long);
  va_end(rest);
  if (number == SYS_statx) hang("stat", (const char *)args[1]);
  return real(number, args[0], args[1], args[2], args[3], args[4], args[5]);
}

ssize_t write(int fd, const void *bytes, size_t count) {
  FIND_REAL(write);
  if (fd == STDOUT_FILENO) hang("write", "stdout");
  return real(fd, bytes, count);
}

static void hang_flush(int fd) {
  char link[64], path[4096] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) > 0) hang("flush", path);
}

int fsync(int fd) {
  FIND_REAL(fsync);
  hang_flush(fd);
  return real(fd);
}

int fdatasync(int fd) {
  FIND_REAL(fdatasync);
  hang_flush(fd);
  return real(fd);
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  FIND_REAL(getaddrinfo);
  hang("lookup", name);
  return real(name, service, hints, found);
}
