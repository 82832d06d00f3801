// Documents in the page: base64 and gzip, which browsers unpack themselves.

/** The bytes behind base64. */
export function bytesOf(text) {
  const digits = atob(text.trim());
  const bytes = new Uint8Array(digits.length);
  for (let i = 0; i < digits.length; i += 1) bytes[i] = digits.charCodeAt(i);
  return bytes;
}

/** Reads the packed JSON of an element; null if the page has no such element. */
export async function unpack(id) {
  const element = document.getElementById(id);
  if (!element) return null;
  const packed = new Blob([bytesOf(element.textContent)]).stream();
  return new Response(packed.pipeThrough(new DecompressionStream('gzip'))).json();
}
