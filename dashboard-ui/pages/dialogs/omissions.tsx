import { Path, Text } from "../../components/links.tsx";
import { count } from "../../values/format.ts";

/** The first of the znodes that an operation leaves alone. */
export function Omissions(props: { total: number; examples: readonly { path: string; reason?: string }[] }) {
  const { total, examples } = props;
  if (total === 0) return null;
  return (
    <ul class="omissions">
      {examples.map(({ path, reason }, index) => (
        <li key={index}>
          <Path path={path} />
          {reason && <Text>{`: ${reason}`}</Text>}
        </li>
      ))}
      {total > examples.length && <li class="muted">and {count(total - examples.length)} more</li>}
    </ul>
  );
}
