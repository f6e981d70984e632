import { OpCode } from "../../src/protocol/opcode.ts";
import { GetDataRequest } from "../../src/protocol/records/proto.ts";
import { frame, requestBytes, WireClient } from "../../test/support/clients/wire-client.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";

/** The shortest session timeout with the default tick. */
export const SHORT_MS = 4_000;
/** A session timeout that no trial reaches. */
export const LONG_MS = 600_000;

/** Opens sessions that send only what `begin` sends, and no pings. */
export async function openSessions(
  port: number,
  count: number,
  timeoutMs: number,
  begin: (session: WireClient, index: number) => unknown,
): Promise<WireClient[]> {
  const sessions: WireClient[] = [];
  await forEachIndex(count, 200, async (index) => {
    const session = await WireClient.connect(port, { timeoutMs });
    sessions.push(session);
    await begin(session, index);
  });
  return sessions;
}

/** Returns the frames of `times` identical getData requests. */
export function reads(path: string, watch: boolean, times: number): Buffer {
  const one = frame(requestBytes(1, OpCode.getData, GetDataRequest, { path, watch }));
  return Buffer.alloc(one.length * times, one);
}
