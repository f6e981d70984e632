import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { StatResult } from "../../../src/dashboard/shared/api.ts";
import { decodedName } from "../../../src/dashboard/shared/child-names.ts";
import { Icon } from "../../components/icon.tsx";
import { Text } from "../../components/links.tsx";
import { hrefAt, openZnode, route } from "../../state/route.ts";
import { usePoll } from "../../state/use-poll.ts";
import { count } from "../../values/format.ts";
import { parentOf } from "../../values/paths.ts";
import type { Row, TreeModel } from "./tree-model.ts";
import { useSettled } from "./use-settled.ts";
import { ROW_HEIGHT, useWindow } from "./use-window.ts";

/** The tree, operated as the ARIA tree pattern describes: arrows move and unfold, Enter opens. */
export function TreeView({
  model,
  selected,
  isHidden,
}: {
  model: TreeModel;
  selected: string;
  isHidden: boolean;
}) {
  const rows = model.rows.value;
  const view = useWindow(rows.length);
  const shown = rows.slice(view.first, view.end);
  const [active, setActive] = useState(selected);
  const activeIndex = useMemo(() => rows.findIndex(({ path }) => path === active), [rows, active]);
  useLayoutEffect(() => {
    model.reveal(selected);
    setActive(selected);
  }, [selected]);
  useLayoutEffect(() => {
    if (activeIndex >= 0) view.scrollTo(activeIndex);
  }, [active, activeIndex >= 0, isHidden, view.pageRows]);
  // Stats are only requested when scrolling pauses.
  const resting = useSettled(
    `${view.first} ${shown.length} ${rows.length > 1} ${model.listings.value.size}`,
    60,
  );
  usePoll(
    () =>
      model.refresh(
        selected,
        shown.map(({ path }) => path),
      ),
    1000,
    [resting, selected, model.open.value],
  );

  const onKeyDown = (event: KeyboardEvent): void => {
    const moveTo = (index: number) => setActive(rows[Math.max(0, Math.min(rows.length - 1, index))]!.path);
    const showsChildren = (rows[activeIndex + 1]?.depth ?? 0) > (rows[activeIndex]?.depth ?? 0);
    const action = {
      ArrowDown: () => moveTo(activeIndex + 1),
      ArrowUp: () => moveTo(activeIndex - 1),
      PageDown: () => moveTo(activeIndex + view.pageRows),
      PageUp: () => moveTo(activeIndex - view.pageRows),
      Home: () => moveTo(0),
      End: () => moveTo(rows.length),
      ArrowRight: () => (showsChildren ? moveTo(activeIndex + 1) : model.expand(active)),
      ArrowLeft: () => (showsChildren ? model.toggle(active) : setActive(parentOf(active) ?? "/")),
      Enter: () => select(active),
    }[event.key];
    if (action === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    action();
  };
  const isActiveShown = activeIndex >= view.first && activeIndex < view.end;
  return (
    <div
      ref={view.ref}
      class="tree"
      role="tree"
      aria-label="Znodes"
      hidden={isHidden}
      tabIndex={0}
      aria-activedescendant={isActiveShown ? "active-row" : undefined}
      onScroll={view.measure}
      onKeyDown={onKeyDown}
    >
      <div style={{ height: `${view.listHeight}px` }}>
        <div style={{ transform: `translateY(${view.shift}px)` }}>
          {shown.map((row, index) => (
            <TreeRow
              // A row that stays in view keeps its element, and the others' elements are used again.
              key={(view.first + index) % (view.end - view.first)}
              row={row}
              stat={model.stats.value.get(row.path)}
              isOpen={model.open.value.has(row.path)}
              isSelected={row.path === selected}
              isActive={row.path === active}
              onToggle={() => model.toggle(row.path)}
            />
          ))}
        </div>
      </div>
    </div>
  );
}

/** Opens a znode, or its history while a history is shown. */
function select(path: string): void {
  if (route.value.at === undefined) openZnode(path);
  else location.hash = hrefAt(path, "now");
}

interface RowProps {
  row: Row;
  stat: StatResult | undefined;
  isOpen: boolean;
  isSelected: boolean;
  isActive: boolean;
  onToggle(): void;
}

function TreeRow({ row, stat, isOpen, isSelected, isActive, onToggle }: RowProps) {
  const children = typeof stat === "object" ? stat.numChildren : 0;
  const name = row.name.length > 4000 ? row.name : decodedName(row.name);
  // Long sequential names differ in their last digits, so those stay in view when the name is cut.
  const tail = name.length > 30 && /^\d{10}$/.test(name.slice(-10)) ? name.slice(-4) : "";
  const onClick = ({ target }: MouseEvent): void => {
    if (children > 0 && (isSelected || (target as Element).closest(".twist"))) onToggle();
    else select(row.path);
  };
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents lint/a11y/useFocusableInteractive: the tree has the focus and handles the keys
    <div
      role="treeitem"
      id={isActive ? "active-row" : undefined}
      aria-level={row.depth + 1}
      aria-posinset={row.position}
      aria-setsize={row.siblings}
      aria-selected={isSelected}
      aria-expanded={children > 0 ? isOpen : undefined}
      style={{ height: `${ROW_HEIGHT}px`, paddingLeft: `${Math.min(row.depth, 12) * 14}px` }}
      onClick={onClick}
    >
      <span class="twist">
        {children > 0 && <Icon name="chevron" />}
        {stat === "NOAUTH" && <Icon name="lock" />}
      </span>
      <span class="name">
        <Text>{name.slice(0, name.length - tail.length)}</Text>
      </span>
      {tail}
      <small>{remarkOn(stat)}</small>
    </div>
  );
}

function remarkOn(stat: StatResult | undefined): string {
  if (stat === undefined) return "";
  if (typeof stat === "string") return stat === "NOAUTH" ? "no access" : "deleted";
  if (stat.numChildren > 0) return count(stat.numChildren);
  return stat.owner === null ? "" : "ephemeral";
}
