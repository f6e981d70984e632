import { useSignal } from "@preact/signals";
import { type ComponentType, Fragment } from "preact";
import type { Answers } from "../../../src/dashboard/shared/api.ts";
import { Text } from "../../components/links.tsx";
import { Loaded, Notice } from "../../components/states.tsx";
import { call } from "../../state/api.ts";
import { hrefOf } from "../../state/route.ts";
import { usePoll } from "../../state/use-poll.ts";
import { mayWrite } from "../../state/visitor.ts";
import { ancestorsOf, nameOf } from "../../values/paths.ts";
import { AclDialog } from "../dialogs/acl.tsx";
import { CreateDialog } from "../dialogs/create.tsx";
import { DeleteDialog } from "../dialogs/delete.tsx";
import { EditDialog } from "../dialogs/edit.tsx";
import { ExportDialog } from "../dialogs/export.tsx";
import { ImportDialog } from "../dialogs/import.tsx";
import { QuotaDialog } from "../dialogs/quota.tsx";
import type { ZnodeDialogProps } from "../dialogs/znode-dialog.ts";
import { DataCard } from "./data-card.tsx";
import { HistoryView } from "./history-view.tsx";
import type { Listing } from "./tree-model.ts";
import { ViewerCards } from "./viewer-cards.tsx";
import { AclCard, QuotaCard, StatCard } from "./znode-cards.tsx";

type Znode = Answers["znode"];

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
export function ZnodeView({
  path,
  listing,
  onHistory,
}: {
  path: string;
  listing: Listing | undefined;
  onHistory(): void;
}) {
  const polled = usePoll<Znode>((known) => reread(path, known), 1000);
  const quota = usePoll(() => call("quota", { path }), 3000).value;
  const opened = useSignal<{ View: ComponentType<ZnodeDialogProps>; znode: Znode } | undefined>(undefined);
  const opener = (label: string, View: ComponentType<ZnodeDialogProps>, isOffered = mayWrite.value) =>
    isOffered &&
    polled.value &&
    !polled.failure && (
      <button
        type="button"
        class={View === DeleteDialog ? "danger" : ""}
        onClick={() => (opened.value = { View, znode: polled.value! })}
      >
        {label}
      </button>
    );
  const isOwn = mayWrite.value && !/^\/(zookeeper(\/.*)?)?$/.test(path);
  const dialog = opened.value;
  return (
    <div class="znode">
      <div class="znode-head">
        <Breadcrumbs path={path} />
        <div class="actions">
          {opener("New child", CreateDialog, mayWrite.value && polled.value?.stat.owner === null)}
          {opener("Set quota", QuotaDialog, isOwn && quota === null)}
          {opener("Import", ImportDialog)}
          <button type="button" onClick={onHistory}>
            History
          </button>
          {opener("Export", ExportDialog, true)}
          {opener("Delete", DeleteDialog, isOwn)}
        </div>
      </div>
      <Loaded polled={polled}>
        {(znode) => (
          <>
            {listing?.failure && !polled.failure && <Notice tone="warn">{listing.failure.message}</Notice>}
            <ViewerCards path={path} names={listing?.names} />
            <DataCard path={path} data={znode.data} action={opener("Edit", EditDialog)} />
            <StatCard path={path} stat={znode.stat} />
            <AclCard acl={znode.acl} action={opener("Edit ACL", AclDialog)} />
            {quota && (
              <QuotaCard quota={quota} action={quota.path === path && opener("Edit quota", QuotaDialog)} />
            )}
          </>
        )}
      </Loaded>
      {dialog && (
        <dialog.View
          path={path}
          znode={dialog.znode}
          quota={quota}
          onClose={() => (opened.value = undefined)}
        />
      )}
    </div>
  );
}

/** The past of one znode and its subtree. The znode need not exist any more. */
export function HistoricalView({ path, onClose }: { path: string; onClose(): void }) {
  return (
    <div class="znode">
      <div class="znode-head">
        <Breadcrumbs path={path} />
        <button type="button" onClick={onClose}>
          Back to the present
        </button>
      </div>
      <HistoryView path={path} />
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
            <Text>{nameOf(ancestor)}</Text>
          </a>
          <span>/</span>
        </Fragment>
      ))}
      {path === "/" ? <span>(root)</span> : <Text>{nameOf(path)}</Text>}
    </h2>
  );
}
