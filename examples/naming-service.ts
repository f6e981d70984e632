import { type Client, connect, KeeperError } from "menagerie";
import { type ExampleContext, text } from "./example-context.ts";

/** Registers a name that nobody else has. False when it is taken. */
async function register(zk: Client, name: string, address: string): Promise<boolean> {
  try {
    await zk.create(`/names/${name}`, { data: address });
    return true;
  } catch (error) {
    if (error instanceof KeeperError && error.code === "NODEEXISTS") return false;
    throw error;
  }
}

async function lookUp(zk: Client, name: string): Promise<string> {
  return text((await zk.get(`/names/${name}`)).data);
}

/** Returns a unique number, taken from the name of a sequential znode. */
async function uniqueNumber(zk: Client): Promise<number> {
  const { path } = await zk.create("/numbers/n-", { mode: "persistent-sequential" });
  // The server keeps the counter in the parent, so the znode itself is no longer needed.
  await zk.delete(path);
  return Number(path.slice("/numbers/n-".length));
}

export default async function namingService({ servers, print }: ExampleContext): Promise<void> {
  await using zk = await connect(servers);
  await using other = await connect(servers);
  await zk.create("/names");
  await zk.create("/numbers");

  print(`printer registered: ${await register(zk, "printer", "10.0.0.7:631")}`);
  print(`printer registered by another program: ${await register(other, "printer", "10.0.0.8:631")}`);
  print(`mail registered by another program: ${await register(other, "mail", "10.0.0.9:25")}`);
  print(`printer is ${await lookUp(other, "printer")}`);
  const { children } = await zk.children("/names");
  print(`names: ${children.sort().join(", ")}`);

  const numbers = await Promise.all([zk, other, zk, other, zk, other].map(uniqueNumber));
  print(`two programs took ${numbers.length} numbers, ${new Set(numbers).size} different ones`);
  print(`next: ${await uniqueNumber(zk)}`);
}
