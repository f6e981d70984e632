import { type Signal, useSignal } from "@preact/signals";
import { Icon } from "./icon.tsx";

/** A row of buttons of which one is chosen. */
export function Choice<T extends string>(props: {
  label: string;
  options: readonly T[];
  value: T;
  onChange(value: T): void;
}) {
  return (
    <fieldset class="choice" aria-label={props.label}>
      {props.options.map((option) => (
        <button
          key={option}
          type="button"
          aria-pressed={option === props.value}
          onClick={() => props.onChange(option)}
        >
          {option}
        </button>
      ))}
    </fieldset>
  );
}

/** A search field. The key `/` puts the focus into the first one of a page. */
export function Filter({ label, text }: { label: string; text: Signal<string> }) {
  return (
    <label class="filter">
      <Icon name="search" />
      <input
        type="search"
        aria-label={label}
        placeholder={label}
        spellcheck={false}
        autocapitalize="off"
        value={text.value}
        onInput={(event) => (text.value = event.currentTarget.value)}
      />
    </label>
  );
}

/** A text field with its label. */
export function Field(props: {
  label: string;
  text: Signal<string>;
  placeholder?: string;
  autocomplete?: string;
  isSecret?: boolean;
}) {
  const { text } = props;
  const common = {
    value: text.value,
    placeholder: props.placeholder,
    autocomplete: props.autocomplete ?? "off",
    onInput: (event: Event) => (text.value = (event.target as HTMLInputElement).value),
  };
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: both branches are inputs
    <label class="field">
      {props.label}
      {props.isSecret ? (
        <input type="password" {...common} />
      ) : (
        <input type="text" spellcheck={false} autocapitalize="off" {...common} />
      )}
    </label>
  );
}

/** A checkbox with its label. */
export function Check({ label, isOn }: { label: string; isOn: Signal<boolean> }) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={isOn.value}
        onChange={(event) => (isOn.value = event.currentTarget.checked)}
      />
      {label}
    </label>
  );
}

/** A button that copies a text to the clipboard. */
export function CopyButton({ text }: { text(): string }) {
  const label = useSignal("Copy");
  const copy = (): void => {
    const fill = (event: ClipboardEvent): void => {
      event.clipboardData?.setData("text/plain", text());
      event.preventDefault();
    };
    const done = (isCopied: boolean): void => {
      label.value = isCopied ? "Copied" : "Not copied";
      setTimeout(() => (label.value = "Copy"), 1500);
    };
    // Browsers offer navigator.clipboard only on HTTPS and localhost, and most AdminServers are neither.
    if (isSecureContext)
      navigator.clipboard.writeText(text()).then(
        () => done(true),
        () => done(false),
      );
    else {
      document.addEventListener("copy", fill);
      done(document.execCommand("copy"));
      document.removeEventListener("copy", fill);
    }
  };
  return (
    <button type="button" aria-live="polite" onClick={copy}>
      {label}
    </button>
  );
}

/** Saves a file on the visitor's machine. */
export function download(name: string, parts: BlobPart[]): void {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
