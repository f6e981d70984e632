import { basename } from "node:path";
import { differences, type Reporting } from "./snapshot-differences.ts";
import { loadSnapshotTree, type SnapshotTree, type SnapshotZnode } from "./snapshot-tree.ts";
import {
  int32Of,
  parseToolkitCall,
  type Terminal,
  type Toolkit,
  type ToolkitCall,
  ToolkitError,
} from "./toolkit.ts";

const USAGE = `usage: zkSnapshotComparer.sh -l LEFT -r RIGHT -b BYTETHRESHOLD -n NODETHRESHOLD [-d] [-i]
 -b,--bytes <BYTETHRESHOLD>   Report a subtree if its data differs by more bytes than this.
 -d,--debug                   Also print each comparison, and the subtrees below the thresholds.
 -i,--interactive             Ask which depth or znode to compare next.
 -l,--left <LEFT>             The first snapshot.
 -n,--nodes <NODETHRESHOLD>   Report a subtree if it differs by more znodes than this.
 -r,--right <RIGHT>           The second snapshot.
`;
const PROMPT = `- Press enter to move to print current depth layer;
- Type a number to jump to and print all nodes at a given depth;
- Enter an ABSOLUTE path to print the immediate subtree of a node. Path must start with '/'.
`;
const REQUIRED = ["left", "right", "bytes", "nodes"];

interface Side extends SnapshotTree {
  /** The znodes of each depth. */
  readonly layers: readonly (readonly SnapshotZnode[])[];
}

/** `zkSnapshotComparer.sh`: prints the subtrees whose size differs between two snapshots. */
export const snapshotComparer: Toolkit = async (args, terminal) => {
  const options = parse(args);
  if (typeof options === "string") {
    terminal.err(`${options}\n`);
    terminal.out(USAGE);
    return 2;
  }
  const reporting = {
    bytes: threshold(options, "bytes"),
    nodes: threshold(options, "nodes"),
    isDebug: options.has("debug"),
    showsFiltered: options.has("debug") || options.has("interactive"),
  };
  terminal.out("Successfully parsed options!\n");
  const left = await loadSide(options.get("left")!, terminal);
  const right = await loadSide(options.get("right")!, terminal);
  terminal.out(overview(left) + overview(right));
  const comparison = new Comparison(left, right, reporting, terminal);
  if (options.has("interactive")) await comparison.explore();
  else comparison.printAll();
  terminal.out("All layers compared.\n");
  return 0;
};

function parse(args: readonly string[]): ToolkitCall["options"] | string {
  const call = parseToolkitCall(args, ["debug", "interactive"], REQUIRED);
  if (typeof call === "string") return call;
  const missing = REQUIRED.filter((name) => !call.options.has(name)).map((name) => name[0]);
  if (missing.length === 0) return call.options;
  return `Missing required option${missing.length > 1 ? "s" : ""}: ${missing.join(", ")}`;
}

function threshold(options: ToolkitCall["options"], name: string): number {
  const value = int32Of(options.get(name)!);
  if (value === undefined)
    throw new ToolkitError(`--${name} must be a whole number up to 2147483647, not "${options.get(name)}"`);
  return value;
}

async function loadSide(file: string, { out }: Terminal): Promise<Side> {
  const secondsSince = (startMs: number): string => ((performance.now() - startMs) / 1000).toFixed(6);
  const startMs = performance.now();
  const tree = await loadSnapshotTree(file);
  out(`Deserialized snapshot in ${basename(file)} in ${secondsSince(startMs)} seconds\n`);
  const loadedMs = performance.now();
  const layers: SnapshotZnode[][] = [];
  for (let layer = [tree.root]; layer.length > 0; layer = layer.flatMap(({ children }) => children))
    layers.push(layer);
  out(`Processed data tree in ${secondsSince(loadedMs)} seconds\n`);
  return { ...tree, layers };
}

function overview({ znodes, root, layers }: Side): string {
  const counts = layers.map((layer, depth) => `Count of nodes at depth ${depth}: ${layer.length}\n`).join("");
  return `Node count: ${znodes.size}\nTotal size: ${root.subtreeBytes}\nMax depth: ${layers.length}\n${counts}\n`;
}

class Comparison {
  readonly #sides: readonly Side[];
  readonly #reporting: Reporting;
  readonly #terminal: Terminal;
  readonly #deepest: number;
  #depth = 0;

  constructor(left: Side, right: Side, reporting: Reporting, terminal: Terminal) {
    this.#sides = [left, right];
    this.#reporting = reporting;
    this.#terminal = terminal;
    this.#deepest = Math.max(left.layers.length, right.layers.length) - 1;
  }

  printAll(): void {
    this.#printThresholds();
    while (this.#depth <= this.#deepest) this.#printLayer(this.#depth++);
  }

  async explore(): Promise<void> {
    while (this.#depth <= this.#deepest) {
      this.#terminal.out(`Current depth is ${this.#depth}\n${PROMPT}`);
      const input = await this.#terminal.readLine();
      if (input === undefined) throw new ToolkitError("The input ended before all layers were compared.");
      this.#printThresholds();
      this.#runCommand(input);
      this.#terminal.out("\n");
    }
  }

  #runCommand(input: string): void {
    const { out } = this.#terminal;
    const range = `Depth must be in range [0, ${this.#deepest}]`;
    const depth = int32Of(input);
    if (input === "") this.#printLayer(this.#depth++);
    else if (input.startsWith("/")) this.#printChildren(input);
    else if (depth === undefined)
      out(`Input ${input} is not valid. ${range}. Path must be an absolute path which starts with '/'.\n`);
    else if (depth < 0 || depth > this.#deepest) out(range);
    else {
      this.#depth = depth;
      this.#printLayer(depth);
    }
  }

  #printThresholds(): void {
    const { bytes, nodes } = this.#reporting;
    this.#terminal.out(
      `Printing analysis for nodes difference larger than ${bytes} bytes or node count difference larger than ${nodes}.\n`,
    );
  }

  #printLayer(depth: number): void {
    this.#terminal.out(`Analysis for depth ${depth}\n`);
    this.#print(({ layers }) => layers[depth]);
  }

  #printChildren(path: string): void {
    this.#terminal.out(`Analysis for node ${path}\n`);
    if (this.#sides.some(({ znodes }) => znodes.has(path)))
      this.#print(({ znodes }) => znodes.get(path)?.children);
    else this.#terminal.out(`Path ${path} is neither found in left tree nor right tree.\n`);
  }

  #print(choose: (side: Side) => readonly SnapshotZnode[] | undefined): void {
    const [left = [], right = []] = this.#sides.map(choose);
    for (const line of differences(left, right, this.#reporting)) this.#terminal.out(`${line}\n`);
  }
}
