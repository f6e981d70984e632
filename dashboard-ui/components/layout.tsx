import type { ComponentChildren } from "preact";

interface Titled {
  title: string;
  note?: ComponentChildren;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

/** A page with its heading. */
export function Page({ title, note, actions, children }: Titled) {
  return (
    <>
      <div class="page-head">
        <div>
          <h1>{title}</h1>
          <p class="muted">{note}</p>
        </div>
        {actions && <div class="actions">{actions}</div>}
      </div>
      {children}
    </>
  );
}

/** A box with a heading. */
export function Card({ title, note, actions, children }: Titled) {
  return (
    <section class="card" aria-label={title}>
      <div class="card-head">
        <h2>{title}</h2>
        {note && <span class="muted">{note}</span>}
        {actions && <div class="actions">{actions}</div>}
      </div>
      {children}
    </section>
  );
}

/** An area that may scroll. It takes the focus, so that it can be scrolled with the keyboard. */
export function Scroller({ label, children }: { label: string; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: WCAG 2.1.1 requires this of scrolling areas
    <section class="scroller" aria-label={label} tabIndex={0}>
      {children}
    </section>
  );
}

/** A table that scrolls sideways where it does not fit. The columns from `numbersFrom` on are aligned right. */
export function Table(props: {
  label: string;
  columns: readonly string[];
  numbersFrom?: number;
  children: ComponentChildren;
}) {
  const { label, columns, numbersFrom = columns.length } = props;
  return (
    <Scroller label={`${label} table`}>
      <table>
        <thead>
          <tr>
            {columns.map((name, index) => (
              <th key={name} scope="col" class={index >= numbersFrom ? "number" : ""}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{props.children}</tbody>
      </table>
    </Scroller>
  );
}

/** Names with their values: as rows, as rows with the values on the right, or as large figures. */
export function Facts({
  look = "facts",
  facts,
}: {
  look?: "facts" | "ledger" | "figures";
  facts: Record<string, ComponentChildren>;
}) {
  const provided = Object.entries(facts).filter(([, value]) => value != null && value !== false);
  return (
    <dl class={look}>
      {provided.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export type Tone = "good" | "warn" | "bad" | "info" | "plain";

/** A small coloured label. */
export function Badge({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}
