import { connect } from "menagerie";
import type { ExampleContext } from "./example-context.ts";
import { submit } from "./master-worker/client.ts";
import { Master } from "./master-worker/master.ts";
import { startWorker } from "./master-worker/worker.ts";

const shout = async (task: string): Promise<string> => task.toUpperCase();

/** Runs a master, workers and a client. A worker fails in the middle of a task, and later the master stops too. */
export default async function masterWorker({ servers, print }: ExampleContext): Promise<void> {
  const master = await Master.start(servers);
  await using client = await connect(servers);

  print("a client submits two tasks; there is no worker yet");
  const early = [await submit(client, "wash"), await submit(client, "rinse")];
  print("worker w1 starts");
  const w1 = await startWorker(servers, "w1", shout);
  for (const task of early) print(`  ${task.name}: ${await task.status}`);

  print("w1 stops; w2 starts, takes a task and fails before finishing it");
  await w1.close();
  const begun = new Promise<() => void>((resolve) => {
    void startWorker(servers, "w2", () => new Promise(() => {})).then((w2) => resolve(() => void w2.close()));
  });
  const crash = await begun;
  const orphan = await submit(client, "dry");
  await assigned(client, "w2", orphan.name);
  print(`  ${orphan.name} is assigned to w2`);
  crash();
  print("worker w3 starts");
  await using _w3 = await startWorker(servers, "w3", shout);
  print(`  ${orphan.name}: ${await orphan.status}`);

  print("the master stops; a task waits for the next master");
  await master.stop();
  const waiting = await submit(client, "fold");
  const next = await Master.start(servers);
  print(`  ${waiting.name}: ${await waiting.status}`);
  await next.stop();
  print(`tasks left: ${(await client.children("/tasks")).children.length}`);
}

/** Resolves when the master has given the task to the worker. */
async function assigned(
  zk: Awaited<ReturnType<typeof connect>>,
  worker: string,
  task: string,
): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    zk.exists(`/assign/${worker}/${task}`, { watch: () => resolve() }).then(
      (stat) => stat && resolve(),
      reject,
    );
  });
}
