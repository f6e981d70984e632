import { OpCode } from "../../protocol/opcode.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import type { CreateOptions } from "../call-options.ts";
import { createCall, withOwnData } from "../create-call.ts";
import { Call } from "../machine/call.ts";
import { hasCode, NOT_OFFERED, type ServerOffer } from "./server-offer.ts";

/**
 * Creates a znode unless it exists. It does not wait to learn what the server offers, so the call keeps its place among
 * the application's other calls. `serverPath` includes the chroot.
 */
export function createIfAbsent(
  dispatcher: CallDispatcher,
  offer: ServerOffer,
  serverPath: string,
  options: CreateOptions,
): Promise<void> {
  return dispatcher.retries.run("idempotent", withOwnData(options), (limits) =>
    createOnce(dispatcher, offer, serverPath, limits),
  );
}

async function createOnce(
  dispatcher: CallDispatcher,
  offer: ServerOffer,
  serverPath: string,
  options: CreateOptions,
): Promise<void> {
  const create = createCall(serverPath, options);
  if (offer.has(OpCode.createIfNotExists)) {
    const { data, acl, number } = create;
    const call = new Call(OpCode.createIfNotExists, serverPath, { data, acl, number });
    if ((await offer.submit(call, options)) !== NOT_OFFERED) return;
  }
  try {
    await dispatcher.submit(create, options);
  } catch (error) {
    if (!hasCode(error, "NODEEXISTS")) throw error;
  }
}
