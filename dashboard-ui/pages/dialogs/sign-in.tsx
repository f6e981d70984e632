import { useSignal } from "@preact/signals";
import { Choice, Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { call, token } from "../../state/api.ts";
import { route } from "../../state/route.ts";
import { about, isSigningIn } from "../../state/visitor.ts";
import { validatePath } from "../../values/paths.ts";

const HINTS = {
  Digest:
    "As with addauth digest. The password is compared with the ACLs of the root and of the znode that you are looking at.",
  SASL: "A user from the servers' JAAS or password file. The server checks the password.",
  Certificate: "You act as the identity in the certificate that your browser has shown.",
};

/** Asks for ZooKeeper credentials. */
export function SignInDialog() {
  const [scheme, user, password] = [useSignal<keyof typeof HINTS>("Digest"), useSignal(""), useSignal("")];
  const needsPassword = scheme.value !== "Certificate";
  const signIn = async () => {
    const { page, path } = route.value;
    const place = page === "tree" && validatePath(path) === undefined ? path : "/";
    const credentials = {
      scheme: scheme.value.toLowerCase(),
      user: user.value,
      password: password.value,
      path: place,
    };
    token.value = (await call("signIn", credentials)).token;
    return "close" as const;
  };
  return (
    <Dialog
      title="Sign in"
      action="Sign in"
      isDisabled={needsPassword && user.value === ""}
      onSubmit={signIn}
      onClose={() => (isSigningIn.value = false)}
    >
      <p>Use your ZooKeeper credentials. The ACLs decide what you may then read and change.</p>
      <Choice
        label="Scheme"
        options={about.value?.hasCertificate ? ["Digest", "SASL", "Certificate"] : ["Digest", "SASL"]}
        value={scheme.value}
        onChange={(value) => (scheme.value = value)}
      />
      {needsPassword && <Field label="User" text={user} autocomplete="username" />}
      {needsPassword && <Field label="Password" text={password} autocomplete="current-password" isSecret />}
      <p class="hint">{HINTS[scheme.value]}</p>
      {!isSecureContext && (
        <Notice tone="warn">
          This page does not use HTTPS, so your password crosses the network unencrypted.
        </Notice>
      )}
    </Dialog>
  );
}
