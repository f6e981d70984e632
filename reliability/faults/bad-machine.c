// Preloaded into one server process, ours or Apache's. It shifts the wall clock and delays durable writes of that
// process alone. bad-machine.ts changes both while the process runs, through the file that BAD_MACHINE names.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static struct controls { int32_t clock_offset_s, disk_delay_ms, delayed_writes; } healthy;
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

static void delay(void) {
  if (controls->disk_delay_ms == 0) return;
  controls->delayed_writes++;
  usleep(controls->disk_delay_ms * 1000);
}

int fsync(int fd) {
  FIND_REAL(fsync);
  delay();
  return real(fd);
}

int fdatasync(int fd) {
  FIND_REAL(fdatasync);
  delay();
  return real(fd);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t position) {
  FIND_REAL(pwrite64);
  if (controls->disk_delay_ms > 0 && (fcntl(fd, F_GETFL) & O_DSYNC)) delay();
  return real(fd, bytes, count, position);
}
