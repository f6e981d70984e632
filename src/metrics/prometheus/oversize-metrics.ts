import type { ExportedMetric } from "./text-format.ts";

/** Clients choose the labels, so only this many pairs of client and path are kept: those that occurred last. */
export const OVERSIZE_SERIES_MAX = 32;

interface Sender {
  readonly labels: { readonly client: string; readonly path: string };
  readonly count: number;
  readonly lastBytes: number;
}

/** Counts the requests above `jute.maxbuffer` by client address and path. */
export class OversizeMetrics {
  /** Ordered from the least to the most recent. */
  readonly #senders = new Map<string, Sender>();
  #total = 0;

  count(client: string, path: string | undefined, bytes: number): void {
    const labels = { client, path: path ?? "" };
    const key = `${client} ${labels.path}`;
    const count = (this.#senders.get(key)?.count ?? 0) + 1;
    this.#senders.delete(key);
    this.#senders.set(key, { labels, count, lastBytes: bytes });
    if (this.#senders.size > OVERSIZE_SERIES_MAX) this.#senders.delete(this.#senders.keys().next().value!);
    this.#total++;
  }

  exported(): ExportedMetric[] {
    const senders = [...this.#senders.values()];
    return [
      {
        name: "menagerie_oversize_requests_total",
        help: "requests larger than jute.maxbuffer",
        type: "counter",
        samples: [{ value: this.#total }],
      },
      {
        name: "menagerie_oversize_requests_by_client_total",
        help: `oversize requests by client address and path, for the ${OVERSIZE_SERIES_MAX} most recent pairs (labels: client, path)`,
        type: "counter",
        samples: senders.map(({ labels, count }) => ({ labels, value: count })),
      },
      {
        name: "menagerie_oversize_request_bytes",
        help: "size of the last oversize request of each recent pair (labels: client, path)",
        type: "gauge",
        samples: senders.map(({ labels, lastBytes }) => ({ labels, value: lastBytes })),
      },
    ];
  }
}
