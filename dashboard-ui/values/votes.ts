/** One voter in an election, with its epoch and zxid if it was a candidate. */
export interface Voter {
  readonly server: string;
  readonly votes: string;
  readonly epoch: string | undefined;
  readonly zxid: string | undefined;
}

/**
 * Separates the votes from an event's text. Servers send them as the sentences of their log, and a text in any other
 * form stays whole.
 */
export function splitVotes(text: string): { readonly text: string; readonly voters: readonly Voter[] } {
  const [, start, votes = "", candidates = ""] =
    /^(.*)\. Votes: (.*?)(?:\. Candidates: (.*))?$/.exec(text) ?? [];
  const entries = votes.split("; ").map((entry) => /^server (\d+) (.+)$/.exec(entry));
  if (start === undefined || entries.includes(null)) return { text, voters: [] };
  const standing = [...candidates.matchAll(/server (\d+) \(epoch (\d+), zxid (\w+)\)/g)];
  const voters = entries.map((entry) => {
    const [, , epoch, zxid] = standing.find(([, server]) => server === entry![1]) ?? [];
    return { server: entry![1]!, votes: entry![2]!.replaceAll("then voted for", "then for"), epoch, zxid };
  });
  return { text: start, voters };
}
