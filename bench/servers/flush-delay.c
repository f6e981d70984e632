// Preloaded into the servers of both products. It delays each durable write by the microseconds in the file that
// FLUSH_DELAY_FILE names. The drills' library would also slow down every reading of the clock.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

static volatile int *delay_us;

__attribute__((constructor)) static void map_delay(void) {
  delay_us = mmap(NULL, sizeof(int), PROT_READ, MAP_SHARED, open(getenv("FLUSH_DELAY_FILE"), O_RDONLY), 0);
  if (delay_us == MAP_FAILED) abort();
}

#define DELAYED(name, is_durable, ...)                   \
  static __typeof__(name) *real;                         \
  if (!real) real = dlsym(RTLD_NEXT, #name);             \
  if (*delay_us > 0 && (is_durable)) usleep(*delay_us);  \
  return real(__VA_ARGS__)

int fsync(int fd) { DELAYED(fsync, 1, fd); }

int fdatasync(int fd) { DELAYED(fdatasync, 1, fd); }

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
  DELAYED(pwrite64, fcntl(fd, F_GETFL) & O_DSYNC, fd, bytes, count, at);
}
