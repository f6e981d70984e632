import {
  contenderOf,
  curatorSemaphore,
  heldLeases,
  type SemaphoreLayout,
  semaphoreOfLease,
  semaphoreOfQueue,
} from "../../src/monitor/sessions/contenders.ts";
import { count } from "../values/format.ts";
import { childOf, nameOf, parentOf } from "../values/paths.ts";
import { first, queueState, type Reader, type ViewedZnode, type ZnodeViewer } from "./viewer.ts";

function layoutByNames({ path, children }: ViewedZnode): SemaphoreLayout | undefined {
  if (children.includes("leases")) return curatorSemaphore(path);
  const [name] = children;
  if (name === undefined) return undefined;
  return contenderOf(name) === undefined ? semaphoreOfLease(childOf(path, name)) : semaphoreOfQueue(path);
}

/** The semaphore that this znode is, or is a part of. */
export async function semaphoreAt(place: ViewedZnode, reader: Reader): Promise<SemaphoreLayout | undefined> {
  const layout = layoutByNames(place);
  if (layout === undefined) return undefined;
  const { path, leases, queue } = layout;
  // kazoo's leases have no name of their own, so its inner lock is the proof. That of Curator is deleted when it is empty.
  const isSemaphore =
    leases === path
      ? (await reader.read(parentOf(queue)!, [nameOf(queue)])).length > 0
      : (await reader.children(leases)).some(
          (name) => semaphoreOfLease(childOf(leases, name))?.path === path,
        );
  return isSemaphore ? layout : undefined;
}

/** Semaphores in Curator's and kazoo's layouts. The table is the same at each of their znodes. */
export const semaphore: ZnodeViewer = {
  title: "Semaphore",
  empty: "No holder",
  matches: (place) => layoutByNames(place) !== undefined,
  async load(place, reader) {
    const columns = ["State", "Client", "Znode", "Since", "Data"];
    const layout = await semaphoreAt(place, reader);
    if (layout === undefined) return { summary: "", columns, rows: [], total: 0 };
    const leaseNames = await reader.children(layout.leases);
    const queue = (await reader.children(layout.queue))
      .flatMap((name) => contenderOf(name) ?? [])
      .sort((a, b) => a.sequence - b.sequence);
    const [leases, waiters] = await Promise.all([
      reader.read(layout.leases, first(leaseNames)),
      reader.read(
        layout.queue,
        first(queue).map(({ name }) => name),
      ),
    ]);
    const next = waiters[0]?.stat;
    const holders = heldLeases(
      leases.sort((a, b) => Number(BigInt(a.stat.czxid) - BigInt(b.stat.czxid))),
      ({ stat }) => stat.owner === next?.owner && BigInt(stat.czxid) > BigInt(next.czxid),
    );
    const holderCount = holders.length + leaseNames.length - first(leaseNames).length;
    return {
      summary: `${count(holderCount)} holding, ${count(queue.length)} waiting`,
      columns,
      total: holderCount + queue.length,
      rows: first([...holders, ...waiters]).map(({ path, stat, text }, index) => [
        queueState(index, holders.length),
        { session: stat.owner },
        { text: index < holders.length ? "lease" : "request", path },
        { since: stat.ctime },
        text,
      ]),
    };
  },
};
