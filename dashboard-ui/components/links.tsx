import { Fragment } from "preact";
import { hrefOf } from "../state/route.ts";
import { DASH } from "../values/format.ts";
import { visibleStart } from "../values/visible.ts";

/** Text that users or servers wrote. Its writing direction does not affect the surrounding text. */
export function Text({ children }: { children: string }) {
  return <bdi>{visibleStart(children)}</bdi>;
}

/** A path. Each name is isolated, so that names in right-to-left scripts keep their order. */
export function Path({ path }: { path: string }) {
  const names = visibleStart(path, 1000).split("/").slice(1);
  return (
    <span class="path">
      {names.map((name, index) => (
        <Fragment key={index}>
          /<bdi>{name}</bdi>
        </Fragment>
      ))}
    </span>
  );
}

/** A link to a znode. */
export function PathLink({ path }: { path: string }) {
  return (
    <a href={hrefOf("tree", path)}>
      <Path path={path} />
    </a>
  );
}

/** A link to a session, named by its client's address if that is known. */
export function SessionLink({ id, address }: { id: string | null; address?: string | null | undefined }) {
  if (id === null) return <span class="muted">{DASH}</span>;
  // The servers delete containers and expired znodes without a session.
  if (id === "0x0") return <span class="muted">the server</span>;
  return (
    <a class="id session" href={hrefOf("sessions", `/${id}`)} title={`Session ${id}`}>
      <Text>{address ?? id}</Text>
    </a>
  );
}
