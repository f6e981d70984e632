import type { WatchScope } from "../../../src/monitor/types.ts";
import { Card } from "../../components/layout.tsx";
import { SessionLink } from "../../components/links.tsx";
import { call } from "../../state/api.ts";
import { usePoll } from "../../state/use-poll.ts";
import { count, plural } from "../../values/format.ts";

const SCOPES: Readonly<Record<WatchScope, string>> = {
  data: "its data",
  children: "its children",
  subtree: "a subtree that contains it",
};

/** The sessions that a change of this znode notifies. */
export function WatchersCard({ path }: { path: string }) {
  const list = usePoll(() => call("watchers", { path }), 4000, [path]).value;
  if (!list) return null;
  const { watchers, total, notes } = list;
  return (
    <Card
      title="Watchers"
      note={
        watchers.length < total ? `the first ${watchers.length} of ${count(total)}` : plural(total, "session")
      }
    >
      {total > 0 && (
        <ul class="list spread">
          {watchers.map(({ session, label, member, scopes }) => (
            <li key={`${member} ${session}`}>
              <SessionLink id={session} address={label} />
              <span class="muted">
                Watches {scopes.map((scope) => SCOPES[scope]).join(" and ")}, on {member}
              </span>
            </li>
          ))}
        </ul>
      )}
      {notes.map((note) => (
        <p key={note} class="card-foot">
          {note}
        </p>
      ))}
    </Card>
  );
}
