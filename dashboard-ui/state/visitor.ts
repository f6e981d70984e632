import { computed, signal } from "@preact/signals";
import type { About } from "../../src/dashboard/shared/api.ts";
import { call, token } from "./api.ts";

/** What the back end last reported about itself and the visitor. */
export const about = signal<About | undefined>(undefined);
/** Whether to offer changes. The back end and the ACLs decide whether they are made. */
export const mayWrite = computed(() => about.value?.operator != null && !about.value.isReadOnly);
/** Whether the sign-in dialog is open. */
export const isSigningIn = signal(false);
/** The token of the last sign-out that failed. */
const failedSignOut = signal<string | null>(null);
/** Whether the operator has tried to sign out, and is still signed in. */
export const hasSignOutFailed = computed(() => token.value !== null && token.value === failedSignOut.value);

/** Updates {@link about}, and forgets a token that has expired. */
export async function refreshVisitor(): Promise<void> {
  const sent = token.peek();
  const answer = await call("about");
  if (sent !== token.peek()) return;
  if (JSON.stringify(answer) !== JSON.stringify(about.peek())) about.value = answer;
  if (answer.operator === null) token.value = null;
}

/** Ends the operator's session. If that fails, the token stays, because it is still valid and is needed to try again. */
export async function signOut(): Promise<void> {
  try {
    await call("signOut");
  } catch {
    failedSignOut.value = token.peek();
    return;
  }
  about.value &&= { ...about.value, operator: null };
  token.value = null;
}
