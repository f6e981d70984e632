// What the tools say about members whose clocks, backups, CAs or revocation lists differ.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { EnsembleMonitor } from "../../../src/monitor/ensemble-monitor.ts";
import { examineServers, observeServers } from "../../../src/monitor/health/examine-servers.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { TestCa, validDays } from "../../support/security/test-ca.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";
import { SteppedClock, WRONG_CLOCKS } from "../../support/wrong-clocks.ts";

const WAIT = { timeout: 30_000, interval: 200 };

async function create(entries: Record<string, string> = {}) {
  const ensemble = await InProcessEnsemble.create(3, {
    "admin.enableServer": "true",
    "admin.serverPort": "0",
    "admin.serverAddress": "127.0.0.1",
    "4lw.commands.whitelist": "srvr",
    ...entries,
  });
  onTestFinished(() => ensemble.end());
  return ensemble;
}

/** The problems of one condition: from the doctor by four-letter words, and from the dashboard by the AdminServers. */
async function problems(
  ensemble: InProcessEnsemble,
  id: string,
): Promise<[doctor: string, dashboard: string]> {
  await Promise.all(ensemble.ids.map((sid) => ensemble.server(sid).ready()));
  const memberOf = (sid: number, adminUrl?: string) => ({
    ...memberAt({ host: "127.0.0.1", port: ensemble.member(sid).clientPort, adminUrl }, {}),
    name: `zk${sid}`,
  });
  const observed = await observeServers(
    ensemble.ids.map((sid) => memberOf(sid)),
    async () => 1,
  );
  const dashboard = new EnsembleMonitor({
    members: async () =>
      ensemble.ids.map((sid) => memberOf(sid, `http://127.0.0.1:${ensemble.server(sid).adminPort}/commands`)),
  });
  return [
    examineServers(observed)
      .findings.find((each) => each.id === id)
      ?.problems.join(" ") ?? "",
    (await dashboard.overview(true)).findings.find((each) => each.id === id)?.parts?.details ?? "",
  ];
}

describe("backups", () => {
  it.each([true, false])("a member with a location of its own is reported (shared: %s)", async (isShared) => {
    const root = temporaryDirectory("backups");
    onTestFinished(() => rmSync(root, { recursive: true, force: true }));
    const entries = { "backup.to": join(root, "share"), "backup.interval": "1s" };
    const ensemble = await create({ ...entries, "4lw.commands.whitelist": "srvr,mntr" });
    await ensemble.start(1, 2);
    await ensemble.untilServing();
    if (!isShared) entries["backup.to"] = join(root, "own");
    await ensemble.startWith(3, {}, entries);
    const seriesOf = async (sid: number): Promise<number> => {
      const member = memberAt(
        { host: "127.0.0.1", port: ensemble.member(sid).clientPort, adminUrl: undefined },
        {},
      );
      return Number(/backup_newest_series\t(.*)/.exec(await member.word("mntr"))?.[1]);
    };
    await expect
      .poll(async () => (await Promise.all(ensemble.ids.map(seriesOf))).map(Math.sign), WAIT)
      .toEqual([1, 1, isShared ? 1 : 0]);
    const text = isShared ? "" : expect.stringMatching(/has the newest series \w{8}\. zk3 has no backups\.$/);
    await expect.poll(() => problems(ensemble, "backups-not-shared"), WAIT).toEqual([text, text]);
  });
});

describe("clocks", () => {
  it.each(WRONG_CLOCKS)(
    "a member whose clock is %s is reported until the correction",
    async (_, offsetFrom) => {
      const ensemble = await create();
      const clock = new SteppedClock();
      await ensemble.start(1, 2);
      await ensemble.untilServing();
      await ensemble.startWith(3, { clock });
      await ensemble.untilServing();
      clock.offsetMs = offsetFrom(Date.now());
      const relation = clock.offsetMs > 0 ? "365 days ahead of" : "[\\d,]+ days behind";
      const text = expect.stringMatching(new RegExp(`^The clock of zk3 is ${relation} that of zk[12]\\.$`));
      expect(await problems(ensemble, "clocks-differ")).toEqual([text, text]);
      clock.offsetMs = 4000;
      expect(await problems(ensemble, "clocks-differ")).toEqual(["", ""]);
    },
  );
});

describe("CAs and revocation lists", () => {
  it("a member is reported while it has loaded other ones, whatever their order and dates", async () => {
    const directory = temporaryDirectory("stores");
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const [ca, second] = [new TestCa(), new TestCa("Second")];
    const [stolen, lost] = [ca.issue("stolen"), ca.issue("lost")];
    const write = (sid: number, name: string, text: string): string => {
      writeFileSync(join(directory, `${name}-${sid}`), text);
      return join(directory, `${name}-${sid}`);
    };
    const ensemble = await create();
    const start = (sid: number, trusted: string) =>
      ensemble.startWith(
        sid,
        {},
        {
          secureClientPort: "0",
          secureClientPortAddress: "127.0.0.1",
          "client.certReload": "true",
          "ssl.keyStore.location": write(sid, "key", ca.issue(`server-${sid}`)),
          "ssl.trustStore.location": write(sid, "trust", trusted),
          "ssl.crl.location": write(sid, "crl", ca.revocationList([stolen], validDays(-sid, 60))),
        },
      );
    await Promise.all(
      [1, 2, 3].map((sid) => start(sid, sid === 1 ? second.pem + ca.pem : ca.pem + second.pem)),
    );
    await ensemble.untilServing();
    const reported = () => problems(ensemble, "trust-differs");
    const expectBoth = (pattern: RegExp) =>
      expect.poll(reported, WAIT).toEqual([expect.stringMatching(pattern), expect.stringMatching(pattern)]);
    expect(await reported()).toEqual(["", ""]);

    for (const sid of [1, 2]) write(sid, "crl", ca.revocationList([stolen, lost]));
    await expectBoth(
      /^zk1 has revocations with the checksum (\w+) in ssl.crl. zk2 .* \1 in ssl.crl. zk3 (?!.*\1)/,
    );
    write(3, "crl", ca.revocationList([lost, stolen]));
    await expectBoth(/^$/);

    write(3, "trust", ca.pem);
    await expectBoth(/zk3 has CAs with the checksum \w+ in ssl.trustStore/);
    const page = await (await fetch(`http://127.0.0.1:${ensemble.server(3).adminPort}/metrics`)).text();
    expect(page).toMatch(/^menagerie_shared_setting\{group="trust",key="ssl.trustStore",value="\w{12}"/m);
  });
});
