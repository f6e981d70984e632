// Mistakes with files and directories, after which Apache serves all acknowledged data.
import type { Drill } from "../drill.ts";
import { USUAL_DIRECTORY } from "../site/drill-server.ts";

export const DRILLS: readonly Drill[] = [
  {
    name: "wrong-datadir",
    summary:
      "An ensemble is migrated with a wrong dataDir, comes up empty, and is corrected by a rolling restart.",
    product: "apache-3.9",
    async run(op) {
      await op.restart(await op.leader());
      await op.write(280);
      await op.pauseLoad();
      await op.stop();
      op.use("subject");
      for (const server of op.members) server.useDirectory("mistaken");
      await op.start();
      await op.rollingRestart((server) => server.useDirectory(USUAL_DIRECTORY));
    },
  },
];
