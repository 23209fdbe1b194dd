// Installs the service workers: one keeps the app's files, and one sends the queue after the app is closed.

import { onChange } from "./bus.js";
import { waitingCount } from "./send-forms.js";
import { uploadOrigin } from "./server.js";
import { session } from "./session.js";

const KEEPER = "/entri/sw.js";

/** Trusted Types requires a policy for a script's URL. */
const policy = /** @type {any} */ (globalThis).trustedTypes?.createPolicy("entri", { createScriptURL: (/** @type {string} */ url) => url });

/** @type {(url: string, options: RegistrationOptions) => Promise<ServiceWorkerRegistration>} */
const register = (url, options) => navigator.serviceWorker.register(policy?.createScriptURL(url) ?? url, options);

/** Resolves to whether the browser refuses to install the app. */
export async function keepOffline() {
  if (!("serviceWorker" in navigator)) return true;
  try {
    const keeper = await register(KEEPER, { scope: "/entri/", updateViaCache: "none" });
    if ("sync" in keeper) installSender().catch((error) => console.warn("sender", error));
    return false;
  } catch (error) {
    // Any other error is a network error, and the next start retries. No browser trusts a demo's certificate.
    return /** @type {Error} */ (error).name === "SecurityError" && !(await fetch(KEEPER).catch(() => null))?.headers.has("rakit-demo");
  }
}

async function installSender() {
  const url = new URL(`sender.js?unggah=${encodeURIComponent(uploadOrigin())}`, import.meta.url);
  const sender = await register(url.href, { type: "module", updateViaCache: "all" });
  // Each release has its own scope, below that of the app.
  for (const other of await navigator.serviceWorker.getRegistrations()) if (/\/entri\/\w+\/$/.test(other.scope) && other.scope !== sender.scope) void other.unregister();
  let isNeeded = false;
  // It fails until the worker is active, and if the user forbids it.
  const request = () => isNeeded && /** @type {any} */ (sender).sync.register("kirim").catch(() => undefined);
  const update = async () => {
    const wasNeeded = isNeeded;
    const account = await session();
    isNeeded = Boolean(account?.token) && (await waitingCount(account.username)) > 0;
    if (!wasNeeded) request();
  };
  onChange(update);
  // A closing page has no time to read the database.
  document.addEventListener("visibilitychange", () => document.hidden && request());
  addEventListener("offline", request);
  await update();
}
