// The browser APIs that the queue needs: an in-memory database, an online network and a mock server. Import this before
// the app's modules, which use some of these APIs on load.

const stores = new Map();
/** Limits the database to this many photos. Over the limit, storing a photo fails as on a full phone. */
export const space = { photosMax: Infinity };
const keep = (value) => structuredClone(value);

/** Answers a request of the database in a later turn, as a browser does. */
function asked(transaction, answer) {
  const request = { result: answer };
  transaction.open += 1;
  setImmediate(() => {
    request.onsuccess?.();
    transaction.open -= 1;
    // Requests made in the next few ticks still belong to this transaction.
    setImmediate(() => transaction.open === 0 && transaction.oncomplete?.());
  });
  return request;
}

function storeIn(transaction, name) {
  const rows = stores.get(name);
  const within = ([id], range) => range === undefined || (id >= range.lower && id <= range.upper);
  return {
    get: (id) => asked(transaction, keep(rows.get(id))),
    getAll: (range) => asked(transaction, [...rows].filter((row) => within(row, range)).map(([, value]) => keep(value))),
    put: (value) => {
      if (name === "photos" && !rows.has(value.id) && rows.size >= space.photosMax) throw new DOMException("full", "QuotaExceededError");
      return asked(transaction, rows.set(value.id, keep(value)) && undefined);
    },
    delete: (id) => asked(transaction, rows.delete(id) && undefined),
  };
}

const database = {
  objectStoreNames: { contains: (name) => stores.has(name) },
  createObjectStore: (name) => stores.set(name, new Map()),
  transaction: () => {
    const transaction = { open: 0, abort: () => undefined };
    transaction.objectStore = (name) => storeIn(transaction, name);
    return transaction;
  },
};

function opening() {
  const request = { result: database };
  setImmediate(() => {
    request.onupgradeneeded();
    request.onsuccess();
  });
  return request;
}

// A channel between tabs would keep the test from ending.
delete globalThis.BroadcastChannel;
const phone = {
  indexedDB: { open: opening }, IDBKeyRange: { bound: (lower, upper) => ({ lower, upper }) }, navigator: { onLine: true }, location: { host: "entri.example" },
  dispatchEvent: () => true, document: { querySelector: () => null },
};
for (const [name, value] of Object.entries(phone)) Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });

/** Empties the database. */
export function wipe() {
  for (const rows of stores.values()) rows.clear();
}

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
