// The browser APIs that the app's logic needs: a database in memory, an online network and a mock server. Import this
// before the app's modules, which use some of these APIs on load.

import { IDBFactory, IDBKeyRange, IDBObjectStore } from "fake-indexeddb";

/** Limits the database to this many photos. Over the limit, storing a photo fails as on a full phone. */
export const space = { photosMax: Infinity };
const photoIds = new Set();

const { put, delete: remove } = IDBObjectStore.prototype;
IDBObjectStore.prototype.put = function (value) {
  if (this.name === "photos" && !photoIds.has(value.id) && photoIds.size >= space.photosMax) throw new DOMException("full", "QuotaExceededError");
  if (this.name === "photos") photoIds.add(value.id);
  return put.call(this, value);
};
IDBObjectStore.prototype.delete = function (id) {
  if (this.name === "photos") photoIds.delete(id);
  return remove.call(this, id);
};

let connections = [];

/** Gives the app another phone's storage. It opens the database again, as it does after a lost connection. */
export function useStorage(factory) {
  for (const request of connections) request.result.close();
  connections = [];
  globalThis.indexedDB = {
    open(...words) {
      connections.push(factory.open(...words));
      return connections.at(-1);
    },
  };
}

/** Empties the database. */
export function wipe() {
  photoIds.clear();
  useStorage(new IDBFactory());
}

// A channel between tabs would keep the test from ending.
delete globalThis.BroadcastChannel;
const phone = {
  IDBKeyRange, navigator: { onLine: true }, location: { host: "entri.example" }, dispatchEvent: () => true, document: { querySelector: () => null },
};
for (const [name, value] of Object.entries(phone)) Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
wipe();

/**
 * Installs a mock server: `answer({method, path, headers, body})` gives {status, body}, or a promise of it.
 * Returns the list of its requests.
 */
export function serve(answer) {
  const calls = [];
  globalThis.fetch = async (path, { method = "GET", headers, body }) => {
    const call = { method, path, headers, body: typeof body === "string" ? JSON.parse(body) : body };
    calls.push(call);
    const told = await answer(call);
    return new Response(JSON.stringify(told.body), { status: told.status, headers: { "Content-Type": "application/json" } });
  };
  return calls;
}
