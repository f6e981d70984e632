import childProcess from "node:child_process";
import { EventEmitter } from "node:events";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { GssHelper } from "../../../../src/transport/kerberos/gss-helper.ts";
import { KerberosService } from "../../../../src/transport/kerberos/kerberos-service.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { replace } from "../../../support/replace.ts";

class FakeChild extends EventEmitter {
  connected = true;
  keepsParentAlive = true;
  readonly #numbers: number[] = [];
  readonly ref = () => (this.keepsParentAlive = true);
  readonly unref = () => (this.keepsParentAlive = false);
  readonly disconnect = () => (this.connected = false);
  readonly send = ({ number }: { number: number }) => this.#numbers.push(number);

  reply(index: number, value: string): void {
    this.emit("message", { number: this.#numbers[index], value });
  }
}

const children: FakeChild[] = [];

beforeEach(() => {
  children.length = 0;
  replace(
    childProcess,
    "spawn",
    vi.fn(() => children[children.push(new FakeChild()) - 1]),
  );
});

afterEach(() => {
  vi.restoreAllMocks();
});

test("each call gets its own reply, and keeps the program alive until then", async () => {
  const helper = GssHelper.acquire({ KRB5CCNAME: "replies" });
  for (const at of [0, 2]) {
    const [first, second] = [helper.call("load"), helper.call("load")];
    const child = children[0]!;
    child.reply(at + 1, "second");
    expect([await second, child.keepsParentAlive]).toEqual(["second", true]);
    child.reply(at, "first");
    expect([await first, child.keepsParentAlive]).toEqual(["first", false]);
  }
  helper.release();
});

test("a crash fails all pending calls, and its late exit does not affect the next process", async () => {
  const helper = GssHelper.acquire({ KRB5CCNAME: "crash" });
  const failed = Promise.allSettled([helper.call("load"), helper.call("load")]);
  children[0]!.emit("error", new Error("EPIPE"));
  expect(await hasSettled(failed)).toBe(true);
  expect(await failed).toMatchObject(Array(2).fill({ reason: { name: "TemporaryLoginError" } }));
  const next = helper.call("load");
  children[0]!.emit("exit", 1, null);
  children[1]!.reply(0, "loaded");
  expect(await next).toBe("loaded");
  helper.release();
});

test("services with the same files share a process until the last is closed", async () => {
  const service = (keyTab: string, configFile?: string) =>
    new KerberosService({ principal: "*", keyTab, configFile });
  const keyTab = import.meta.filename;
  const [first, second, ...others] = [
    service(keyTab),
    service(keyTab),
    service(keyTab, "krb5.conf"),
    service("other"),
  ];
  const helper = GssHelper.acquire({ KRB5_KTNAME: `FILE:${keyTab}` });
  await hasSettled(helper.call("load"));
  helper.release();
  first.close();
  first.close();
  expect(children[0]!.connected).toBe(true);
  second.close();
  expect(children[0]!.connected).toBe(false);
  await expect(helper.call("load")).rejects.toThrow("closed");
  for (const other of others) other.close();
});

test("the process inherits unset variables, and finished calls leave the limit of waiting bytes", async () => {
  const helper = GssHelper.acquire({ KRB5CCNAME: "limit", PATH: undefined });
  const token = "x".repeat(1024 * 1024);
  for (let at = 0; at < 66; at++) {
    const reply = helper.call("accept", token);
    expect(children[0]!.keepsParentAlive).toBe(true);
    children[0]!.reply(at, "done");
    expect(await reply).toBe("done");
  }
  helper.release();
  const { PATH, NODE_OPTIONS } = vi.mocked(childProcess.spawn).mock.lastCall![2].env!;
  expect([PATH, NODE_OPTIONS]).toEqual([process.env.PATH, ""]);
});
