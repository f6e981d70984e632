import type { ComponentChildren } from "preact";
import type { Quota, ZnodeChange, ZnodeStat } from "../../../src/dashboard/shared/api.ts";
import { Badge, Card, Facts } from "../../components/layout.tsx";
import { PathLink, SessionLink, Text } from "../../components/links.tsx";
import { Notice } from "../../components/states.tsx";
import { call } from "../../state/api.ts";
import { useAddresses } from "../../state/use-addresses.ts";
import { usePoll } from "../../state/use-poll.ts";
import { about } from "../../state/visitor.ts";
import { describeAcl } from "../../values/acl-description.ts";
import { bytes, count, dateAndTime, plural } from "../../values/format.ts";

/** The session that wrote the present data, if the server recorded that change. */
function useAuthor(path: string, mzxid: string): string | null | undefined {
  const isRecorded = about.value?.isEmbedded;
  const load = async (known?: { cursor?: number; changes: readonly ZnodeChange[] }) => {
    if (!isRecorded) return { changes: [] };
    const { cursor, changes } = await call("changes", { path, after: known?.cursor });
    return { cursor, changes: [...(known?.changes ?? []), ...changes].slice(-1000) };
  };
  return usePoll(load, 5000, [mzxid, isRecorded]).value?.changes.find(({ zxid }) => zxid === mzxid)?.session;
}

/** The Stat in words, each line with ZooKeeper's own fields. */
export function StatCard({ path, stat }: { path: string; stat: ZnodeStat }) {
  const author = useAuthor(path, stat.mzxid);
  const addresses = useAddresses([stat.owner, author]);
  const link = (id: string) => <SessionLink id={id} address={addresses[id]} />;
  const line = (content: ComponentChildren, ...fields: (keyof ZnodeStat)[]) => (
    <>
      <span>{content}</span>
      <code>{fields.map((field) => `${field} ${stat[field]}`).join(" · ")}</code>
    </>
  );
  const times = (number: number): string => (number === 1 ? "once" : plural(number, "time"));
  return (
    <Card title="Stat">
      <Facts
        facts={{
          Lifetime: stat.owner === null ? "Persistent" : <span>Ephemeral, owned by {link(stat.owner)}</span>,
          Created: line(stat.ctime === 0 ? "Built in" : dateAndTime(stat.ctime), "czxid"),
          Data: line(
            stat.mzxid === stat.czxid ? "Never changed" : `Changed ${dateAndTime(stat.mtime)}`,
            "version",
            "mzxid",
          ),
          "Written by": author && link(author),
          Children: line(stat.numChildren === 0 ? "None" : count(stat.numChildren), "cversion", "pzxid"),
          ACL: line(stat.aversion <= 0 ? "Never changed" : `Changed ${times(stat.aversion)}`, "aversion"),
        }}
      />
    </Card>
  );
}

/** Who may do what. */
export function AclCard({ acl, action }: { acl: readonly string[]; action: ComponentChildren }) {
  return (
    <Card title="Permissions" actions={action}>
      <ul class="list spread">
        {acl.map((entry) => {
          const { who, may } = describeAcl(entry);
          return (
            <li key={entry}>
              <span>
                <strong>
                  <Text>{who}</Text>
                </strong>{" "}
                {may}.
              </span>
              <code>
                <Text>{entry}</Text>
              </code>
            </li>
          );
        })}
      </ul>
    </Card>
  );
}

/** How much of each limit is used. */
export function QuotaCard({
  quota: { path, limits, used, isEnforced },
  action,
}: {
  quota: Quota;
  action: ComponentChildren;
}) {
  const gauge = (name: string, value: number, limit: number, format: typeof count) => ({
    [name]: limit >= 0 && (
      <>
        <span>
          {format(value)} of {format(limit)} {value > limit && <Badge tone="bad">Exceeded</Badge>}
        </span>
        <progress aria-label={name} value={value} max={limit} />
      </>
    ),
  });
  return (
    <Card title="Quota" note={<PathLink path={path} />} actions={action}>
      {isEnforced === false && (
        <Notice tone="warn">This quota is not enforced. Set enforceQuota=true on all servers.</Notice>
      )}
      <Facts
        facts={{
          ...gauge("Znodes, soft", used.count, limits.count, count),
          ...gauge("Znodes, hard", used.count, limits.countHardLimit, count),
          ...gauge("Bytes, soft", used.bytes, limits.bytes, bytes),
          ...gauge("Bytes, hard", used.bytes, limits.byteHardLimit, bytes),
        }}
      />
    </Card>
  );
}
