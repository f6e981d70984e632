import { connect, createServer, type Socket } from "node:net";
import { text as textOf } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { ApiHost } from "../../../../src/admin/api-host.ts";
import type { Backups } from "../../../../src/admin/backups.ts";
import type { DashboardHost } from "../../../../src/admin/dashboard-host.ts";
import type { DashboardPlugin } from "../../../../src/admin/dashboard-plugin.ts";
import { type AdminAppOptions, createAdminApp } from "../../../../src/admin/http/admin-app.ts";
import { ADMIN_COMMANDS } from "../../../../src/admin/http/command-table.ts";
import { ADMIN_LIMITS_DEFAULT } from "../../../../src/admin/http/limits.ts";
import {
  AdminServerError,
  addressToBind,
  startAdminServer,
} from "../../../../src/admin/http/start-admin-server.ts";
import { ZXID_ZERO } from "../../../../src/protocol/zxid.ts";
import { RecentChanges } from "../../../../src/server/admin/change-feed.ts";
import { localAccess } from "../../../../src/server/admin/local-access.ts";
import { FakeAdminView, FakeLog, nextTurn, unusedServices } from "../../../support/admin/fake-admin-view.ts";
import { override } from "../../../support/override.ts";
import { adminContext } from "../../../support/servers/server-parts.ts";

let view: FakeAdminView;
let log: FakeLog;
const closers: (() => Promise<unknown>)[] = [];

beforeEach(() => {
  view = new FakeAdminView();
  log = new FakeLog();
});

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

function optionsWith(changes: Partial<AdminAppOptions> = {}): AdminAppOptions {
  return {
    ...unusedServices,
    view,
    log,
    commandUrl: "/commands",
    idleTimeoutMs: 30_000,
    trustsForwardedFor: false,
    nextTurn,
    ...changes,
  };
}

async function makeApp(changes: Partial<AdminAppOptions> = {}) {
  const app = await createAdminApp(optionsWith(changes));
  closers.push(() => app.close());
  return app;
}

async function start(changes: Partial<AdminAppOptions> = {}) {
  const server = await startAdminServer({ ...optionsWith(changes), address: "127.0.0.1", port: 0 });
  closers.push(() => server.close());
  return server;
}

/** Everything the server sends until it closes the connection. */
async function exchange(port: number, bytes: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  socket.setEncoding("utf8");
  let text = "";
  socket.on("data", (chunk) => {
    text += chunk;
  });
  socket.on("error", () => {});
  if (bytes !== "") socket.write(bytes);
  await closed(socket);
  return text;
}

function closed(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.once("close", () => resolve()));
}

describe("paths and methods", () => {
  it.each(["/commands", "/commands/"])("%s lists the commands in alphabetical order", async (url) => {
    const app = await makeApp();
    for (const method of ["GET", "POST"] as const) {
      const response = await app.inject({ method, url });
      expect(response.statusCode).toBe(200);
      expect(response.headers["content-type"]).toBe("text/html;charset=utf-8");
      const names = Object.keys(ADMIN_COMMANDS).sort();
      expect(response.body).toBe(names.map((n) => `<a href="/commands/${n}">${n}</a>\n<br/>\n`).join(""));
    }
  });

  it.each(["CONS", "snapshots", "connections/x", "constructor", "__proto__", "%3Cb%3E"])(
    "%s is an unknown command",
    async (name) => {
      const app = await makeApp();
      const response = await app.inject({ method: "GET", url: `/commands/${name}` });
      expect(response.statusCode).toBe(200);
      const decoded = decodeURIComponent(name);
      expect(response.body).toBe(
        `{\n  "command" : "${decoded}",\n  "error" : "Unknown command: ${decoded}"\n}`,
      );
      expect(response.headers["content-type"]).toBe("application/json");
    },
  );

  it.each(["/", "/favicon.ico", "/commandsx", "/metrics"])("%s is not found", async (url) => {
    const app = await makeApp();
    const response = await app.inject({ method: "GET", url });
    expect(response.statusCode).toBe(404);
    expect(response.json()).toEqual({ error: `Not found: ${url}; the commands are below /commands` });
  });

  it("the command URL is configurable, and can be the root", async () => {
    const other = await makeApp({ commandUrl: "/zk/admin" });
    expect((await other.inject("/zk/admin/ruok")).json()).toEqual({ command: "ruok", error: null });
    expect((await other.inject("/zk/admin")).body).toContain('<a href="/zk/admin/ruok">ruok</a>');
    expect((await other.inject("/commands/ruok")).statusCode).toBe(404);
    const root = await makeApp({ commandUrl: "/" });
    expect((await root.inject("/ruok")).json()).toEqual({ command: "ruok", error: null });
    expect((await root.inject("/")).body).toContain('<a href="/ruok">ruok</a>');
  });

  it("POST to a GET command and GET to a POST command return 405 and the allowed method", async () => {
    const app = await makeApp();
    const post = await app.inject({ method: "POST", url: "/commands/cons" });
    expect([post.statusCode, post.headers.allow]).toEqual([405, "GET"]);
    expect(post.json()).toEqual({ command: "cons", error: "Command cons takes GET only" });
    const get = await app.inject({ method: "GET", url: "/commands/shed" });
    expect([get.statusCode, get.headers.allow]).toEqual([405, "POST"]);
    expect(get.json()).toEqual({ command: "shed", error: "Command shed takes POST only" });
    expect(view.calls).toEqual([]);
  });

  it.each([
    ["PUT", 405],
    ["DELETE", 405],
    ["PATCH", 405],
    ["TRACE", 403],
    ["OPTIONS", 200],
  ] as const)("%s returns %i", async (method, status) => {
    const { port } = await start();
    const answer = await exchange(
      port,
      `${method} /commands/stat_reset HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`,
    );
    expect(answer).toMatch(new RegExp(`^HTTP/1\\.1 ${status} `));
    if (status !== 403) expect(answer).toMatch(/^allow: GET, HEAD, POST, OPTIONS\r$/im);
    expect(view.calls).toEqual([]);
  });

  it("HEAD returns the length and no body", async () => {
    const app = await makeApp();
    const response = await app.inject({ method: "HEAD", url: "/commands/ruok" });
    expect(response.statusCode).toBe(200);
    expect(response.headers["content-length"]).toBe("42");
    expect(response.body).toBe("");
  });

  it("a bad percent-encoding returns 400", async () => {
    const app = await makeApp();
    const response = await app.inject({ method: "GET", url: "/commands/%zz" });
    expect(response.statusCode).toBe(400);
    expect(response.headers["content-type"]).toBe("application/json");
  });

  it("takes the caller's address from X-Forwarded-For only if configured to", async () => {
    const headers = { authorization: "ip", "x-forwarded-for": "10.1.2.3, 10.9.9.9" };
    for (const trustsForwardedFor of [false, true]) {
      const app = await makeApp({ trustsForwardedFor });
      await app.inject({ method: "POST", url: "/commands/shed", headers });
      expect(view.caller?.remoteHost).toBe(trustsForwardedFor ? "10.9.9.9" : "127.0.0.1");
    }
  });
});

describe("internal errors", () => {
  it("return 500 without details, and are logged", async () => {
    view.directorySizes = () => Promise.reject(new Error("EIO: secret path"));
    const app = await makeApp();
    const response = await app.inject("/commands/dirs");
    expect(response.statusCode).toBe(500);
    expect(response.json()).toEqual({ error: "The command failed; see the server's log" });
    expect(log.lines).toEqual(["error admin command failed"]);
  });
});

describe("limits", () => {
  const limits = {
    ...ADMIN_LIMITS_DEFAULT,
    headerTimeoutMs: 40,
    requestTimeoutMs: 80,
    slowCheckIntervalMs: 10,
  };

  it("incomplete headers time out with 408, and the connection is closed", async () => {
    const { port } = await start({ limits });
    expect(await exchange(port, "GET /commands/ruok HTTP/1.1\r\nHost: x\r\nX-Slow: ")).toMatch(
      /^HTTP\/1\.1 408 /,
    );
  });

  it("an incomplete body times out with 408, and the connection is closed", async () => {
    const { port } = await start({ limits });
    const head =
      "POST /commands/shed HTTP/1.1\r\nHost: x\r\nAuthorization: ip\r\nContent-Length: 20\r\n\r\n{";
    expect(await exchange(port, head)).toMatch(/^HTTP\/1\.1 408 /);
    expect(view.calls).toEqual([]);
  });

  it("a connection that sends nothing is closed after the idle timeout", async () => {
    const { port } = await start({ idleTimeoutMs: 30 });
    expect(await exchange(port, "")).toBe("");
  });

  it("a query longer than the header limit returns 431", async () => {
    const { port } = await start();
    const query = "x".repeat(ADMIN_LIMITS_DEFAULT.headerBytesMax);
    const answer = await exchange(port, `GET /commands/stmk?traceMask=${query} HTTP/1.1\r\nHost: x\r\n\r\n`);
    expect(answer).toMatch(/^HTTP\/1\.1 431 /);
  });

  it("a body longer than the body limit returns 413", async () => {
    const app = await makeApp();
    const payload = `{"percentage":1${" ".repeat(ADMIN_LIMITS_DEFAULT.bodyBytesMax)}}`;
    const response = await app.inject({ method: "POST", url: "/commands/shed", payload });
    expect(response.statusCode).toBe(413);
    expect(response.headers["content-type"]).toBe("application/json");
  });

  it("connections above the limit are closed when they arrive", async () => {
    const { port } = await start({ limits: { ...ADMIN_LIMITS_DEFAULT, connectionsMax: 1 } });
    const first = connect(port, "127.0.0.1");
    await new Promise<void>((resolve) => first.once("connect", () => resolve()));
    first.write("GET /commands/ruok HTTP/1.1\r\nHost: x\r\n\r\n");
    await new Promise<void>((resolve) => first.once("data", () => resolve()));
    expect(await exchange(port, "GET /commands/ruok HTTP/1.1\r\nHost: x\r\n\r\n")).toBe("");
    first.destroy();
  });

  it("bytes that are not HTTP return 400", async () => {
    const { port } = await start();
    expect(await exchange(port, "\u0000\u0001\u0002 nonsense\r\n\r\n")).toMatch(/^HTTP\/1\.1 400 /);
  });
});

describe("long responses", () => {
  it("are streamed completely over many turns, while other requests are served in between", async () => {
    const count = 20_000;
    view.watchesByPath = () =>
      Array.from({ length: count }, (_, i) => ({ path: `/app/node-${i}`, sessionIds: [] }));
    let turns = 0;
    let release = () => {};
    const shortIsAnswered = new Promise<void>((resolve) => {
      release = resolve;
    });
    const { port } = await start({
      nextTurn: () => {
        turns++;
        return shortIsAnswered;
      },
    });
    const long = fetch(`http://127.0.0.1:${port}/commands/wchp`);
    const short = await fetch(`http://127.0.0.1:${port}/commands/ruok`);
    expect(await short.json()).toEqual({ command: "ruok", error: null });
    release();
    const parsed = JSON.parse(await (await long).text());
    expect(Object.keys(parsed.path_to_session_ids)).toHaveLength(count);
    expect(parsed.error).toBe(null);
    expect(turns).toBeGreaterThan(30);
  });

  it("are no longer generated once the client has disconnected", async () => {
    let made = 0;
    let end = () => {};
    const ended = new Promise<void>((resolve) => {
      end = resolve;
    });
    view.watchesBySession = function* () {
      try {
        for (;;) {
          made++;
          yield { sessionId: view.traceMask(), paths: ["/a"] };
        }
      } finally {
        end();
      }
    };
    const { port } = await start();
    const socket = connect(port, "127.0.0.1");
    socket.once("data", () => socket.destroy());
    socket.write("GET /commands/watches HTTP/1.1\r\nHost: x\r\n\r\n");
    await ended;
    expect(made).toBeGreaterThan(1);
  });
});

describe("starting and stopping", () => {
  it("treats 0.0.0.0 as all addresses, including IPv6 where available", () => {
    expect(addressToBind("0.0.0.0", true)).toBe("::");
    expect(addressToBind("0.0.0.0", false)).toBe("0.0.0.0");
    expect(addressToBind("127.0.0.1", true)).toBe("127.0.0.1");
  });

  it("logs the address that it listens on", async () => {
    const { port } = await start();
    expect(log.lines).toEqual([
      `info Started AdminServer on address 127.0.0.1, port ${port} and command URL /commands`,
    ]);
  });

  it("rejects with advice when the port is in use", async () => {
    const blocker = createServer();
    await new Promise<void>((resolve) => blocker.listen(0, "127.0.0.1", resolve));
    closers.push(() => new Promise((resolve) => blocker.close(resolve)));
    const { port } = blocker.address() as { port: number };
    const error = await startAdminServer({ ...optionsWith(), address: "127.0.0.1", port }).catch(
      (e: unknown) => e,
    );
    expect(error).toBeInstanceOf(AdminServerError);
    expect((error as AdminServerError).code).toBe("EADDRINUSE");
    expect((error as AdminServerError).message).toBe(
      `Problem starting AdminServer on address 127.0.0.1, port ${port} and command URL /commands: ` +
        "the port is in use; choose another admin.serverPort or set admin.enableServer=false",
    );
  });

  it("closes idle connections when it stops", async () => {
    const server = await startAdminServer({ ...optionsWith(), address: "127.0.0.1", port: 0 });
    const socket = connect(server.port, "127.0.0.1");
    socket.write("GET /commands/ruok HTTP/1.1\r\nHost: x\r\n\r\n");
    await new Promise<void>((resolve) => socket.once("data", () => resolve()));
    const isClosed = closed(socket);
    await server.close();
    await isClosed;
  });
});

it("an authorised restore may take longer to upload than any other request", async () => {
  let uploaded = "";
  let started = (): void => {};
  const restore = async (_caller: unknown, stream: AsyncIterable<Uint8Array>) => {
    started();
    uploaded = await textOf(stream);
    return { snapshotZxid: ZXID_ZERO, zxid: ZXID_ZERO, warnings: [] };
  };
  view.authorize = () => "authorized";
  const { port } = await start({
    limits: { ...ADMIN_LIMITS_DEFAULT, requestTimeoutMs: 20 },
    backups: { ...unusedServices.backups, rejection: () => undefined, restore },
  });
  const head = "POST /commands/restore HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n";
  const socket = connect(port, "127.0.0.1");
  await new Promise<void>((resolve) => {
    started = resolve;
    socket.write(`${head}Connection: close\r\nAuthorization: ip\r\n\r\na`);
  });
  // This request starts later, and its connection is closed when it times out.
  expect(await exchange(port, `${head}\r\na`)).toContain("401");
  socket.write("b");
  expect([await textOf(socket), uploaded]).toEqual([expect.stringContaining("200 OK"), "ab"]);
});

describe("mounted applications", () => {
  /** Responds to every request with the caller's address if its host knows one, and otherwise with "mounted". */
  function mountable(onClose = () => {}) {
    const plugin = async (
      app: Parameters<DashboardPlugin>[0],
      { host }: { host: DashboardHost | ApiHost },
    ) => {
      app.all("/*", async ({ raw }) => ("callerOf" in host ? host.callerOf(raw).address : "mounted"));
      app.addHook("onClose", async () => onClose());
    };
    const context = adminContext();
    const access = localAccess(context, new RecentChanges(context.hub));
    return { load: async () => plugin, access, readersMax: 1 };
  }

  it.each(["api", "dashboard"])("overlapping first requests load the %s once", async (name) => {
    const mounted: { load(): unknown } = mountable();
    const load = vi.spyOn(mounted, "load");
    const app = await makeApp({ [name]: mounted });
    await Promise.all([app.inject("/v1/a"), app.inject("/v1/b")]);
    expect(load).toHaveBeenCalledOnce();
  });

  it.each(["api", "dashboard"])(
    "the %s leaves the commands alone, and closes with the server",
    async (name) => {
      const onClose = vi.fn();
      const app = await makeApp({ commandUrl: "/v1/commands", [name]: mountable(onClose) });
      expect((await app.inject({ method: "PUT", url: "/v1/commands/ruok" })).statusCode).toBe(405);
      expect((await app.inject({ method: "PUT", url: "/v1/commands2" })).statusCode).toBe(200);
      await app.close();
      expect(onClose).toHaveBeenCalledOnce();
    },
  );

  it.each([
    [true, "192.0.2.2"],
    [false, "127.0.0.1"],
  ])("with trust in a proxy %s, the dashboard sees the caller %s", async (trustsForwardedFor, address) => {
    const app = await makeApp({ trustsForwardedFor, dashboard: mountable() });
    expect(
      (await app.inject({ url: "/", headers: { "x-forwarded-for": "192.0.2.1, ::ffff:192.0.2.2" } })).body,
    ).toBe(address);
  });
});

it("commands at /metrics take the place of the metrics page", async () => {
  const app = await makeApp({ commandUrl: "/metrics/", metricsPage: vi.fn() });
  expect((await app.inject("/metrics")).body).toContain('href="/metrics/ruok"');
});

it.each(["restore", "rest"])("%s takes a body beyond the usual limits", async (name) => {
  const restore = async (_: unknown, stream: AsyncIterable<Uint8Array>) => ({
    snapshotZxid: (await textOf(stream)).length,
    zxid: 1,
    warnings: [],
  });
  const app = await makeApp({
    backups: override<Backups>({ ...unusedServices.backups }, { rejection() {}, restore }),
  });
  const response = await app.inject({
    method: "POST",
    url: `/commands/${name}`,
    headers: { authorization: "ip" },
    payload: Buffer.alloc(70_000),
  });
  expect(response.json().last_zxid).toBe(70_000);
  expect(app.server.requestTimeout).toBe(ADMIN_LIMITS_DEFAULT.uploadTimeoutMs);
});

it.each([false, true])(
  "a connection has no idle timeout while its command runs (fails: %s)",
  async (fails) => {
    const app = await makeApp();
    const steps: unknown[] = [];
    app.addHook(
      "onRequest",
      async ({ raw }) => void Object.assign(raw.socket, { setTimeout: (ms: number) => steps.push(ms) }),
    );
    view.directorySizes = async () => {
      await nextTurn();
      steps.push("run");
      if (fails) throw new Error("failed");
      return { dataDirBytes: 0, dataLogDirBytes: 0 };
    };
    await app.inject("/commands/dirs");
    expect(steps).toEqual([0, "run", 30_000]);
  },
);

it("logs the port that the system has chosen", async () => {
  const info = vi.spyOn(log, "info");
  const { port } = await start();
  expect(info).toHaveBeenCalledWith(
    expect.objectContaining({ port }),
    expect.stringContaining(`port ${port} `),
  );
});
