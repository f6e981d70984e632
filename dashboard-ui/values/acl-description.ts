import { splitAclEntry } from "../../src/actions/acl-entry.ts";

const PERMISSIONS = {
  r: "read",
  w: "write",
  c: "create children",
  d: "delete children",
  a: "change the ACL",
};
const list = new Intl.ListFormat("en-GB");

/** An entry of the form `scheme:id:perms` as the two halves of a sentence. */
export function describeAcl(entry: string): { readonly who: string; readonly may: string } {
  const { scheme = "", id = "", perms: letters = "" } = splitAclEntry(entry) ?? {};
  const allowed = Object.entries(PERMISSIONS)
    .filter(([letter]) => letters.includes(letter))
    .map(([, content]) => content);
  const may = allowed.length === 5 ? "do everything" : list.format(allowed) || "do nothing";
  return { who: whoIs(scheme, id), may: `may ${may}` };
}

function whoIs(scheme: string, id: string): string {
  switch (scheme) {
    case "world":
      return "Everyone";
    case "auth":
      return "You";
    case "digest":
      return `The user ${id.split(":")[0]}`;
    case "sasl":
      return `The SASL user ${id}`;
    case "ip":
      return `Clients from ${id}`;
    case "x509":
      return `The certificate ${id}`;
    default:
      return `${id} (${scheme})`;
  }
}
