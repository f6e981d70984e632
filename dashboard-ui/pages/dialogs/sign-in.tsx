import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";
import { Choice, Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Notice } from "../../components/states.tsx";
import { call, failureOf, token } from "../../state/api.ts";
import { route } from "../../state/route.ts";
import { remember, remembered } from "../../state/storage.ts";
import { about, hasSignInEnded, isSigningIn, mayWrite } from "../../state/visitor.ts";
import { validatePath } from "../../values/paths.ts";
import { closeJobChange } from "../applications/job-dialog.tsx";
import { closePause } from "../applications/pause-button.tsx";
import { closeRepair } from "../applications/repair-dialog.tsx";
import { closeDialog } from "./requested.tsx";

const HINTS = {
  Digest:
    "As with addauth digest. The password is checked against the ACLs of the root, of the selected znode and of /operators, if they name this user.",
  SASL: "A user from the servers' JAAS or password file. The server checks the password.",
  Certificate: "You act as the identity in the certificate that your browser presented.",
};

/** Asks for ZooKeeper credentials. */
export function SignInDialog() {
  const scheme = useSignal<keyof typeof HINTS>(about.value?.hasCertificate ? "Certificate" : "Digest");
  const user = useSignal("");
  const password = useSignal("");
  const problem = useSignal("");
  const hasSucceeded = useRef(false);
  const needsPassword = scheme.value !== "Certificate";
  const signIn = async () => {
    const { path } = route.value;
    const place = validatePath(path) === undefined ? path : "/";
    // A renewal happens wherever the sign-in has ended, which need not be a znode that confirms the password.
    const earlierPath = (hasSignInEnded.value && remembered("sessionStorage", "signInPath")) || undefined;
    const credentials = {
      scheme: scheme.value.toLowerCase(),
      user: user.value,
      password: password.value,
      path: place,
      earlierPath,
    };
    token.value = (await call("signIn", credentials)).token;
    remember("sessionStorage", "signInPath", earlierPath ?? place);
    hasSucceeded.current = true;
    return "close" as const;
  };
  const close = (): void => {
    isSigningIn.value = false;
    // Only a request that still waits for a sign-in is cancelled with it.
    if (hasSucceeded.current || mayWrite.value) return;
    closeDialog();
    closeRepair();
    closePause();
    closeJobChange();
  };
  const skipPassword = async (): Promise<void> => {
    try {
      token.value = (await call("signIn", { scheme: "none" })).token;
      hasSucceeded.current = true;
      isSigningIn.value = false;
    } catch (error) {
      problem.value = failureOf(error).message;
    }
  };
  const isLocal = about.value?.isLocal && !about.value.isReadOnly;
  return (
    <Dialog
      title="Sign in"
      action="Sign in"
      isDisabled={needsPassword && user.value === ""}
      onSubmit={signIn}
      onClose={close}
    >
      {isLocal && (
        <div class="field">
          <button type="button" class="primary" onClick={skipPassword}>
            Edit without a password
          </button>
          <p class="hint">
            Available because your browser runs on the dashboard's machine. You can change whatever the ACLs
            allow everyone to change, which on a new server is everything.
          </p>
        </div>
      )}
      {problem.value && <Notice tone="bad">{problem.value}</Notice>}
      <p>
        {isLocal ? "Or sign" : "Sign"} in with ZooKeeper credentials. The ACLs decide what you can read and
        change.
      </p>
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
