import { aFunction, checkNoSurplus, nonEmptyString, oneOf, type Schema } from "../../base/arguments/index.ts";
import { queueMicrotask } from "../../base/real-time.ts";
import type { Client } from "../../client/index.ts";
import { childOf } from "../../protocol/path.ts";
import { ChildrenCache } from "../caches/children-cache.ts";
import { SKIP_UNREADABLE } from "../caches/tree-cache.ts";
import { PersistentNode } from "../membership/persistent-node.ts";
import { checkClientAndPath, znodeName } from "../shared/argument-schemas.ts";
import { Deadline, WAIT, type WaitOptions } from "../shared/deadline.ts";
import { OPEN } from "../shared/lifecycle.ts";
import { REPORTS, type ReportOptions } from "../shared/report.ts";

const category: Schema<DubboCategory> = oneOf("providers", "consumers", "routers", "configurators");
/** The kinds of URLs below a service. */
export type DubboCategory = "providers" | "consumers" | "routers" | "configurators";

/**
 * A client for Dubbo's service registry, which stores each registered URL as the name of a znode. It also serves as an
 * example of a discovery layout other than Curator's.
 *
 * Layout: ephemeral znodes `<root>/<service interface>/<category>/<encodeURIComponent(url)>`. The default root is
 * `/dubbo`.
 */
export class DubboRegistry {
  readonly #client: Client;
  readonly #root: string;
  readonly #options: ReportOptions;

  constructor(client: Client, root = "/dubbo", options: ReportOptions = {}) {
    checkNoSurplus("DubboRegistry", arguments, 3);
    checkClientAndPath("DubboRegistry", client, root);
    this.#client = client;
    this.#root = root;
    this.#options = REPORTS.validate(options, "DubboRegistry");
  }

  /**
   * Registers a provider or consumer URL, such as `dubbo://10.0.0.1:20880/com.example.Greeter?version=1.0`. Close the
   * returned node to unregister it.
   */
  async register(
    service: string,
    kind: DubboCategory,
    url: string,
    options: WaitOptions = {},
  ): Promise<PersistentNode> {
    checkNoSurplus("DubboRegistry.register", arguments, 4);
    const provided = WAIT.validate(options, "DubboRegistry.register");
    const directory = this.#directory("DubboRegistry.register", service, kind);
    nonEmptyString.check(url, "DubboRegistry.register", "url");
    const path = childOf(directory, encodeURIComponent(url));
    const node = new PersistentNode(this.#client, path, {
      onForeign: "replace",
      onError: this.#options.onError,
      onWarning: this.#options.onWarning,
    });
    await node[OPEN](new Deadline(`creating ${path}`, provided));
    return node;
  }

  /**
   * Watches the URLs of a category and calls `listener` when they change. Resolves with a disposable object whose
   * `urls()` returns the current list.
   */
  async follow(
    service: string,
    kind: DubboCategory,
    listener: (urls: string[]) => void = () => {},
    options: WaitOptions = {},
  ): Promise<{ urls(): string[] } & AsyncDisposable> {
    checkNoSurplus("DubboRegistry.follow", arguments, 4);
    const provided = WAIT.validate(options, "DubboRegistry.follow");
    aFunction.check(listener, "DubboRegistry.follow", "listener");
    const directory = this.#directory("DubboRegistry.follow", service, kind);
    const cache = new ChildrenCache(this.#client, directory, { onError: this.#options.onError })[
      SKIP_UNREADABLE
    ]();
    const urls = (): string[] => cache.names().map(urlOf);
    await cache.start(provided);
    const notify = (): void => listener(urls());
    cache.on(notify);
    if (cache.names().length > 0) queueMicrotask(notify);
    return { urls, [Symbol.asyncDispose]: () => cache.close() };
  }

  #directory(call: string, service: string, kind: DubboCategory): string {
    nonEmptyString.check(service, call, "service");
    // A name such as "group/com.example.Orders" spans several znodes.
    for (const name of service.split("/")) znodeName.check(name, call, "service");
    category.check(kind, call, "category");
    // Dubbo encodes the name, in which a nested interface has a "$". A name that is already encoded stays as it is.
    return childOf(childOf(this.#root, service.replaceAll("$", "%24")), kind);
  }
}

/** Decodes a znode name. A malformed name is returned unchanged, so one foreign znode cannot break the whole list. */
function urlOf(name: string): string {
  try {
    // Java's URLEncoder writes a space as "+".
    return decodeURIComponent(name.replaceAll("+", " "));
  } catch {
    return name;
  }
}
