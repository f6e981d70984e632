import { render } from "preact";
import { App } from "./app.tsx";
import { keepFocus } from "./state/focus.ts";

const root = document.getElementById("app")!;
keepFocus(root);
render(<App />, root);
