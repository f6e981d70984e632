import { useLayoutEffect, useRef, useState } from "preact/hooks";

/** The height of a row in pixels. */
export const ROW_HEIGHT = 28;
/** Browsers limit the height of an element. A longer list is scrolled in proportion. */
const HEIGHT_MAX = 8_000_000;
const SPARE_ROWS = 6;

/** Works out which rows of a long list are in view, so that only those are drawn. */
export function useWindow(rowCount: number) {
  const ref = useRef<HTMLDivElement>(null);
  const [{ top, height }, setView] = useState({ top: 0, height: 0 });
  const measure = (): void =>
    setView({ top: ref.current?.scrollTop ?? 0, height: ref.current?.clientHeight ?? 0 });
  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(ref.current!);
    return () => observer.disconnect();
  }, []);
  const fullHeight = rowCount * ROW_HEIGHT;
  const scale = fullHeight > HEIGHT_MAX ? (fullHeight - height) / (HEIGHT_MAX - height) : 1;
  const offset = top * scale;
  const first = Math.max(0, Math.floor(offset / ROW_HEIGHT) - SPARE_ROWS);
  const pageRows = Math.floor(height / ROW_HEIGHT);
  return {
    ref,
    measure,
    first,
    pageRows,
    end: first + pageRows + 2 * SPARE_ROWS,
    listHeight: Math.min(fullHeight, HEIGHT_MAX),
    /** The offset of the first drawn row in the list, in pixels. */
    shift: top + first * ROW_HEIGHT - offset,
    /** Brings a row into view: by a step if it is near, and otherwise to the upper part. */
    scrollTo(index: number): void {
      const { scrollTop, clientHeight } = ref.current!;
      const rowTop = index * ROW_HEIGHT;
      const now = scrollTop * scale;
      const nearest = Math.min(rowTop, Math.max(now, rowTop + ROW_HEIGHT - clientHeight));
      ref.current!.scrollTop =
        (Math.abs(nearest - now) > 2 * ROW_HEIGHT ? rowTop - 2 * ROW_HEIGHT : nearest) / scale;
      measure();
    },
  };
}
