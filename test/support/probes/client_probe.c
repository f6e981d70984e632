/* The client probe that uses Apache's C client. client-probe.ts describes the commands. */
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

enum { WRITES = 4, REST_US = 5000, EVENT_TIMEOUT_US = 5000000, SESSION_MS = 30000, SESSIONS_MAX = 64 };
enum { PAUSE_US, DISCONNECTS, SUSPENDED, LATCH, FAILED, WRONG, MISSED, FIGURES };

typedef struct {
  char path[256];
  zhandle_t *zk;
  pthread_t thread;
  sem_t answered;
  atomic_long figures[FIGURES], begun, succeeded;
  atomic_int is_closing, is_connected, has_fired, failed;
  int version, unknown;
} Session;

static long now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000L + now.tv_nsec / 1000;
}

static void on_event(zhandle_t *zk, int type, int state, const char *path, void *context) {
  Session *session = context;
  if (type == ZOO_CHANGED_EVENT) session->has_fired = 1;
  if (type != ZOO_SESSION_EVENT) return;
  if (session->is_connected && state != ZOO_CONNECTED_STATE) session->figures[DISCONNECTS]++;
  session->is_connected = state == ZOO_CONNECTED_STATE;
}

static void on_read(int code, const char *data, int length, const struct Stat *stat, const void *context) {
  Session *session = (Session *)context;
  if (code != ZOK) session->failed++;
  sem_post(&session->answered);
}

static void on_write(int code, const struct Stat *stat, const void *context) {
  Session *session = (Session *)context;
  if (code == ZOK) {
    int skipped = stat->version - session->version - 1;
    if (skipped < 0 || skipped > session->unknown) session->figures[WRONG]++;
    session->version = stat->version;
    session->unknown = 0;
  } else {
    session->failed++;
    session->unknown++;
  }
  sem_post(&session->answered);
}

static int burst(Session *session) {
  session->begun++;
  session->has_fired = session->failed = 0;
  int sent = zoo_aget(session->zk, session->path, 1, on_read, session) == ZOK;
  for (int i = 0; i < WRITES; i++) sent += zoo_aset(session->zk, session->path, "x", 1, -1, on_write, session) == ZOK;
  for (int i = 0; i < sent; i++) sem_wait(&session->answered);
  int failed = session->failed + 1 + WRITES - sent;
  session->figures[FAILED] += failed;
  if (failed > 0) return 0;
  for (long end = now_us() + EVENT_TIMEOUT_US; !session->has_fired && now_us() < end;) usleep(1000);
  if (!session->has_fired) session->figures[MISSED]++;
  return 1;
}

static void *run(void *context) {
  Session *session = context;
  while (!session->is_closing) {
    long started = now_us();
    while (!burst(session)) usleep(REST_US);
    long pause = now_us() - started;
    if (pause > session->figures[PAUSE_US]) session->figures[PAUSE_US] = pause;
    session->succeeded = session->begun;
    usleep(REST_US);
  }
  zookeeper_close(session->zk);
  return NULL;
}

static Session *open_session(const char *path, const char *servers) {
  Session *session = calloc(1, sizeof *session);
  strcpy(session->path, path);
  sem_init(&session->answered, 0, 0);
  session->zk = zookeeper_init(servers, on_event, SESSION_MS, NULL, session, 0);
  while (!session->is_connected) usleep(1000);
  int code = zoo_create(session->zk, path, "", 0, &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0);
  if (code != ZOK) {
    fprintf(stderr, "%s cannot be created: %s\n", path, zerror(code));
    exit(1);
  }
  pthread_create(&session->thread, NULL, run, session);
  return session;
}

static void report(Session *session) {
  for (long before = session->begun; session->succeeded <= before;) usleep(1000);
  printf("%s %f", session->path, atomic_exchange(&session->figures[PAUSE_US], 0) / 1000.0);
  for (int i = DISCONNECTS; i < FIGURES; i++) printf(" %ld", atomic_exchange(&session->figures[i], 0));
}

int main(void) {
  Session *sessions[SESSIONS_MAX];
  int count = 0;
  char line[1024], path[256], servers[512];
  zoo_set_debug_level(0);
  while (fgets(line, sizeof line, stdin)) {
    if (strcmp(line, "report\n") == 0) {
      for (int i = 0; i < count; i++) {
        if (i > 0) putchar(';');
        report(sessions[i]);
      }
    } else if (sscanf(line, "open %255s %511s", path, servers) == 2) {
      if (count == SESSIONS_MAX) return 1;
      sessions[count++] = open_session(path, servers);
    } else {
      for (int i = 0; i < count; i++) sessions[i]->is_closing = 1;
      while (count > 0) pthread_join(sessions[--count]->thread, NULL);
    }
    puts(strcmp(line, "report\n") == 0 ? "" : "ok");
    fflush(stdout);
  }
  return 0;
}
