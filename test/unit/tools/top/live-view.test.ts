import { EventEmitter } from "node:events";
import { stripVTControlCharacters } from "node:util";
import { expect, onTestFinished, test, vi } from "vitest";
import { pauseTimer } from "../../../../src/base/real-time.ts";
import { LiveView } from "../../../../src/tools/top/live-view.ts";
import type { TopSample } from "../../../../src/tools/top/sampler.ts";
import { screenOf, type View } from "../../../../src/tools/top/screen.ts";
import { hasSettled, nextTurn } from "../../../support/held-calls.ts";
import { replace } from "../../../support/replace.ts";

const client = (at: number, changes = {}) => ({
  remote_socket_address: `c${at}`,
  server: "zk",
  session_id: "-1",
  established: at * 1000,
  packets_received: 100 - at,
  outstanding_requests: 0,
  session_timeout: 4000,
  last_cxid: 0,
  perSecond: undefined,
  ...changes,
});
const sampleOf = (count: number, changes = {}): TopSample => ({
  time: 0,
  members: [],
  findings: [],
  gaps: [],
  unlisted: [],
  clients: Array.from({ length: count }, (_, at) => client(at)),
  ...changes,
});

function start() {
  let screen = "";
  let deliver = (_: TopSample | Promise<never>) => {};
  const signals = new EventEmitter();
  const stdin = Object.assign(new EventEmitter(), { setRawMode: vi.fn().mockReturnThis(), pause() {} });
  const stdout = Object.assign(new EventEmitter(), {
    rows: 10,
    columns: 120,
    write(text: string, done?: () => void) {
      screen = text;
      done?.();
    },
  });
  replace(process, "stdin", stdin);
  replace(process, "stdout", stdout);
  replace(process, "once", signals.once.bind(signals));
  const pauses = vi.spyOn(pauseTimer, "start").mockImplementation((callback) => callback());
  onTestFinished(() => pauses.mockRestore());
  const ended = new LiveView("rate")
    .run(() => new Promise((resolve) => void (deliver = resolve)), 1)
    .catch(String);
  return {
    ended,
    signals,
    stdout,
    isRestored: () => screen.endsWith("[?1049l") && stdin.setRawMode.mock.lastCall![0] === false,
    text: () => stripVTControlCharacters(screen),
    press: (name: string, ctrl = false) => stdin.emit("keypress", "", { name, ctrl }),
    show(sample: TopSample | Promise<never>) {
      deliver(sample);
      return nextTurn();
    },
  };
}

test("keys scroll within the list, and cycle through the orders", async () => {
  const { show, press, text, stdout } = start();
  await show(sampleOf(15));
  const after = (keys: string, pattern: RegExp) =>
    keys
      .split(" ")
      .map((key) => press(key) && pattern.exec(text())?.[1])
      .join(" ");
  expect(after("up down c pagedown pagedown up pageup pageup", /^c(\d+)/m)).toBe("0 1 1 11 14 13 3 0");
  await nextTurn();
  expect(after("s s s s", /sort \((\w+)/)).toBe("queued received newest rate");
  expect(after("s s s", /^c(\d+)/m)).toBe("0 0 14");
  Object.assign(stdout, { rows: 7 }).emit("resize");
  expect(text().split("\r\n")).toHaveLength(7);
});

test.each(["p", "space"])("%s freezes the screen, even for a pending sample", async (key) => {
  const { show, press, text } = start();
  await show(sampleOf(1));
  press(key);
  await show(sampleOf(2));
  press("s");
  expect(text()).toMatch(/sessions: 1.*PAUSED/s);
  press(key);
  await show(sampleOf(3));
  expect(text()).toContain("sessions: 3");
});

test.each(["q", "c", "SIGINT", "SIGTERM", "failure"])("%s restores the terminal for good", async (cause) => {
  const { show, press, signals, ended, isRestored } = start();
  if (cause === "failure") await show(Promise.reject(new Error("lost")));
  else if (cause.startsWith("SIG")) signals.emit(cause);
  else press(cause, cause === "c");
  expect(await hasSettled(ended)).toBe(true);
  await show(sampleOf(1));
  expect([isRestored(), await ended]).toEqual([true, cause === "failure" ? "Error: lost" : undefined]);
});

const lines = (changes: object, view: Partial<View> = {}) =>
  screenOf(sampleOf(0, changes), { order: "rate", skipped: 0, rows: 40, columns: 200, ...view }).map(
    ({ text }) => text.trim().replace(/ +/g, " "),
  );

test("clients show their names, server 0, unsigned sessions and no negative age", () => {
  const name = "n".repeat(48);
  const clients = [client(2), client(1, { name }), client(-3, { name: `${name}n`, server: "gone" })];
  expect(lines({ clients, members: [{ name: "zk", serverId: 0, numbers: {} }] }).slice(-3)).toEqual([
    `c-3 ${name.slice(3)}... gone - 0 103 0xffffffffffffffff 3 4000`,
    `c1 ${name} 0 - 0 99 0xffffffffffffffff 0 4000`,
    "c2 - 0 - 0 98 0xffffffffffffffff 0 4000",
  ]);
});

test.each([
  ["leader", "0x2"],
  ["follower", "0x1"],
])("the summary beside a %s has the zxid %s", (role, zxid) => {
  const members = [{}, { zxid: "0x1" }, { zxid: "0x2", role }].map((each) => ({ ...each, numbers: {} }));
  expect(lines({ members, unlisted: ["zk"] })[0]).toContain(
    `serving: 2 of 3 znodes: - sessions: - zxid: ${zxid}`,
  );
});

test("only the worst finding has advice, and a terminal gets one line for all gaps", () => {
  const sample = {
    findings: ["a", "b\n"].map((title) => ({ title, level: "bad", advice: "act" })),
    gaps: ["x", "y"],
  };
  expect(lines(sample).slice(1, 6)).toEqual([
    "a",
    "act",
    "b\\u000a",
    expect.stringMatching(/2 parts.* x$/),
    "",
  ]);
  expect(lines(sample, { rows: Infinity }).slice(4, 6)).toEqual(["Not examined: x", "Not examined: y"]);
});
