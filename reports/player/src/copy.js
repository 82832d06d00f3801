// Text for the clipboard.

/** Copies a text, and says so on the button for a moment. */
export async function copy(button, text) {
  const label = button.textContent;
  if (label === 'Copied') return;
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = 'Copied';
  } catch {
    prompt('Copy this:', text);
  }
  setTimeout(() => { button.textContent = label; }, 1500);
}
