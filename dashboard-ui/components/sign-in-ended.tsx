import type { ComponentChildren } from "preact";
import { hasSignInEnded, isSigningIn } from "../state/visitor.ts";
import { Icon } from "./icon.tsx";

/** Says that the sign-in has ended by itself, and offers a new one. `children` are further buttons. */
export function SignInEnded({ children }: { children?: ComponentChildren }) {
  if (!hasSignInEnded.value) return null;
  return (
    <div class="notice warn with-actions" role="status">
      <Icon name="warn" />
      <span>
        Your sign-in has ended, as it does when it expires, the password changes or the server restarts. What
        you have typed is kept.
      </span>
      <div class="actions">
        <button type="button" onClick={() => (isSigningIn.value = true)}>
          Sign in again
        </button>
        {children}
      </div>
    </div>
  );
}
