import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { dial } from "../../../src/transport/dialer.ts";

it("a link keeps the order of its writes while the kernel takes only a part of them", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const sent: Buffer[] = [];
  const write = (length: number): void => {
    sent.push(randomBytes(length));
    link.write(sent.at(-1)!);
  };
  const link = dial(
    { host: "127.0.0.1", port },
    { opened: () => write(8_000_000), received() {}, closed() {} },
  );
  onTestFinished(() => link.close());
  const [peer] = await once(server, "connection");
  const arrived: Buffer[] = [];
  const lengthOf = (parts: Buffer[]): number => parts.reduce((sum, part) => sum + part.length, 0);
  for await (const chunk of peer) {
    // Each read makes room in the kernel, into which a small write could jump ahead of the large one.
    if (arrived.push(chunk) < 100) write(10);
    if (lengthOf(arrived) >= lengthOf(sent)) break;
  }
  expect(Buffer.concat(arrived).equals(Buffer.concat(sent))).toBe(true);
});
