import { Duplex } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { localClient } from "../../../src/client/local-client.ts";
import { nextTurn } from "../../support/held-calls.ts";

const silentStream = () => new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() });

test.each<[string, (stream: Duplex) => unknown]>([
  ["ends", (stream) => stream.push(null)],
  ["is destroyed", (stream) => stream.destroy()],
  ["fails", (stream) => stream.destroy(new Error("reset"))],
])("a stream that %s counts as a failed connection", async (_, end) => {
  const stream = silentStream();
  const zk = await new Promise<ReturnType<typeof localClient>>((resolve) => {
    const client = localClient(() => {
      resolve(client);
      return stream;
    }, {});
  });
  onTestFinished(() => zk.close());
  end(stream);
  await nextTurn();
  expect([zk.connectionFailures.length, stream.destroyed]).toEqual([1, true]);
});

test("a client that is closed while it dials opens no stream", async () => {
  const open = vi.fn(silentStream);
  const zk = localClient(open, {});
  await new Promise((resolve) => process.nextTick(resolve));
  await zk.close();
  await nextTurn();
  expect(open).not.toHaveBeenCalled();
});
