import { type Client, connect, op } from "menagerie";
import { text, unless } from "../example-context.ts";

/** Executes a task. The result becomes the task's status. */
export type Execute = (task: string) => Promise<string>;

/**
 * Starts a worker. It registers with an ephemeral znode in /workers and executes the tasks in /assign/NAME. It writes a
 * task's status and deletes the assignment in one transaction, so a task that has a status is never reassigned.
 */
export async function startWorker(servers: string, name: string, execute: Execute): Promise<Client> {
  const zk = await connect(servers);
  const directory = `/assign/${name}`;
  const run = async (path: string): Promise<void> => {
    const task = await zk.get(path).catch(unless("NONODE"));
    if (task === undefined) return;
    const status = `${await execute(text(task.data))} by ${name}`;
    await zk.multi([op.create(path.replace(directory, "/status"), { data: status }), op.delete(path)]);
  };
  await zk.ensurePath(directory);
  const watch = await zk.watch(directory, { mode: "persistent-recursive" });
  await zk.create(`/workers/${name}`, { mode: "ephemeral" });
  const work = async (): Promise<void> => {
    // Start with any tasks that an earlier worker of the same name left behind.
    for (const task of (await zk.children(directory)).children) await run(`${directory}/${task}`);
    for await (const event of watch) if (event.type === "created") await run(event.path);
  };
  // The loop runs until the client is closed.
  void work().catch(unless("ClosedError"));
  return zk;
}
