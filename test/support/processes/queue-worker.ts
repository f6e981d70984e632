// Works on the queue /jobs, and tells the parent its sessions and completed jobs. A negative job kills the process.
import { connect } from "menagerie";
import { WorkerQueue } from "menagerie/recipes";

export type WorkerMessage = { readonly session: string } | { readonly handled: number };

const send = (message: WorkerMessage) => new Promise((resolve) => process.send!(message, resolve));
const zk = await connect(process.argv[2]!, { sessionTimeoutMs: 60_000, backoff: { initialMs: 5 } });
const sendSession = () => send({ session: zk.session!.id.toString() });
zk.on("session", sendSession);
await sendSession();
process.on("disconnect", () => process.exit());

const handle = async (job: number): Promise<void> => {
  // A healthy job takes more round trips, so those that start beside a poison job are running when it strikes.
  for (let trip = 0; trip < (job < 0 ? 20 : 30); trip++) await zk.exists("/");
  if (job < 0) process.kill(process.pid, "SIGKILL");
  await send({ handled: job });
};
new WorkerQueue<number>(zk, "/jobs", { onError() {} }).work(handle, {
  concurrency: 4,
  backoff: { initialMs: 1, maxMs: 1 },
});
