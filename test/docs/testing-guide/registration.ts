import type { Client } from "menagerie";

/** Keeps a program registered at `path` for as long as it runs, even after its session expires. */
export async function keepRegistered(zk: Client, path: string, address: string): Promise<void> {
  const register = () => zk.create(path, { data: address, mode: "ephemeral" });
  await register();
  zk.on("session", () => void register());
}
