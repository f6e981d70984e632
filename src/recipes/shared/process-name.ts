// The defaults of the options by which people recognise a process in a recipe's znodes.
import { hostname } from "node:os";
import type { Client } from "../../client/index.ts";

/** A longer name would not fit into every recipe's record, and servers get no more of it either. */
const NAME_LENGTH_MAX = 128;

/** The client's `name`, or "" if it has none. A test's stub may have anything in its place. */
export function clientName({ recipeName }: Client): string {
  return typeof recipeName === "string" ? recipeName.slice(0, NAME_LENGTH_MAX).toWellFormed() : "";
}

/** The replicas of a service often share the client's name, so it only precedes an id that tells them apart. */
export function withClientName(client: Client, id: string): string {
  const name = clientName(client);
  return name === "" ? id : `${name}@${id}`;
}

export function processName(client: Client): string {
  return withClientName(client, `${hostname()}:${process.pid}`);
}
