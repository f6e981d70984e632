// Uses of the recipes' types that the manual describes. The functions are only compiled, never run.
import type { Client } from "menagerie";
import {
  type Change,
  jsonCodec,
  LockingQueue,
  PriorityQueue,
  Queue,
  SharedValue,
  textCodec,
  type ValueCodec,
  type ValueOptions,
  WorkerQueue,
} from "menagerie/recipes";
import { z } from "zod";

declare const zk: Client;
declare const setCodec: ValueCodec<Set<string>>;

type Tree = number | Tree[] | { [name: string]: Tree };
type Mail = { to: string; copies: number };

const schema = z.object({ to: z.string(), copies: z.number().default(1) });
const mail: Mail = { to: "ann", copies: 2 };
const sets = { schema: z.array(z.string()).transform((names) => new Set(names)), codec: setCodec };
const dates = { schema: z.string().transform((text) => new Date(text)) };

export function codecsTakeTheTypeOfTheInitialValue(): void {
  new SharedValue(zk, "/a", 1, jsonCodec()).update((count) => count + 1);
  new SharedValue(zk, "/a", 1, { codec: jsonCodec() }).update((count) => count + 1);
  new SharedValue(zk, "/a", mail, { schema, codec: jsonCodec() }).update((old) => ({ ...old, to: "bob" }));
  new SharedValue(zk, "/a", "", textCodec).update((text) => text.trim());
  new SharedValue<Mail>(zk, "/a", mail, jsonCodec());
  new SharedValue<Mail>(zk, "/a", mail, { schema });
  new SharedValue(zk, "/a", null, { schema }).set(null);
}

export function typesAreNamed(): void {
  new SharedValue<string[]>(zk, "/a", [], jsonCodec()).set(["a"]);
  new SharedValue<Mail | null>(zk, "/a", null, jsonCodec()).set(mail);
  const put = <T, Input>(queue: WorkerQueue<T, Input>, job: Input) => queue.put(job);
  put(new WorkerQueue(zk, "/a", { schema }), { to: "ann" });
}

export function recursiveTypes(tree: Tree): void {
  new WorkerQueue<Tree>(zk, "/a").put(tree);
  new Queue<Tree>(zk, "/a", { codec: jsonCodec() }).put([tree]);
  new SharedValue<Tree>(zk, "/a", tree, jsonCodec()).set({ tree });
  new LockingQueue(zk, "/a", { schema: z.json() }).put([1]);
}

export function genericSchemas<S extends z.ZodType>(schema: S, value: z.infer<S>): void {
  new WorkerQueue(zk, "/a", { schema }).put(value);
  new SharedValue(zk, "/a", value, { schema }).set(value);
}

export function genericValues<T>(options: ValueOptions<T>, value: T, change: Change<T>): T {
  const jobs: WorkerQueue<T> = new WorkerQueue(zk, "/a", options);
  jobs.put(value);
  new SharedValue(zk, "/a", value, options).update(change);
  return change(value);
}

export function outputIsWritten(): void {
  new WorkerQueue(zk, "/a", sets).put(new Set("a"));
  new PriorityQueue(zk, "/a", sets).put(new Set("a"), 1);
  new SharedValue(zk, "/a", new Set("a"), sets).update((names) => names.add("b"));
  new Queue(zk, "/a", dates).put(new Date());
}

export class Outbox extends WorkerQueue<Mail> {
  override put(job: Mail): Promise<string> {
    return super.put({ ...job, copies: 1 });
  }
}

export async function inputIsWritten(): Promise<void> {
  new WorkerQueue(zk, "/a", { schema }).put({ to: "ann" });
  new WorkerQueue(zk, "/a", sets).put(["a"]);
  new Queue<Date, string>(zk, "/a", dates).put("2001-01-01");
  (await new SharedValue(zk, "/a", { to: "ann" }, { schema }).get()).value.copies.toFixed();
  (
    await new SharedValue(zk, "/a", { to: "ann" }, { schema, codec: jsonCodec<Mail>() }).get()
  ).value.copies.toFixed();
  (await new SharedValue(zk, "/a", "2001-01-01", dates).get()).value.getTime();
}

export function otherValuesAreRejected(): void {
  // @ts-expect-error: neither input nor output
  new WorkerQueue(zk, "/a", { schema }).put({ to: 1 });
  // @ts-expect-error: not the type of the initial value
  new SharedValue(zk, "/a", 1, jsonCodec()).set("1");
}

declare const messages: WorkerQueue<{ kind: "mail"; to: string } | { kind: "sms"; number: number }>;
declare const mails: Queue<Mail>;
type Message = Parameters<typeof messages.put>[0];
type QueuedMail = Parameters<typeof mails.put>[0];

export interface UrgentMail extends QueuedMail {
  byMs: number;
}

export function typesAreDerivedFromPut(
  sms: Exclude<Message, { kind: "mail" }>,
): Extract<Message, { kind: "mail" }> {
  return { kind: "mail", to: String(sms.number) };
}
