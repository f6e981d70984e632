import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { expect } from "vitest";
import { loadConfig } from "../../../../src/config/load.ts";
import { SILENT_LOG, startServer } from "../../../../src/server/start-server.ts";
import type { FlagCases } from "../../../support/cli/flag-cases.ts";
import type { FlagWorld } from "../../../support/cli/flag-world.ts";
import { initLocalHosts } from "../../../support/ensemble/local-hosts.ts";
import { until } from "../../../support/until.ts";

const hostConfig = (t: FlagWorld): string => `${t.dir}/ensemble/127.0.0.1/zoo.cfg`;

function prints(flags: string, text: string, prepare?: (t: FlagWorld, apply: string) => unknown) {
  return async (t: FlagWorld): Promise<void> => {
    const { directory, PATH } = await initLocalHosts(t.dir, ["127.0.0.1"]);
    t.variables.PATH = PATH;
    const apply = `apply --dir ${t.dir} --dir ${directory}`;
    await prepare?.(t, apply);
    const { code, out, err } = await t.run(`${apply} ${flags}`);
    expect(`${out}${err}exit code ${code}`).toContain(text);
  };
}

async function serveWithChange(t: FlagWorld): Promise<void> {
  const server = await startServer(loadConfig(hostConfig(t)), { log: SILENT_LOG });
  t.after(() => server.close());
  await until("the server serves", () => server.view.isServing(), 40_000);
  appendFileSync(`${t.dir}/ensemble/zoo.cfg`, "maxClientCnxns=200\n");
}

function echoArguments(t: FlagWorld): void {
  appendFileSync(`${t.dir}/bin/menagerie`, 'echo "$@"\n');
}

export default {
  apply: {
    "--dir": prints("", "create the ensemble"),
    "--dry-run": prints("--dry-run", "exit code 0"),
    "--yes": prints("--yes", "Done", serveWithChange),
    "--edits": prints("--edits discard", "- snapCount=7", (t) =>
      appendFileSync(hostConfig(t), "snapCount=7\n"),
    ),
    "--ignore-commit": prints("--dry-run --ignore-commit", "exit code 0", async (t, apply) => {
      await serveWithChange(t);
      await t.run(`${apply} --yes`);
      const record = `${t.dir}/ensemble/change.json`;
      const change = JSON.parse(readFileSync(record, "utf8"));
      writeFileSync(record, JSON.stringify({ ...change, timeMs: change.timeMs + 1, commit: "a".repeat(40) }));
      writeFileSync(`${t.dir}/ensemble/.git`, "damaged");
      appendFileSync(`${t.dir}/ensemble/zoo.cfg`, "snapCount=7000\n");
      expect((await t.run(`${apply} --dry-run`)).err).toContain("--ignore-commit");
    }),
    "--replace-cas": prints("--replace-cas", "will be replaced"),
    "--retire-cas": prints("--recreate empty --retire-cas", "tls/keystore.pem: replaced", (t, apply) =>
      t.run(`${apply} --replace-cas --yes --timeout 1`),
    ),
    "--recreate": prints("--recreate backup", "from the newest backup"),
    "--from": prints("--recreate backup --from /source", "restore /source", echoArguments),
    "--branch": prints("--recreate backup --branch zk9", "--branch zk9", echoArguments),
    "--keep-sessions": prints(
      "--recreate backup --keep-sessions",
      "--dry-run --keep-sessions",
      echoArguments,
    ),
    "--print-origin": prints("--print-origin", "status of the other hosts"),
    "--skip": prints("--skip 1", "leaves no host"),
    "--timeout": prints("--yes --timeout 1.1 --timeout 1", "within 1 s"),
    async "--settle"(t) {
      await prints("--yes --settle 7", "Done", serveWithChange)(t);
      expect(t.pauses).toContain(7000);
    },
  },
} satisfies FlagCases;
