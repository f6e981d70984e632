import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import type axe from "axe-core";
import type { Browser, BrowserContextOptions, BrowserType, Locator, Page } from "playwright-core";
import { REPOSITORY } from "../repository/root.ts";

/** scripts/dev-tools.mjs installs these packages. */
const requireTool = createRequire(join(REPOSITORY, "dev-tools/package.json"));
export const chromium: BrowserType = requireTool("playwright-core").chromium;

export const WIDE = { width: 1280, height: 800 };
export const NARROW = { width: 390, height: 800 };
/** Only guards against hangs. No test checks how long something takes. */
export const TIMEOUT_MS = 45_000;

export function launchChromium(): Promise<Browser> {
  return chromium.launch(chromiumOptions());
}

/** The program that the variable names, or the one on PATH. */
export function browserPath(name: string, variable: string): string {
  const onPath = (process.env.PATH ?? "").split(delimiter).map((folder) => join(folder, name));
  const path = process.env[variable] ?? onPath.find((file) => existsSync(file));
  if (path === undefined)
    throw new Error(`${name} is not on PATH: install it, or set ${variable} to its path`);
  return path;
}

/** Starts Chromium without its background traffic. */
export function chromiumOptions(): { executablePath: string; args: string[] } {
  const executablePath = browserPath("chromium", "CHROMIUM");
  const disabled = ["gpu", "quic", "background-networking", "component-update", "sync", "lcd-text"];
  const args = [
    "--no-first-run",
    "--font-render-hinting=none",
    ...disabled.map((name) => `--disable-${name}`),
  ];
  return { executablePath, args };
}

/** A browser tab on a dashboard, with an empty cache. */
export class Tab implements AsyncDisposable {
  readonly page: Page;
  /** Console errors, uncaught exceptions, alert boxes and requests to other sites. */
  readonly problems: string[] = [];
  readonly #url: string;

  constructor(page: Page, url: string) {
    this.page = page;
    this.#url = url;
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on("console", (message) => message.type() === "error" && this.problems.push(message.text()));
    page.on("pageerror", (error) => this.problems.push(String(error.stack)));
    page.on("request", (request) => request.url().includes(url) || this.problems.push(request.url()));
    page.on("dialog", (box) => this.problems.push(box.message()) && box.dismiss());
  }

  static async open(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<Tab> {
    return new Tab(await browser.newPage({ viewport: WIDE, reducedMotion: "reduce", ...options }), url);
  }

  /** Goes to a route such as `tree/a/b`, and waits for a text. Only the first call loads the page. */
  async go(route: string, text?: string | RegExp): Promise<void> {
    await this.page.goto(`${this.#url}#/${route.split("/").map(encodeURIComponent).join("/")}`);
    if (text !== undefined) await this.see(text);
  }

  card(name: string): Locator {
    return this.page.getByRole("region", { name, exact: true });
  }

  /** Waits until the text is visible, in the named card or anywhere. A failure shows the page's actual text. */
  async see(text: string | RegExp, card?: string): Promise<void> {
    const scope = card === undefined ? this.page : this.card(card);
    try {
      await scope.getByText(text).filter({ visible: true }).first().waitFor();
    } catch (cause) {
      const shown = (await this.page.locator("body").innerText()).replace(/\n+/g, " | ").slice(0, 3000);
      throw new Error(`${text} did not appear in ${shown}\n${this.problems.join("\n")}`, { cause });
    }
  }

  /** Presses a button of the page. */
  async press(name: string): Promise<void> {
    await this.page.locator("dialog").waitFor({ state: "detached" });
    await this.page.getByRole("button", { name, exact: true }).click();
  }

  /** Fills fields of the open dialog by label, and presses one of its buttons. */
  async answer(button: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
    const dialog = this.page.getByRole("dialog");
    for (const [label, text] of Object.entries(fields))
      await dialog.getByLabel(label, { exact: true }).fill(text);
    await dialog.getByRole("button", { name: button, exact: true }).click();
  }

  async signIn({ user, password }: { user: string; password: string }): Promise<void> {
    await this.press("Sign in");
    await this.answer("Sign in", { User: user, Password: password });
    await this.see("Sign out");
  }

  async search(text: string): Promise<void> {
    await this.page.getByLabel("Search, or enter a path").fill(text);
    await this.page.keyboard.press("Enter");
  }

  /** What axe finds with all its default rules, and whether the page is wider than the window. */
  async violations(): Promise<string[]> {
    if (await this.page.evaluate("window.axe === undefined"))
      await this.page.evaluate(requireTool("axe-core").source);
    const found = await this.page.evaluate<axe.Result[]>(
      "axe.run({ resultTypes: ['violations'] }).then((result) => result.violations)",
    );
    const lines = found.flatMap(({ id, nodes }) =>
      nodes.slice(0, 2).map((node) => `${id}: ${node.html} ${node.failureSummary}`),
    );
    const isTooWide = await this.page.evaluate("document.documentElement.scrollWidth > innerWidth");
    return isTooWide ? [...lines, "the page is wider than the window"] : lines;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.page.close();
  }
}
