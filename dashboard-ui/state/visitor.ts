import { computed, signal } from "@preact/signals";
import type { About } from "../../src/dashboard/shared/api.ts";
import { call, token } from "./api.ts";

/** What the back end last reported about itself and the visitor. */
export const about = signal<About | undefined>(undefined);
/** Whether to offer changes. The back end and the ACLs decide whether they are made. */
export const mayWrite = computed(() => about.value?.operator != null && !about.value.isReadOnly);
/** Whether the sign-in dialog is open. */
export const isSigningIn = signal(false);

/** Updates {@link about}, and forgets a token that has expired. */
export async function refreshVisitor(): Promise<void> {
  const sent = token.peek();
  const answer = await call("about");
  if (sent !== token.peek()) return;
  if (JSON.stringify(answer) !== JSON.stringify(about.peek())) about.value = answer;
  if (answer.operator === null) token.value = null;
}

/** Ends the operator's session. The token is forgotten even if the back end cannot be reached. */
export async function signOut(): Promise<void> {
  await call("signOut").catch(() => undefined);
  about.value &&= { ...about.value, operator: null };
  token.value = null;
}
