import { describe, expect, test, vi } from "vitest";
import { AbortedError } from "../../../../src/client/errors.ts";
import { type LiveConfigOptions, liveConfig } from "../../../../src/recipes/caches/live-config.ts";
import { jsonCodec } from "../../../../src/recipes/shared/codecs.ts";
import { directoryWith } from "../../../support/cli/directories.ts";
import { hasSettled } from "../../../support/held-calls.ts";
import { advance, valueOrError } from "../../../support/recipes/instant-server.ts";
import { atOnce, observedServer } from "../../../support/recipes/instant-steps.ts";

test.each([0, false, "", null])("the default %j replaces an invalid value only on request", async (value) => {
  const { zk } = await observedServer();
  await zk.create("/c", { data: "{" });
  await expect(liveConfig(zk, "/c", { default: value })).rejects.toThrow("the data is not JSON");
  expect(await liveConfig(zk, "/c", { default: value, onInvalid: "default", onError() {} })).toMatchObject({
    value,
    source: "default",
    error: { path: "/c" },
  });
});

test("an empty cache file is no error, and a rejected start stops following", async () => {
  const {
    zk,
    reports: { onError },
  } = await observedServer();
  await expect(
    liveConfig(zk, "/c", { cacheFile: `${directoryWith({ file: "" })}/file`, onError }),
  ).rejects.toThrow("missing or empty");
  const get = vi.spyOn(zk, "get");
  await zk.create("/c");
  await advance();
  expect([get.mock.calls, onError.mock.calls]).toEqual([[], []]);
});

describe("a start with a cache file and without servers", () => {
  async function start(options: LiveConfigOptions<unknown>) {
    const { zk, link } = await observedServer();
    link.cut();
    const decode = vi.fn();
    const isRead = new Promise((resolve) =>
      decode.mockImplementation(() => {
        resolve(true);
        return 1;
      }),
    );
    const config = valueOrError(
      liveConfig(zk, "/c", {
        ...options,
        codec: { ...jsonCodec(), decode },
        cacheFile: `${directoryWith({ file: "1" })}/file`,
        onError() {},
      }),
    );
    await isRead;
    return { config };
  }

  test.each([
    [500, 500],
    [60_000, 2000],
  ])("with deadlineMs: %i uses the file after %i ms", async (deadlineMs, waitMs) => {
    const { config } = await start({ deadlineMs });
    await advance(waitMs - 1);
    expect(await hasSettled(config)).toBe(false);
    await advance(1);
    expect(await atOnce(config)).toMatchObject({ value: 1, source: "file" });
  });

  test("can be aborted", async () => {
    const stop = new AbortController();
    const { config } = await start({ signal: stop.signal });
    stop.abort();
    await advance(2000);
    expect(await atOnce(config)).toBeInstanceOf(AbortedError);
  });
});
