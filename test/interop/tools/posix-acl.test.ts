import { execSync } from "node:child_process";
import { expect, test } from "vitest";
import { CREATOR_ACL } from "../../../src/client/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { replaceFiles } from "../../../src/tools/certs/private-files.ts";
import { directoryWith, filesIn } from "../../support/cli/directories.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";

test.each(["chmod 600 a && setfacl -m u:4242:r a", "chmod 640 a && setfacl -dm u:4242:r ."])(
  "after %s, a replaced file has the same readers",
  async (setUp) => {
    await using server = await startTestServer();
    const zk = await server.connect({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
    const cwd = directoryWith({});
    const aclOf = (): string => execSync("getfacl -n a", { cwd, encoding: "utf8" });
    const exportApp = () =>
      runMenagerie([
        "export",
        "/app",
        "--dir",
        cwd,
        "--server",
        server.connectString,
        "--auth",
        "ann:s3cr3t",
      ]);
    await zk.create("/app");
    await zk.create("/app/a", { data: "old", acl: CREATOR_ACL });
    // An export replaces only its own files.
    await exportApp();
    execSync(setUp, { cwd });
    const before = aclOf();
    await zk.set("/app/a", "exported");
    await exportApp();
    expect([filesIn(cwd), aclOf()]).toEqual([{ a: "exported" }, before]);
    replaceFiles(cwd, { a: "key" });
    expect([filesIn(cwd), aclOf()]).toEqual([{ a: "key" }, before]);
  },
);
