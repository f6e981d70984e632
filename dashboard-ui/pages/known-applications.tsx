import { Path } from "../components/links.tsx";
import { call, childrenOf } from "../state/api.ts";
import { hrefOf } from "../state/route.ts";
import { usePoll } from "../state/use-poll.ts";
import { findApplications } from "../viewers/applications.ts";

/** A root with more children is not listed. Only the usual chroots are tried there. */
const LISTED_MAX = 5_000;
/** A search takes up to 200 reads, which would dominate the request rate of a quiet ensemble. */
const POLL_MS = 300_000;

async function load() {
  const stats = (paths: string[]) => call("stats", { paths });
  const [root] = await stats(["/"]);
  const isListable = typeof root === "object" && root.numChildren <= LISTED_MAX;
  return findApplications(isListable ? await childrenOf("/") : ["kafka", "solr", "hbase"], stats);
}

/** Kafka, Solr and the other well-known programs that the tree shows, with links to their views. */
export function KnownApplications() {
  const { value: applications = [] } = usePoll(load, POLL_MS);
  if (applications.length === 0) return null;
  return (
    <section class="applications" aria-label="Other programs">
      {applications.map(({ name, root, summary, views }) => (
        <div key={`${name} ${root}`} class="card">
          <h2>
            {name} {root !== "/" && <Path path={root} />}
          </h2>
          <p class="muted">{summary}</p>
          <p>
            {views.map(({ label, path }) => (
              <a key={label} href={hrefOf("tree", path)}>
                {label}
              </a>
            ))}
          </p>
        </div>
      ))}
    </section>
  );
}
