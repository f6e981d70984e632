import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Notice } from "./states.tsx";

const FAILED = "This part of the dashboard could not be loaded. Reload the page.";

/** Loads a chunk of code when it is first shown, so that the first view does not pay for it. */
export function OnDemand<Module>(props: {
  load(): Promise<Module>;
  children(module: Module): ComponentChildren;
  placeholder?: ComponentChildren;
}) {
  const [state, setState] = useState<{ module: Module } | "loading" | "failed">("loading");
  useEffect(() => {
    props.load().then(
      (module) => setState({ module }),
      () => setState("failed"),
    );
  }, []);
  if (state === "failed") return <Notice tone="bad">{FAILED}</Notice>;
  return <>{state === "loading" ? props.placeholder : props.children(state.module)}</>;
}
