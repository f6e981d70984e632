import { type Client, connect } from "menagerie";
import type { ExampleContext } from "./example-context.ts";

/**
 * Joins a group and waits until it has `size` members. The member that completes the group creates a marker znode, so
 * the others proceed even if a member leaves before they have counted.
 */
async function joinAndWait(
  zk: Client,
  path: string,
  member: string,
  size: number,
  joined: () => void,
): Promise<void> {
  const complete = new Promise<void>((resolve, reject) => {
    zk.exists(`${path}-complete`, { watch: () => resolve() }).then((stat) => stat && resolve(), reject);
  });
  await zk.create(`${path}/${member}`, { mode: "ephemeral" });
  joined();
  const { children } = await zk.children(path);
  if (children.length >= size) await zk.ensurePath(`${path}-complete`);
  await complete;
}

export default async function barrierQueue({ servers, print }: ExampleContext): Promise<void> {
  await using host = await connect(servers);
  await host.create("/table");
  const players = ["north", "east", "south", "west"];
  const started: string[] = [];
  const games: Promise<void>[] = [];
  for (const [i, player] of players.entries()) {
    print(`${player} joins (${i + 1} of ${players.length}); ${started.length} have started`);
    const zk = await connect(servers);
    await new Promise<void>((joined) => {
      games.push(
        (async () => {
          await joinAndWait(zk, "/table", player, players.length, joined);
          started.push(player);
          await zk.close();
        })(),
      );
    });
  }
  await Promise.all(games);
  print(`the group is complete: ${started.sort().join(", ")} have started`);
}
