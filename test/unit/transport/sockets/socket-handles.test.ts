import { Server } from "node:net";
import { describe, expect, test, vi } from "vitest";
import { readDecrypted } from "../../../../src/transport/sockets/decrypted-reader.ts";
import { acceptHandles } from "../../../../src/transport/sockets/tcp-handle.ts";
import { usesPlainStreams } from "../../../support/machine.ts";
import { override } from "../../../support/override.ts";
import { FakeSocket } from "../../../support/transport/fake-socket.ts";

describe.skipIf(usesPlainStreams())("the paths past Node's streams", () => {
  test.each([
    [5, 0, true],
    [5, -24, false],
    [-1, 0, false],
  ])("take a connection with descriptor %i and status %i: %s", (fd, status, isTaken) => {
    const [usual, accepted] = [vi.fn(), vi.fn()];
    const methods = "onread useUserBuffer readStart readStop getpeername setNoDelay setKeepAlive close".split(
      " ",
    );
    const _handle = {
      ...Object.fromEntries(methods.map((name) => [name, vi.fn()])),
      fd,
      bytesRead: 0,
      onconnection: usual,
    };
    acceptHandles(Object.assign(new Server(), { _handle }), accepted).emit("listening");
    _handle.onconnection(status, {});
    expect([accepted, usual].map(({ mock }) => mock.calls.length)).toEqual(isTaken ? [1, 0] : [0, 1]);
  });

  test("leave a TLS socket to its stream if data waits there", () => {
    const socket = Object.assign(override(new FakeSocket(), { readableLength: 1 }), {
      [Symbol("kBuffer")]: null,
      [Symbol("kBufferCb")]: null,
      _handle: { useUserBuffer() {} },
    });
    const received = vi.fn();
    readDecrypted(socket, received).emit("data", Buffer.of(7));
    expect(received.mock.calls).toEqual([[Buffer.of(7)]]);
  });
});
