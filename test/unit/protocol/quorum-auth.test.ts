import { expect, test } from "vitest";
import {
  AUTH_TOKEN_BYTES_MAX,
  AuthStatus,
  decodeAuthStep,
  encodeAuthStep,
} from "../../../src/protocol/quorum-auth.ts";

test.each([undefined, 0, 1, AUTH_TOKEN_BYTES_MAX])(
  "a step with a token of %s bytes is decoded once it is complete",
  (length) => {
    const packet = Buffer.from(
      encodeAuthStep({ status: AuthStatus.error, token: length === undefined ? null : Buffer.alloc(length) }),
    );
    for (const end of [0, 7, 8, 15, -1]) expect(decodeAuthStep(packet.subarray(0, end))).toBeUndefined();
    const [{ status, token }, used] = decodeAuthStep(Buffer.concat([packet, packet]))!;
    expect([status, token?.length, used]).toEqual([AuthStatus.error, length, packet.length]);
  },
);
