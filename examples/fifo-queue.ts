import { connect } from "menagerie";
import { WorkerQueue } from "menagerie/recipes";
import type { ExampleContext } from "./example-context.ts";

export default async function fifoQueue({ servers, print }: ExampleContext): Promise<void> {
  await using zk = await connect(servers);
  const orders = new WorkerQueue<{ item: string }>(zk, "/orders", { onError: () => {} });
  for (const item of ["bread", "milk", "caviar"]) await orders.put({ item });

  const stock = new Set(["bread", "milk"]);
  await using _worker = orders.work(
    ({ item }, { attempt }) => {
      print(`attempt ${attempt}: ${item}`);
      if (!stock.has(item)) throw new Error("out of stock");
    },
    { attemptsMax: 3, backoff: { initialMs: 10 } },
  );
  await orders.drained();

  stock.add("caviar");
  for (const { id, value, error } of await orders.deadLetters()) {
    print(`retrying the dead letter for ${value?.item}, which was ${error}`);
    await orders.retry(id);
  }
  await orders.drained();
}
