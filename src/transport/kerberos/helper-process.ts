/** The functions of the helper process. Tokens are in base64, and `id` names a client's context. */
export interface HelperCalls {
  load(): string;
  accept(token: string): Promise<{ reply: string | null; user: string; target: string }>;
  begin(id: number, service: string, principal: string): Promise<string>;
  step(id: number, token: string): Promise<string | null>;
  unwrap(id: number, token: string): Promise<string>;
  wrap(id: number, message: string): Promise<string>;
  end(id: number): boolean;
}

interface HelperRequest {
  readonly number: number;
  readonly name: keyof HelperCalls;
  readonly args: unknown[];
}

/** The part of the optional package `kerberos` that the helper uses. */
interface KerberosPackage {
  readonly version: string;
  readonly GSS_C_MUTUAL_FLAG: number;
  readonly GSS_C_SEQUENCE_FLAG: number;
  readonly GSS_C_INTEG_FLAG: number;
  readonly GSS_MECH_OID_KRB5: number;
  initializeServer(service: string): Promise<GssAcceptor>;
  initializeClient(service: string, options: object): Promise<GssInitiator>;
}

interface GssAcceptor {
  readonly response: string | null;
  readonly username: string;
  readonly targetName: string;
  step(token: string): Promise<unknown>;
}

interface GssInitiator {
  step(token: string): Promise<string>;
  unwrap(token: string): Promise<string>;
  wrap(message: string, options: object): Promise<string>;
}

/**
 * The main function of the helper process (see `gss-helper.ts`). The process's argument is the file from which
 * `kerberos` is resolved. The function runs from its source text, so it must use no value from outside its body.
 */
export function runHelper(): void {
  const fs = process.getBuiltinModule("node:fs");
  const requireFromCaller = process.getBuiltinModule("node:module").createRequire(process.argv[1]!);
  const contexts = new Map<number, Promise<GssInitiator>>();
  let directory: string | undefined;
  process.title = "menagerie-kerberos";
  // A service manager signals all processes of a unit. Without a listener, Node.js would open its debugger.
  process.on("SIGUSR1", () => {});

  // The caller decides on the server's host name, so the library must not rewrite it by DNS.
  try {
    directory = fs.mkdtempSync(`${process.getBuiltinModule("node:os").tmpdir()}/menagerie-krb5-`);
    const file = `${directory}/krb5.conf`;
    fs.writeFileSync(file, '[libdefaults]\ndns_canonicalize_hostname = false\nqualify_shortname = ""\n');
    process.env.KRB5_CONFIG = `${file}:${process.env.KRB5_CONFIG || "/etc/krb5.conf"}`;
  } catch {
    // Without a writable temporary directory, the settings of krb5.conf stay in force.
  }

  function kerberos(): KerberosPackage {
    try {
      return requireFromCaller("kerberos");
    } catch (error) {
      throw Object.assign(new Error((error as Error).message.split("\n")[0]), { isMissing: true });
    }
  }

  /** A context is missing if an earlier helper process began it. */
  function contextOf(id: number): Promise<GssInitiator> {
    return contexts.get(id) ?? Promise.reject(new Error("the helper process was restarted"));
  }

  const calls: HelperCalls = {
    load: () => kerberos().version,
    async accept(token) {
      const server = await kerberos().initializeServer("");
      await server.step(token);
      return { reply: server.response, user: server.username, target: server.targetName };
    },
    async begin(id, service, principal) {
      const gss = kerberos();
      const flags = gss.GSS_C_MUTUAL_FLAG | gss.GSS_C_SEQUENCE_FLAG | gss.GSS_C_INTEG_FLAG;
      contexts.set(id, gss.initializeClient(service, { principal, flags, mechOID: gss.GSS_MECH_OID_KRB5 }));
      return (await contextOf(id)).step("");
    },
    step: async (id, token) => (await contextOf(id)).step(token),
    unwrap: async (id, token) => (await contextOf(id)).unwrap(token),
    wrap: async (id, message) => (await contextOf(id)).wrap(message, {}),
    end: (id) => contexts.delete(id),
  };

  process.on("message", async ({ number, name, args }: HelperRequest) => {
    const send = (reply: object): unknown => process.send?.({ number, ...reply }, () => {});
    try {
      send({ value: await Reflect.apply(calls[name], calls, args) });
    } catch (error) {
      const { message, isMissing } = error as Error & { isMissing?: boolean };
      send({ error: message, isMissing });
    }
  });

  /** An ordinary exit would wait for calls that are blocked on the KDC. */
  function end(): void {
    if (directory !== undefined) fs.rmSync(directory, { recursive: true, force: true });
    process.kill(process.pid, "SIGKILL");
  }
  for (const event of ["disconnect", "exit", "SIGINT", "SIGTERM", "SIGHUP"]) process.on(event, end);
}
