// The cable between one machine and the bridge. It delays and loses single packets below the kernel's TCP, without netem.
//
//   long-links BRIDGE_TAP NAMESPACE_FILE MACHINE_TAP MACHINE_NUMBER CONTROL_FILE
//
// Delay and loss apply to arriving packets, by their sender. A machine's number is the last byte of its address.
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define MACHINES 256
#define MILLION 1000000

// The control file, which long-links.ts reads and writes.
struct controls {
  uint32_t lost, forgotten;
  struct { uint32_t delay_us, loss_ppm, idle_limit_us; } from[MACHINES];
};

struct frame {
  TAILQ_ENTRY(frame) order;
  int64_t due_us;
  ssize_t length;
  uint8_t bytes[ETH_FRAME_LEN];
};

static volatile struct controls *controls;
// The earliest first.
static TAILQ_HEAD(frames, frame) in_flight = TAILQ_HEAD_INITIALIZER(in_flight);
// By peer and by the XOR of both ports, which tells connections apart because one port is a well-known one.
static int64_t last_segment_us[MACHINES][1 << 16];

static int64_t now_us(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (int64_t)time.tv_sec * MILLION + time.tv_nsec / 1000;
}

static int open_tap(const char *name) {
  struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  int tap = open("/dev/net/tun", O_RDWR);
  if (tap < 0 || ioctl(tap, TUNSETIFF, &request) < 0) err(1, "cannot open the TAP device %s", name);
  return tap;
}

// Whether a stateful firewall would no longer know the connection of this packet, which may go in either direction.
static bool is_forgotten(const struct frame *frame, const struct iphdr *ip, int peer) {
  if (ip->protocol != IPPROTO_TCP) return false;
  struct tcphdr tcp;
  memcpy(&tcp, frame->bytes + ETH_HLEN + 4 * ip->ihl, sizeof tcp);
  int64_t *last_us = &last_segment_us[peer][tcp.source ^ tcp.dest];
  uint32_t limit_us = controls->from[peer].idle_limit_us;
  if (!tcp.syn && limit_us > 0 && now_us() - *last_us > limit_us) {
    controls->forgotten++;
    return true;
  }
  *last_us = now_us();
  return false;
}

// Returns false for other protocols, such as ARP. Those pass at once, because a real site has a router.
static bool read_ip(const struct frame *frame, struct iphdr *ip) {
  memcpy(ip, frame->bytes + ETH_HLEN, sizeof *ip);
  return (frame->bytes[12] << 8 | frame->bytes[13]) == ETHERTYPE_IP;
}

static int machine_of(in_addr_t address) { return ntohl(address) & 0xff; }

// The delay of an arriving frame, or -1 if it is dropped.
static int64_t delay_us_of(const struct frame *frame, int machine) {
  struct iphdr ip;
  if (!read_ip(frame, &ip)) return 0;
  // The bridge floods frames for unknown network cards.
  if (machine_of(ip.daddr) != machine) return -1;
  int sender = machine_of(ip.saddr);
  if (random() % MILLION < controls->from[sender].loss_ppm) {
    controls->lost++;
    return -1;
  }
  if (is_forgotten(frame, &ip, sender)) return -1;
  return controls->from[sender].delay_us;
}

static void take(int tap, struct frame *frame) {
  if ((frame->length = read(tap, frame->bytes, sizeof frame->bytes)) < 0) err(1, "cannot read a frame");
}

static void transmit(int tap, const struct frame *frame) {
  if (write(tap, frame->bytes, frame->length) != frame->length) err(1, "cannot write a frame");
}

static void pass_outgoing(int card, int bridge) {
  static struct frame frame;
  struct iphdr ip;
  take(card, &frame);
  if (!read_ip(&frame, &ip) || !is_forgotten(&frame, &ip, machine_of(ip.daddr))) transmit(bridge, &frame);
}

static void queue_arriving(int bridge, int machine) {
  struct frame *frame = malloc(sizeof *frame), *earlier;
  if (frame == NULL) err(1, "cannot queue a frame");
  take(bridge, frame);
  int64_t delay_us = delay_us_of(frame, machine);
  if (delay_us < 0) {
    free(frame);
    return;
  }
  frame->due_us = now_us() + delay_us;
  TAILQ_FOREACH_REVERSE(earlier, &in_flight, frames, order) if (earlier->due_us <= frame->due_us) break;
  if (earlier == NULL) TAILQ_INSERT_HEAD(&in_flight, frame, order);
  else TAILQ_INSERT_AFTER(&in_flight, earlier, frame, order);
}

// Returns the time until the next frame is due.
static struct timespec deliver_due(int card) {
  for (struct frame *frame; (frame = TAILQ_FIRST(&in_flight)) != NULL; free(frame)) {
    int64_t left_us = frame->due_us - now_us();
    if (left_us > 0) return (struct timespec){left_us / MILLION, left_us % MILLION * 1000};
    TAILQ_REMOVE(&in_flight, frame, order);
    transmit(card, frame);
  }
  return (struct timespec){.tv_sec = 3600};
}

int main(int count, char **args) {
  if (count != 6) errx(2, "usage: long-links BRIDGE_TAP NAMESPACE_FILE MACHINE_TAP MACHINE_NUMBER CONTROL_FILE");
  int bridge = open_tap(args[1]);
  if (setns(open(args[2], O_RDONLY), CLONE_NEWNET) < 0) err(1, "cannot enter %s", args[2]);
  int card = open_tap(args[3]), machine = atoi(args[4]);
  controls = mmap(NULL, sizeof *controls, PROT_READ | PROT_WRITE, MAP_SHARED, open(args[5], O_RDWR), 0);
  if (controls == MAP_FAILED) err(1, "cannot map %s", args[5]);
  srandom(now_us());
  // Busy servers should not lengthen the links. Only root may ask for that.
  setpriority(PRIO_PROCESS, 0, -20);

  for (;;) {
    struct timespec timeout = deliver_due(card);
    struct pollfd taps[] = {{.fd = bridge, .events = POLLIN}, {.fd = card, .events = POLLIN}};
    if (ppoll(taps, 2, &timeout, NULL) < 0) err(1, "cannot poll");
    if (taps[0].revents) queue_arriving(bridge, machine);
    if (taps[1].revents) pass_outgoing(card, bridge);
  }
}
