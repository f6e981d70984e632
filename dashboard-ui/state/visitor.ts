import { batch, computed, signal } from "@preact/signals";
import type { About } from "../../src/dashboard/shared/api.ts";
import { call, token } from "./api.ts";

/** What the back end last reported about itself and the visitor. */
export const about = signal<About | undefined>(undefined);
/** The token of the first sign-in that has ended without a sign-out, as at a restart of the server. */
const endedToken = signal<string | null>(null);
/** Whether the sign-in has ended by itself, and the operator has neither signed in again nor signed out. */
export const hasSignInEnded = computed(() => endedToken.value !== null && token.value === null);
/**
 * A page is mounted again when this changes, so that nothing stays that only the previous user may read. It does not
 * change when a sign-in ends by itself or is renewed, because the page may hold a draft.
 */
export const pageKey = computed(() => endedToken.value ?? token.value);
/**
 * Whether to offer changes. The back end and the ACLs decide whether they are made. It stays true when a sign-in ends by
 * itself, so that dialogs stay open.
 */
export const mayWrite = computed(
  () => (about.value?.operator != null || endedToken.value !== null) && about.value?.isReadOnly === false,
);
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
  batch(() => {
    if (JSON.stringify(answer) !== JSON.stringify(about.peek())) about.value = answer;
    if (answer.operator !== null) return;
    endedToken.value ??= sent;
    token.value = null;
  });
}

/** Ends the operator's session. If that fails, the token stays, because it is still valid and is needed to try again. */
export async function signOut(): Promise<void> {
  try {
    await call("signOut");
  } catch {
    failedSignOut.value = token.peek();
    return;
  }
  becomeVisitor();
}

/** Forgets the sign-in, and with it the state of the page. */
export function becomeVisitor(): void {
  batch(() => {
    about.value &&= { ...about.value, operator: null };
    [token.value, endedToken.value] = [null, null];
  });
}
