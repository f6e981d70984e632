import type { ConnectionEnd, ConnectionOptions, LinkEndpoints } from "./connection-end.ts";
import type { TcpLimits } from "./tcp/tcp-endpoint.ts";
import { TcpSocket } from "./tcp/tcp-socket.ts";
import { VirtualLink } from "./virtual-link.ts";

interface Options extends ConnectionOptions {
  /** With limits, the kernels at both ends are simulated too, which takes several times as many events. */
  readonly limits: TcpLimits | undefined;
  /** Called when both ends are gone. */
  readonly over: (connection: VirtualConnection) => void;
}

/** A connection between two machines. Each end may learn late, or never, that the other end has closed. */
export class VirtualConnection {
  readonly info: LinkEndpoints;
  readonly dialer: ConnectionEnd;
  readonly acceptor: ConnectionEnd;

  constructor(options: Options) {
    const { info, limits, over } = options;
    const gone = (): void => {
      if (this.dialer.isGone && this.acceptor.isGone) over(this);
    };
    const end = (isDialer: boolean): ConnectionEnd =>
      limits === undefined
        ? new VirtualLink(options, isDialer, gone)
        : new TcpSocket(options, limits, isDialer, gone);
    this.info = info;
    this.dialer = end(true);
    this.acceptor = end(false);
    this.dialer.attach(this.acceptor);
    this.acceptor.attach(this.dialer);
  }

  /** Breaks the connection. Data in flight is lost, and both sides notice soon. */
  reset(): void {
    this.dialer.break("the connection was reset");
    this.acceptor.break("the connection was reset");
  }

  /** Retransmits pending data after a cut path has been restored. */
  sendAgain(): void {
    this.dialer.sendAgain();
    this.acceptor.sendAgain();
  }
}
