// A bare server that measures the platform's upper bound, started by ceiling.ts. It listens on two ports: for the
// first, the main thread writes the log, and for the second, the thread pool does. Which is faster depends on the disk
// and the load.
import { FrameSplitter } from "../load/frame-splitter.ts";
import { HandleSocket, listen, type TcpHandle } from "../load/handle-socket.ts";
import { BareConnection } from "./bare-connection.ts";
import { BareMember, LEADER } from "./bare-member.ts";
import { type BareLog, type DurableWrite, GroupCommit } from "./group-commit.ts";
import { RingFile } from "./ring-file.ts";

/** The process's JSON argument. Each list has one port per log write mode. */
export interface BareServerArgs {
  readonly clientPorts: readonly number[];
  /** For a member of an ensemble, its number and where the leader listens. The leader must be started first. */
  readonly member: { readonly id: number; readonly quorumPorts: readonly number[] } | undefined;
}

function acceptFollowers(port: number): Promise<TcpHandle[]> {
  const handles: TcpHandle[] = [];
  return new Promise((resolve) => {
    listen(port, (handle) => {
      if (handles.push(handle) === 2) resolve(handles);
    });
  });
}

async function join(id: number, quorumPort: number, write: DurableWrite): Promise<BareLog> {
  const peers = id === LEADER ? await acceptFollowers(quorumPort) : [quorumPort];
  const sockets = peers.map((peer) => {
    const packets = new FrameSplitter((bytes, at, end) => member.receive(bytes, at, end));
    return new HandleSocket(peer, {
      received(bytes, count) {
        packets.push(bytes, count);
        member.release();
      },
      // Two servers would be faster than three, so a member exits when it loses a peer.
      closed: () => process.exit(1),
    });
  });
  const member = new BareMember(id, sockets, write);
  return member;
}

const place: BareServerArgs = JSON.parse(process.argv[2]!);
const file = new RingFile(process.cwd());

async function serve(way: number, write: DurableWrite): Promise<void> {
  const { member, clientPorts } = place;
  const log = member ? await join(member.id, member.quorumPorts[way]!, write) : new GroupCommit(write);
  listen(clientPorts[way]!, (handle) => new BareConnection(handle, log));
}

void serve(0, (bytes, done) => {
  file.writeBlocking(bytes);
  done();
});
void serve(1, (bytes, done) => file.writeInPool(bytes, done));
console.log("started");
