import { signal, useSignal, useSignalEffect } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { Filter } from "../../components/controls.tsx";
import { Page } from "../../components/layout.tsx";
import { call } from "../../state/api.ts";
import { openZnode, route } from "../../state/route.ts";
import { SearchResults } from "./search-results.tsx";
import { TreeModel } from "./tree-model.ts";
import { TreeView } from "./tree-view.tsx";
import { HistoricalView, ZnodeView } from "./znode-view.tsx";

/** Gives the selected znode the whole width. */
export const isTreeHidden = signal(false);

/** The tree or the results of a search, beside the selected znode. */
export function TreePage() {
  const model = useMemo(() => new TreeModel(), []);
  const typed = useSignal("");
  const searched = useSignal("");
  /** Counts the searches, so that Enter repeats one. */
  const searches = useSignal(0);
  /** Whether a server has said that the searched text is the path of no znode. */
  const isMissing = useSignal(false);
  const { path, at } = route.value;
  useSignalEffect(() => {
    if (typed.value === "") searched.value = "";
  });
  // A search reads the whole tree, so it starts with Enter and not with each letter.
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const text = typed.value.trim();
    const [stat] = text.startsWith("/") ? await call("stats", { paths: [text] }).catch(() => []) : [];
    isMissing.value = stat === "NONODE";
    if (stat === undefined || stat === "NONODE")
      [searched.value, searches.value] = [text, searches.value + 1];
    else {
      typed.value = "";
      openZnode(text);
    }
  };
  return (
    <Page
      title="Tree"
      note="Browse and edit znodes, and restore earlier versions"
      actions={
        <button type="button" class="tree-toggle" onClick={() => (isTreeHidden.value = !isTreeHidden.value)}>
          {isTreeHidden.value ? "Show tree" : "Hide tree"}
        </button>
      }
    >
      <div class={isTreeHidden.value ? "browser without-tree" : "browser"}>
        <div class="card navigator">
          <form onSubmit={submit}>
            <Filter label="Search, or enter a path" text={typed} />
          </form>
          {searched.value && (
            <SearchResults text={searched.value} run={searches.value} isMissing={isMissing.value} />
          )}
          <TreeView model={model} selected={path} isHidden={searched.value !== ""} />
        </div>
        {at === undefined ? (
          <ZnodeView key={path} path={path} listing={model.listings.value.get(path)} />
        ) : (
          <HistoricalView key={path} path={path} at={at} />
        )}
      </div>
    </Page>
  );
}
