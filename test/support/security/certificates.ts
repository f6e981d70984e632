import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface CertificateSubject {
  /** As openssl takes it: `/CN=alice/O=Zoo`. By default the file's name. */
  readonly subject?: string;
  /** `subjectAltName` and other extensions, one per line. */
  readonly extensions?: readonly string[];
  /** Options of `openssl x509 -req`, for validity. */
  readonly validity?: readonly string[];
}

/** A test CA and the certificates that it issues, created by openssl as PEM files in a separate directory. */
export class Certificates {
  readonly directory: string = mkdtempSync(join(tmpdir(), "certificates-"));

  constructor(issuer = "Test Authority") {
    this.#openssl(
      ...["req", "-x509", ...NEW_KEY, "-days", "2", "-subj", `/CN=${issuer}`],
      ...["-keyout", this.path("ca.key"), "-out", this.path("ca.pem")],
    );
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  read(name: string): string {
    return readFileSync(this.path(name), "utf8");
  }

  /** Creates `<name>.key`, `<name>.pem` and `<name>-store.pem`, which holds both. */
  issue(
    name: string,
    { subject = `/CN=${name}`, extensions = [], validity = ["-days", "2"] }: CertificateSubject = {},
  ): void {
    const [key, request, certificate] = [`${name}.key`, `${name}.csr`, `${name}.pem`].map((file) =>
      this.path(file),
    ) as [string, string, string];
    this.#openssl("req", ...NEW_KEY, "-utf8", "-subj", subject, "-keyout", key, "-out", request);
    writeFileSync(this.path(`${name}.ext`), extensions.join("\n"));
    this.#openssl(
      ...["x509", "-req", "-in", request, "-extfile", this.path(`${name}.ext`), "-out", certificate],
      ...["-CA", this.path("ca.pem"), "-CAkey", this.path("ca.key"), "-CAcreateserial", ...validity],
    );
    writeFileSync(this.path(`${name}-store.pem`), this.read(`${name}.key`) + this.read(`${name}.pem`));
  }

  /** Our client's `tls` option, with the CA and the certificate of `name`. */
  client(name?: string): { ca: string; cert?: string; key?: string } {
    const ca = this.read("ca.pem");
    return name === undefined
      ? { ca }
      : { ca, cert: this.read(`${name}.pem`), key: this.read(`${name}.key`) };
  }

  dispose(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }

  #openssl(...args: string[]): void {
    try {
      execFileSync("openssl", args, { stdio: ["ignore", "ignore", "pipe"] });
    } catch (error) {
      throw new Error(`openssl ${args[0]}: ${(error as { stderr?: Buffer }).stderr ?? error}`);
    }
  }
}

const NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];
