// Preloaded into one server process, ours or Apache's, together with flush-delay.c. For that process alone, it shifts
// the wall clock, resolves the names below .test, and lets reads of txn logs hang. bad-machine.ts changes these while the
// process runs, through the file that BAD_MACHINE names.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { NAMES_WORK, NAMES_FAIL, NAMES_HANG };

static struct controls { int32_t clock_offset_s, name_service, log_reads_hang; } healthy;
static volatile struct controls *controls = &healthy;

#define FIND_REAL(name) static __typeof__(name) *real; if (!real) real = dlsym(RTLD_NEXT, #name)

__attribute__((constructor)) static void map_controls(void) {
  int fd = open(getenv("BAD_MACHINE"), O_RDWR);
  controls = mmap(NULL, sizeof healthy, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (controls == MAP_FAILED) abort();
  close(fd);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  FIND_REAL(clock_gettime);
  int result = real(clock, now);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) now->tv_sec += controls->clock_offset_s;
  return result;
}

int gettimeofday(struct timeval *now, void *zone) {
  FIND_REAL(gettimeofday);
  int result = real(now, zone);
  now->tv_sec += controls->clock_offset_s;
  return result;
}

int open64(const char *path, int flags, ...) {
  FIND_REAL(open64);
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int);
  va_end(rest);
  while (controls->log_reads_hang && (flags & O_ACCMODE) == O_RDONLY && strstr(path, "/version-2/log.")) usleep(20000);
  return real(path, flags, mode);
}

// Reads "address name" lines from the file that BAD_MACHINE_HOSTS names. A lookup that hangs gives up after the 10 s
// that glibc waits by default.
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  FIND_REAL(getaddrinfo);
  const char *suffix = name ? strrchr(name, '.') : NULL, *path = getenv("BAD_MACHINE_HOSTS");
  if (!suffix || !path || strcmp(suffix, ".test")) return real(name, service, hints, found);
  for (int waits = 0; waits < 100 && controls->name_service == NAMES_HANG; waits++) usleep(100000);
  FILE *hosts = controls->name_service == NAMES_WORK ? fopen(path, "r") : NULL;
  if (!hosts) return EAI_AGAIN;
  struct addrinfo numeric = hints ? *hints : (struct addrinfo){0}, **last = found;
  numeric.ai_flags = AI_NUMERICHOST;
  *found = NULL;
  char address[64], host[256];
  while (fscanf(hosts, "%63s %255s", address, host) == 2)
    if (!strcmp(host, name) && !real(address, service, &numeric, last))
      while (*last) last = &(*last)->ai_next;
  fclose(hosts);
  return *found ? 0 : EAI_NONAME;
}
