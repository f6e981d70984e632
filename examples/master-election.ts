import { type Client, connect } from "menagerie";
import { type ExampleContext, text } from "./example-context.ts";

/**
 * One candidate in an election. Every candidate has an ephemeral sequential znode, and the one with the lowest number
 * is the master. Each other candidate watches its predecessor, so a failing master wakes only its successor.
 */
class Candidacy {
  readonly #zk: Client;
  readonly #own: string;

  private constructor(zk: Client, own: string) {
    this.#zk = zk;
    this.#own = own;
  }

  static async stand(zk: Client, name: string): Promise<Candidacy> {
    const { path } = await zk.create("/election/candidate-", { data: name, mode: "ephemeral-sequential" });
    return new Candidacy(zk, path.slice("/election/".length));
  }

  /** Returns the candidate just ahead of this one, or undefined if this one is the master. */
  async predecessor(): Promise<string | undefined> {
    const { children } = await this.#zk.children("/election");
    return children
      .filter((candidate) => candidate < this.#own)
      .sort()
      .at(-1);
  }

  /** Resolves when this candidate is the master. */
  async won(): Promise<void> {
    for (let before = await this.predecessor(); before !== undefined; before = await this.predecessor()) {
      await gone(this.#zk, `/election/${before}`);
    }
  }
}

/** Resolves when there is no such znode. */
async function gone(zk: Client, path: string): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    zk.exists(path, { watch: () => resolve() }).then((stat) => stat ?? resolve(), reject);
  });
}

export default async function masterElection({ servers, print }: ExampleContext): Promise<void> {
  await using observer = await connect(servers);
  await observer.create("/election");
  const programs: { readonly name: string; readonly zk: Client; readonly reign: Promise<void> }[] = [];
  for (const name of ["alice", "bob", "carol"]) {
    const zk = await connect(servers);
    const candidacy = await Candidacy.stand(zk, name);
    const before = await candidacy.predecessor();
    const other = before && text((await zk.get(`/election/${before}`)).data);
    print(other === undefined ? `${name} is the first candidate` : `${name} waits behind ${other}`);
    programs.push({ name, zk, reign: candidacy.won().then(() => print(`${name} is the master`)) });
  }
  for (const { name, zk, reign } of programs) {
    await reign;
    print(`${name} fails`);
    // However the session ends, its znode is deleted and the next candidate becomes the master.
    await zk.close();
  }
  print(`candidates left: ${(await observer.children("/election")).children.length}`);
}
