import type { ServerTree } from "../../support/data/server-tree.ts";
import type { JavaProcess } from "./java-process.ts";

/** A cluster of two nodes that keeps records in named stores (topics, collections), with a replica on each node. */
export interface Application {
  /** The znode under which each node registers an ephemeral child. */
  readonly registry: string;
  /** Every JVM started so far. The scenario kills them at its end. */
  readonly processes: readonly JavaProcess[];
  /** Resolves when both nodes are serving. */
  start(connectString: string, directory: string): Promise<void>;
  create(store: string): Promise<void>;
  /** Resolves only if the application acknowledged every record. */
  write(store: string, records: readonly string[]): Promise<void>;
  /** Every record of the store, in any order. */
  read(store: string): Promise<string[]>;
  /** Shuts down the node that was elected to coordinate, and resolves when the other one has taken over. */
  replaceCoordinator(readTree: () => Promise<ServerTree>): Promise<void>;
}
