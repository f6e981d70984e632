import { type AddressInfo, Server, Socket } from "node:net";

/** The defaults of the product, such as 2181 and 8080, are below this, and the ports of `freePort` are above it. */
const FIRST_TEST_PORT = 10_000;

/**
 * Lets this process connect only to TCP ports on which it has listened, and listen on no default port. Code that has
 * lost an address then fails, instead of reaching a real server. Returns the function that ends this.
 */
export function confineToOwnPorts(): () => void {
  const own = new Set<number>();
  const { connect } = Socket.prototype;
  const { listen } = Server.prototype;
  const portOf = (first: unknown): number =>
    Number(typeof first === "object" ? (first as { port?: unknown } | null)?.port : first);

  Server.prototype.listen = function (this: Server, ...args: unknown[]) {
    const port = portOf(args[0]);
    if (port > 0 && port < FIRST_TEST_PORT) {
      process.nextTick(() => this.emit("error", refusal("EADDRINUSE", port)));
      return this;
    }
    this.prependOnceListener("listening", () => own.add((this.address() as AddressInfo).port));
    return Reflect.apply(listen, this, args);
  };

  Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
    // `net.connect` passes its arguments as one array.
    const [first, second] = args.flat() as [{ host?: string }, unknown];
    const port = portOf(first);
    const host = first.host ?? (typeof second === "string" ? second : "localhost");
    if (Number.isNaN(port) || (own.has(port) && /^(localhost|127\.|::1$)/.test(host)))
      return Reflect.apply(connect, this, args);
    process.nextTick(() => this.destroy(refusal("ECONNREFUSED", port)));
    // Writes wait for the connection, as they do for a real one.
    return Object.assign(this, { connecting: true });
  };

  return () => {
    Socket.prototype.connect = connect;
    Server.prototype.listen = listen;
  };
}

function refusal(code: string, port: number): Error {
  return Object.assign(new Error(`${code}: port ${port} does not belong to this test`), { code });
}
