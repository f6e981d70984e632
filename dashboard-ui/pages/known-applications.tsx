import { Path } from "../components/links.tsx";
import { call, childrenOf } from "../state/api.ts";
import { hrefOf } from "../state/route.ts";
import { usePoll } from "../state/use-poll.ts";
import { candidatesOf, readApplications } from "../viewers/applications.ts";
import { viewerReader } from "./tree/viewer-reader.ts";

/** A root with more children is not listed. Only the usual chroots are tried there. */
const LISTED_MAX = 5_000;
/** A search takes up to 200 reads, which would dominate the request rate of a quiet ensemble. */
const SEARCH_INTERVAL_MS = 300_000;
/** The figures of what has been found take a few reads. */
const FIGURES_INTERVAL_MS = 5000;

const reader = { ...viewerReader, stats: (paths: string[]) => call("stats", { paths }) };

async function search() {
  const [root] = await reader.stats(["/"]);
  const isListable = typeof root === "object" && root.numChildren <= LISTED_MAX;
  return readApplications(
    candidatesOf(isListable ? await childrenOf("/") : ["kafka", "solr", "hbase"]),
    reader,
  );
}

/** Kafka, Solr and the other well-known programs that the tree shows, with links to their views. */
export function KnownApplications() {
  const found = usePoll(search, SEARCH_INTERVAL_MS).value;
  const { value: applications = [], failure } = usePoll(
    () => readApplications(found ?? [], reader),
    FIGURES_INTERVAL_MS,
    [found],
  );
  if (applications.length === 0) return null;
  return (
    <section class="applications" aria-label="Other programs">
      {applications.map(({ name, root, summary, views }) => (
        <div key={`${name} ${root}`} class="card">
          <h2>
            {name} {root !== "/" && <Path path={root} />}
          </h2>
          <p class="muted">{failure ? "The figures cannot be read" : summary}</p>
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
