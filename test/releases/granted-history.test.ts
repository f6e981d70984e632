// The protections of moved data and of history, during a rolling upgrade from 0.11.0 and after its rollback.
import { expect, it, onTestFinished } from "vitest";
import { digestAcl } from "../../src/client/index.ts";
import type * as today from "../../src/server/index.ts";
import { runMenagerie } from "../support/cli/run-menagerie.ts";
import { releasedModules } from "../support/release/released-code.ts";
import { InProcessEnsemble } from "../support/servers/in-process-ensemble.ts";

const idOf = (user: string): string => `digest:${digestAcl(user, "pw")[0]!.id.id}`;
const GRANT = `rule add subtree /a history=${idOf("ann")}`;

it("a rule with history= opens nothing on 0.11.0, and every member keeps a team's data private", async () => {
  const release = await releasedModules<typeof today>("b19d27691", "server/index");
  const ensemble = await InProcessEnsemble.create(3, { "history.admitAllClients": "false" });
  onTestFinished(() => ensemble.end());
  const on = async (id: number, user: string, line: string) => {
    const server = `127.0.0.1:${ensemble.member(id).clientPort}`;
    const { code, out, err } = await runMenagerie([...line.split(" "), "--server", server], {
      variables: { MENAGERIE_AUTH: `${user}:pw` },
    });
    return { code, text: out + err };
  };
  const succeeds = async (id: number, user: string, line: string): Promise<string> => {
    const { code, text } = await on(id, user, line);
    expect(code, `${line} on ${id}: ${text}`).toBe(0);
    return text;
  };
  const restart = async (id: number, code?: typeof today): Promise<number> => {
    await ensemble.stop(id);
    await ensemble.untilServing();
    await (code ? ensemble.startRelease(id, code) : ensemble.start(id));
    return ensemble.untilServing();
  };
  const expectPrivate = async (...ids: number[]): Promise<void> => {
    for (const id of ids) {
      for (const line of ["get /a/db", "history / -R", "diff /a --from 1h"])
        expect((await on(id, "bob", line)).text, `${line} on ${id}`).not.toContain("s3cr3t");
      for (const command of ["copy", "move"])
        expect((await on(id, "root", `${command} /a/db /b`)).text).toContain("open to more clients");
    }
  };

  await Promise.all(ensemble.ids.map((id) => ensemble.startRelease(id, release)));
  const oldest = await ensemble.untilServing();
  const [first, second] = ensemble.ids.filter((id) => id !== oldest) as [number, number];
  await succeeds(first, "root", "acl set / auth::cdrwa,world:anyone:cdrw");
  await succeeds(first, "root", `rule add subtree /a read=${idOf("ann")}`);
  await succeeds(first, "ann", "create -p /a/db s3cr3t");

  await restart(first);
  expect(await restart(second)).toBe(oldest);
  expect((await on(first, "root", GRANT)).text).toContain("upgrade it first");

  // Another member leads from here on, and this one still runs 0.11.0.
  await restart(oldest, release);
  expect(await succeeds(first, "root", GRANT)).toContain(`no effect on server ${oldest}`);
  expect(await succeeds(oldest, "root", "rule list")).toMatch(/subtree \/a history=digest:ann:x/);
  for (const line of ["create /a/new", "delete /a/new"]) await succeeds(oldest, "ann", line);
  expect((await on(oldest, "ann", "undo /a/new --yes")).text).toContain("need an administrator");
  await succeeds(first, "ann", "undo /a/new --yes");
  await expectPrivate(oldest, first);
  const status = (await on(oldest, "root", "status")).text;
  expect(status).toMatch(/^menagerie doctor --server \S+ explains each finding/m);

  for (const id of [first, second]) await restart(id, release);
  await expectPrivate(first);
  expect(await succeeds(first, "root", "rule list")).toMatch(/^0 +enforced.*\n1 +damaged/m);
  expect((await on(first, "ann", "history /a -R")).text).toContain("need an administrator");
  await succeeds(first, "root", "rule remove 1");
  expect(await succeeds(first, "ann", "get /a/db")).toContain("s3cr3t");

  for (const line of ["delete /a/db", "rule remove 0"]) await succeeds(first, "root", line);
  expect((await on(first, "root", "undo /a/db --yes")).text).toContain("the removed rule 0 restricts");
});
