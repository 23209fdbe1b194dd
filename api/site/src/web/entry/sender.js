// A service worker that sends the queue while the app is closed. Only browsers with Background Sync install it.
//
// It is apart from `sw.js`, because it needs modules. Some browsers without Background Sync have no such workers.

import { FORMS_LOCK, hurry, PHOTOS_LOCK, sendForms, sendWaitingPhotos, waitingCount } from "./send-forms.js";
import { session } from "./session.js";
import { askStatus } from "./status.js";

/** @type {{clients: {matchAll(options: object): Promise<{url: string, visibilityState: string}[]>}, addEventListener(type: "sync", listener: (event: {waitUntil(work: Promise<void>): void}) => void): void}} */
const worker = /** @type {any} */ (self);

/** Rejects while work is left. The browser then tries again. */
async function sendAll() {
  const account = await session();
  const pages = await worker.clients.matchAll({ includeUncontrolled: true });
  // An app on the screen sends by itself, and asks for this worker again when it is hidden.
  const isOnScreen = pages.some(({ url, visibilityState }) => url.includes("/entri/") && visibilityState === "visible");
  if (!account?.token || isOnScreen || (await waitingCount(account.username)) === 0) return;
  // The answer also shows whether the clock is right, which a worker cannot remember.
  if (await askStatus(account.token)) {
    await hurry(account.username);
    await navigator.locks.request(FORMS_LOCK, { ifAvailable: true }, (held) => held && sendForms(account));
    await navigator.locks.request(PHOTOS_LOCK, { ifAvailable: true }, (held) => held && sendWaitingPhotos(account));
  }
  if ((await waitingCount(account.username)) > 0) throw new Error("forms or photos still wait");
}

worker.addEventListener("sync", (event) => event.waitUntil(sendAll()));
