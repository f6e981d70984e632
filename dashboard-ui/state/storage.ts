type Place = "localStorage" | "sessionStorage";

/** A stored value; null if there is none or the browser forbids storage. */
export function remembered(place: Place, key: string): string | null {
  try {
    return window[place].getItem(`menagerie.${key}`);
  } catch {
    return null;
  }
}

/** Stores a value, or removes it if it is null. */
export function remember(place: Place, key: string, value: string | null): void {
  try {
    if (value === null) window[place].removeItem(`menagerie.${key}`);
    else window[place].setItem(`menagerie.${key}`, value);
  } catch {
    // Without storage the value lasts until the page is reloaded.
  }
}
