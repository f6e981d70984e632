// Preloaded into the servers of both products. It delays and counts each durable write. flush-delay.ts controls it
// through the file that FLUSH_DELAY_FILE names.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define SLICE_US 50000

static volatile struct { int64_t delay_us, flushes; } *controls;

__attribute__((constructor)) static void map_controls(void) {
  int fd = open(getenv("FLUSH_DELAY_FILE"), O_RDWR);
  controls = mmap(NULL, sizeof *controls, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (controls == MAP_FAILED) abort();
  close(fd);
}

static int64_t now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

static void delay(void) {
  __atomic_add_fetch(&controls->flushes, 1, __ATOMIC_RELAXED);
  // Sleeping in slices lets a flush that is under way finish when a stall ends.
  for (int64_t began = now_us(), left; (left = began + controls->delay_us - now_us()) > 0;)
    usleep(left < SLICE_US ? left : SLICE_US);
}

#define DELAYED(name, is_durable, ...)                  \
  static __typeof__(name) *real;                        \
  if (!real) real = dlsym(RTLD_NEXT, #name);            \
  if (controls->delay_us > 0 && (is_durable)) delay();  \
  return real(__VA_ARGS__)

int fsync(int fd) { DELAYED(fsync, 1, fd); }

int fdatasync(int fd) { DELAYED(fdatasync, 1, fd); }

// Which of these two a Node.js calls depends on how it was built.
ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) {
  DELAYED(pwrite, fcntl(fd, F_GETFL) & O_DSYNC, fd, bytes, count, at);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
  DELAYED(pwrite64, fcntl(fd, F_GETFL) & O_DSYNC, fd, bytes, count, at);
}
