import { connect } from "menagerie";
import { WorkerQueue } from "menagerie/recipes";
import type { ExampleContext } from "./example-context.ts";

export default async function fifoQueue({ servers, print }: ExampleContext): Promise<void> {
  await using zk = await connect(servers);
  const orders = new WorkerQueue<{ item: string }>(zk, "/orders");
  for (const item of ["bread", "milk", "caviar"]) await orders.put({ item });

  const stock = new Set(["bread", "milk"]);
  await using worker = orders.work(
    ({ item }, { attempt }) => {
      print(`attempt ${attempt}: ${item}`);
      if (!stock.has(item)) throw new Error("out of stock");
    },
    { attemptsMax: 3, backoff: { initialMs: 10 } },
  );
  // These failures are expected. Without a listener, they would be logged.
  worker.on(() => {});
  await orders.drained();

  stock.add("caviar");
  for (const { id, value, error } of await orders.deadLetters()) {
    print(`retrying the dead letter for ${value?.item}, which was ${error}`);
    await orders.retry(id);
  }
  await orders.drained();
}
