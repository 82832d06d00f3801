// Texts that last as long as the browser's tab. The page works without them if the browser forbids storage.

export function recall(key: string): string | null {
  try {
    return sessionStorage.getItem(key);
  } catch {
    return null;
  }
}

/** Null forgets the key. */
export function remember(key: string, text: string | null) {
  try {
    if (text === null) sessionStorage.removeItem(key);
    else sessionStorage.setItem(key, text);
  } catch {
    // The text then lasts until a reload.
  }
}
