// Notifies screens in all tabs that the local data changed.

const channel = "BroadcastChannel" in globalThis ? new BroadcastChannel("rakit-entri") : null;
const listeners = new Set();

function tell() {
  for (const listener of listeners) listener();
}

channel?.addEventListener("message", tell);

/** Reports a change of queue, receipts, drafts or session. */
export function changed() {
  tell();
  channel?.postMessage("changed");
}

/** Subscribes to changes. Returns a function that unsubscribes. */
export function onChange(listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Draws a screen, and again on every change until the screen is left. Resolves after the first drawing. */
export async function follow(context, draw) {
  await draw();
  if (!context.alive()) return;
  context.onLeave(onChange(draw));
  // The last change of a form, such as its receipt, may have come after the first drawing read the database.
  void draw();
}
