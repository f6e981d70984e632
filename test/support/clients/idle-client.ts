import { ServerOffer } from "../../../src/client/bulk/server-offer.ts";
import type { CallContext } from "../../../src/client/call-context.ts";
import { CallDispatcher } from "../../../src/client/call-dispatcher.ts";
import { Client } from "../../../src/client/client.ts";
import { FeedConnection } from "../../../src/client/feed/feed-connection.ts";
import { resolveOptions } from "../../../src/client/options.ts";
import { SharedConnection } from "../../../src/client/shared-connection.ts";
import { ManualPorts } from "../core/manual-ports.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";

const WHERE = { servers: [{ host: "idle", port: 1 }], chroot: "" };

/** A real client that never connects, so only the calls that the test overrides get a reply. */
export function idleClient(overrides: Overrides<Client> = {}): Client {
  return override(new Client(WHERE, resolveOptions({}), new ManualPorts()), overrides);
}

/** The parts behind such a client: its machine, host and policies. */
export function idleConnection(overrides: Overrides<SharedConnection> = {}): SharedConnection {
  return override(
    new SharedConnection(WHERE, resolveOptions({}), new ManualPorts(), () => idleClient()),
    overrides,
  );
}

/** What the compound calls of such a client get. */
export function callContext(overrides: Overrides<CallContext> = {}): CallContext {
  const shared = idleConnection();
  const { ports, updates, options: settings } = shared;
  const dispatcher = new CallDispatcher(shared, "");
  const offer = new ServerOffer(dispatcher, () => undefined, settings.replyBytesMax);
  return override<CallContext>(
    { client: idleClient(), dispatcher, offer, ports, updates, settings },
    overrides,
  );
}

/** Its second connection, for feeds and history. */
export function idleFeedConnection(overrides: Overrides<FeedConnection> = {}): FeedConnection {
  return override(new FeedConnection(new ManualPorts(), 1000, () => idleClient()), overrides);
}
