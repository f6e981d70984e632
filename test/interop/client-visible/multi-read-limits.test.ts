import { expect, it } from "vitest";
import { connect, op } from "../../../src/client/index.ts";
import { type ServerKind, startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

it.each<ServerKind>(["menagerie", ...inFullTier("apache-3.10")])(
  "%s enforces the configured limits of multiRead",
  async (kind) => {
    const config = { "multiRead.maxOps": 3, "multiRead.maxResponseBytes": 15 };
    await using server = await startServerProcess(kind, { config });
    await using zk = await connect(server.address);
    await zk.create("/a", { data: "0123456789" });
    await zk.create("/a/b", { data: "x" });
    const fitting = [op.get("/a"), op.children("/a")];
    expect(await zk.multiRead([...fitting, op.get("/missing")])).toHaveLength(3);
    for (const more of [[op.get("/a/b")], [op.get("/missing"), op.get("/missing")]])
      await expect(zk.multiRead([...fitting, ...more])).rejects.toMatchObject({ code: "BADARGUMENTS" });
    expect(await zk.multiRead(fitting)).toHaveLength(2);
  },
);
