import { useMemo, useRef } from "preact/hooks";
import { Notice } from "../../components/states.tsx";
import { LoadingCard, TableCard } from "../../components/table-card.tsx";
import { pauseAfter, usePoll } from "../../state/use-poll.ts";
import { VIEWERS } from "../../viewers/index.ts";
import type { ViewedZnode, ViewerTable, ZnodeViewer } from "../../viewers/viewer.ts";
import { viewerReader } from "./viewer-reader.ts";

/** A viewer sends several requests for each row. */
const COST_PER_ROW = 10;

/** A card for each viewer that recognises this znode. It stays when the children that were recognised have gone. */
export function ViewerCards({ path, names }: { path: string; names: readonly string[] | undefined }) {
  const place = useMemo(() => ({ path, children: names ?? [] }), [path, names]);
  const matched = useRef(new Set<ZnodeViewer>()).current;
  const viewers = useMemo(() => {
    for (const viewer of VIEWERS) if (viewer.matches(place)) matched.add(viewer);
    return VIEWERS.filter((viewer) => matched.has(viewer));
  }, [place]);
  return (
    <>
      {viewers.map((viewer) => (
        <ViewerCard key={viewer.title} viewer={viewer} place={place} />
      ))}
    </>
  );
}

/** Each change of a few children reloads the table. A large one would never finish loading if it did the same. */
const FOLLOWED_MAX = 50;

function ViewerCard({ viewer, place }: { viewer: ZnodeViewer; place: ViewedZnode }) {
  const { value: table, failure } = usePoll<ViewerTable>(
    async () => viewer.load(place, viewerReader),
    (loaded) => pauseAfter(COST_PER_ROW * (loaded?.rows.length ?? 0), viewer.intervalMs ?? 4000),
    [place.children.length <= FOLLOWED_MAX && place],
  );
  const hasHadRows = useRef(false);
  if (failure && !["OFFLINE", "UNAVAILABLE"].includes(failure.code))
    return <Notice tone="info">{`Cannot show "${viewer.title}": ${failure.message}`}</Notice>;
  if (table === undefined) return <LoadingCard />;
  hasHadRows.current ||= table.rows.length > 0;
  if (!hasHadRows.current && table.empty === undefined) return null;
  return <TableCard title={viewer.title} table={{ ...table, empty: table.empty ?? viewer.empty }} />;
}
