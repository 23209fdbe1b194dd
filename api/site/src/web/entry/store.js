// The phone's database. Invariant: related changes share one transaction.

const NAME = "rakit-entri";
const VERSION = 1;
const STORES = ["meta", "answers", "drafts", "queue", "receipts", "photos"];

let opening = null;

/** The browser refuses a database, as some do in a private window. */
export class NoDatabase extends Error {}

async function opened() {
  const request = indexedDB.open(NAME, VERSION);
  request.onupgradeneeded = () => {
    for (const name of STORES) if (!request.result.objectStoreNames.contains(name)) request.result.createObjectStore(name, { keyPath: "id" });
  };
  return new Promise((resolve, reject) => {
    request.onblocked = () => reject(new Error("database blocked by another tab"));
    request.onerror = () => reject(request.error);
    request.onsuccess = () => {
      // Browsers close the connection after a disk error, or in the background.
      request.result.onclose = () => (opening = null);
      // Close it, so that a later release in another tab can migrate the schema.
      request.result.onversionchange = () => {
        request.result.close();
        opening = null;
      };
      resolve(request.result);
    };
  });
}

function database() {
  opening ??= opened().catch((error) => {
    opening = null;
    throw new NoDatabase(error?.message, { cause: error });
  });
  return opening;
}

function settled(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}

function access(store) {
  return {
    get: (id) => settled(store.get(id)),
    all: (prefix) => settled(store.getAll(prefix === undefined ? undefined : IDBKeyRange.bound(prefix, `${prefix}\uffff`))),
    put: (value) => settled(store.put(value)),
    remove: (id) => settled(store.delete(id)),
  };
}

async function begun(names, mode) {
  // Strict durability: saved data must survive a dead battery.
  const begin = (base) => base.transaction(names, mode, { durability: mode === "readwrite" ? "strict" : "default" });
  const base = await database();
  try {
    return begin(base);
  } catch {
    // The connection closed silently. Retry with a new one.
    opening = null;
    return begin(await database());
  }
}

async function attempt(names, work, mode = "readwrite") {
  const transaction = await begun(names, mode);
  const done = new Promise((resolve, reject) => {
    transaction.oncomplete = resolve;
    transaction.onerror = () => reject(transaction.error);
    transaction.onabort = () => reject(transaction.error ?? new Error("aborted"));
  });
  done.catch(() => undefined);
  try {
    const stores = Object.fromEntries(names.map((name) => [name, access(transaction.objectStore(name))]));
    const result = await work(stores);
    await done;
    return result;
  } catch (error) {
    try {
      transaction.abort();
    } catch {
      // It has ended already.
    }
    throw error;
  }
}

/** Deletes the oldest photos that the server has attached, those of one form. Returns whether there were any. */
function freeSpace() {
  return attempt(["receipts", "photos"], async ({ receipts, photos }) => {
    for (const record of (await receipts.all()).sort((left, right) => left.kept_at - right.kept_at)) {
      const ids = record.photos?.state === "attached" ? record.photos.ids : [];
      if (!(await Promise.all(ids.map((id) => photos.get(id)))).some(Boolean)) continue;
      for (const id of ids) await photos.remove(id);
      return true;
    }
    return false;
  });
}

/**
 * Runs `work` in one transaction over the named stores. Returns its result once the transaction is durable.
 * `work` may await only requests to these stores. On a full phone it runs again, after copies of photos are deleted.
 */
export async function transact(names, work, mode) {
  for (;;) {
    try {
      return await attempt(names, work, mode);
    } catch (error) {
      // A cached response is worth less than a photo.
      if (error?.name !== "QuotaExceededError" || names[0] === "answers" || !(await freeSpace())) throw error;
    }
  }
}

export function read(name, id) {
  return transact([name], (stores) => stores[name].get(id), "readonly");
}

/** All values whose id has this prefix. */
export function readAll(name, prefix) {
  return transact([name], (stores) => stores[name].all(prefix), "readonly");
}

export function write(name, value) {
  return transact([name], (stores) => stores[name].put(value));
}

export function remove(name, id) {
  return transact([name], (stores) => stores[name].remove(id));
}

/** Asks the browser not to clear the database when space is short. */
export async function persist() {
  try {
    return (await navigator.storage?.persist?.()) ?? false;
  } catch {
    return false;
  }
}
