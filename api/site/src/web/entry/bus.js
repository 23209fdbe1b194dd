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

/**
 * Draws a screen from the phone's data, and again on every change until the screen is left. Resolves after the first
 * drawing. `refresh` asks the server: now, and whenever the officer returns to the app or gets a network.
 */
export async function follow(context, draw, refresh) {
  await draw();
  if (!context.alive()) return;
  const ask = () => document.hidden || refresh();
  addEventListener("online", ask);
  document.addEventListener("visibilitychange", ask);
  const stop = onChange(draw);
  context.onLeave(() => {
    stop();
    removeEventListener("online", ask);
    document.removeEventListener("visibilitychange", ask);
  });
  // The last change of a form, such as its receipt, may have come after the first drawing read the database.
  void draw();
  void refresh();
}
