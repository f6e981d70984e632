import { Fragment } from "preact";
import { useState } from "preact/hooks";
import type { Quota, Responses } from "../../../src/dashboard/shared/api.ts";
import { decodedName } from "../../../src/dashboard/shared/child-names.ts";
import { Text } from "../../components/links.tsx";
import { OnDemand } from "../../components/on-demand.tsx";
import { Loaded, Loading, Notice } from "../../components/states.tsx";
import { useStoredCheck } from "../../schemas/use-stored-check.ts";
import { call } from "../../state/api.ts";
import { hrefAt, hrefOf, openZnode } from "../../state/route.ts";
import { usePoll } from "../../state/use-poll.ts";
import { mayWrite } from "../../state/visitor.ts";
import { ancestorsOf, nameOf } from "../../values/paths.ts";
import { ApplicationCards } from "../applications/application-cards.tsx";
import {
  closeDialog,
  type DialogRequest,
  isWritable,
  openDialog,
  RestoreButton,
  requested,
} from "../dialogs/requested.tsx";
import { ChildrenCard } from "./children-card.tsx";
import { DataCard } from "./data-card.tsx";
import type { Listing } from "./tree-model.ts";
import { UsageCard } from "./usage-card.tsx";
import { ViewerCards } from "./viewer-cards.tsx";
import { WatchersCard } from "./watchers-card.tsx";
import { AclCard, QuotaCard, StatCard } from "./znode-cards.tsx";

const loadTools = () => import("./tools.ts");

type DialogName = Exclude<DialogRequest["name"], "restore">;
type Znode = Responses["znode"];

/** Reads the data again only if the Stat shows that it, or the ACL, has changed. */
async function reread(path: string, known: Znode | undefined): Promise<Znode> {
  const [stat] = known ? await call("stats", { paths: [path] }) : [];
  const isSame =
    known &&
    typeof stat === "object" &&
    stat.mzxid === known.stat.mzxid &&
    stat.aversion === known.stat.aversion;
  return isSame ? { ...known, stat } : call("znode", { path });
}

/** Everything about one znode, and the buttons that change it. */
export function ZnodeView({ path, listing }: { path: string; listing: Listing | undefined }) {
  const polled = usePoll<Znode>((known) => reread(path, known), 1000);
  const quota = usePoll(() => call("quota", { path }), 3000).value;
  const fault = useStoredCheck(path, polled.value?.stat.mzxid);
  const opener = (label: string, name: DialogName, isOffered = mayWrite.value) =>
    isOffered &&
    polled.value &&
    !polled.failure && (
      <button
        type="button"
        class={name === "delete" ? "danger" : ""}
        onClick={() => openDialog({ path, name })}
      >
        {label}
      </button>
    );
  const isOwn = mayWrite.value && !/^\/(zookeeper(\/.*)?)?$/.test(path);
  const isLasting = polled.value?.stat.owner === null;
  const [showsMore, setShowsMore] = useState(false);
  const request = shownRequest(path);
  const decoded = decodedName(nameOf(path));
  return (
    <div class="znode">
      <div class="znode-head">
        <Breadcrumbs path={path} />
        <div class="actions">
          {/* A visitor sees the main actions too. They lead to the sign-in. */}
          {opener("New child", "create", isWritable.value && isLasting)}
          {polled.failure?.code === "NONODE" && (
            <RestoreButton label="Restore deleted znode" path={path} scope="subtree" />
          )}
          <button type="button" onClick={() => (location.hash = hrefAt(path, "now"))}>
            History
          </button>
          <button
            type="button"
            class="more"
            aria-expanded={showsMore}
            onClick={() => setShowsMore(!showsMore)}
          >
            More
          </button>
          {opener("Copy to…", "copy", isOwn && isLasting)}
          {opener("Move to…", "move", isOwn && isLasting)}
          {opener("Set quota", "quota", isOwn && quota === null)}
          {opener("Import", "import")}
          {opener("Export", "export", true)}
          {opener("Delete", "delete", isOwn)}
        </div>
      </div>
      {decoded !== nameOf(path) && (
        <p class="hint path">
          Stored as <Text>{nameOf(path)}</Text>
        </p>
      )}
      <Loaded polled={polled}>
        {(znode) => (
          <>
            {listing?.failure && !polled.failure && <Notice tone="warn">{listing.failure.message}</Notice>}
            <ApplicationCards path={path} names={listing?.names} showsChildren />
            <ViewerCards path={path} names={listing?.names} />
            <DataCard
              path={path}
              data={znode.data}
              fault={fault}
              action={opener("Edit", "edit", isWritable.value)}
            />
            {znode.stat.numChildren > 0 && <ChildrenCard path={path} stat={znode.stat} />}
            {znode.stat.numChildren > 0 && <UsageCard key={path} path={path} />}
            <StatCard path={path} stat={znode.stat} />
            <WatchersCard path={path} />
            <AclCard acl={znode.acl} action={opener("Edit ACL", "acl", isWritable.value)} />
            {quota && (
              <QuotaCard quota={quota} action={quota.path === path && opener("Edit quota", "quota")} />
            )}
          </>
        )}
      </Loaded>
      {request && request.name !== "restore" && polled.value && (
        <ZnodeDialog key={request.name} path={path} name={request.name} znode={polled.value} quota={quota} />
      )}
      <RequestedRestore path={path} />
    </div>
  );
}

/** The requested dialog, unless it is still waiting for a sign-in. */
function shownRequest(path: string): DialogRequest | undefined {
  const request = requested.value;
  return request?.path === path && (request.isAllowed || mayWrite.value) ? request : undefined;
}

function ZnodeDialog(props: {
  path: string;
  name: DialogName;
  znode: Znode;
  quota: Quota | null | undefined;
}) {
  // The dialog keeps the znode as it was, so that the version check notices later changes.
  const [znode] = useState(props.znode);
  return (
    <OnDemand load={loadTools}>
      {({ DIALOGS: { [props.name]: View } }) => (
        <View path={props.path} znode={znode} quota={props.quota} onClose={closeDialog} />
      )}
    </OnDemand>
  );
}

function RequestedRestore({ path }: { path: string }) {
  const request = shownRequest(path);
  if (request?.name !== "restore") return null;
  return (
    <OnDemand load={loadTools}>
      {({ RestoreDialog }) => <RestoreDialog path={path} target={request.target} onClose={closeDialog} />}
    </OnDemand>
  );
}

/** The history of one znode and its subtree. The znode need not exist any more. */
export function HistoricalView({ path, at }: { path: string; at: string }) {
  return (
    <div class="znode">
      <div class="znode-head">
        <Breadcrumbs path={path} />
        <button type="button" onClick={() => openZnode(path)}>
          Back to the present
        </button>
      </div>
      <OnDemand load={loadTools} placeholder={<Loading />}>
        {({ HistoryView }) => <HistoryView path={path} at={at} />}
      </OnDemand>
      <RequestedRestore path={path} />
    </div>
  );
}

function Breadcrumbs({ path }: { path: string }) {
  return (
    <h2 class="crumbs">
      <span>/</span>
      {ancestorsOf(path).map((ancestor) => (
        <Fragment key={ancestor}>
          <a href={hrefOf("tree", ancestor)}>
            <Text>{decodedName(nameOf(ancestor))}</Text>
          </a>
          <span>/</span>
        </Fragment>
      ))}
      {path === "/" ? <span>(root)</span> : <Text>{decodedName(nameOf(path))}</Text>}
    </h2>
  );
}
