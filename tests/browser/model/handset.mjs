// One phone of the model: the app's real modules, with a storage, a clock and a network of its own. Phones take turns.

import { useStorage } from "../unit/pocket.mjs";
import { request } from "node:https";
import { IDBDatabase, IDBFactory } from "fake-indexeddb";
import { PATIENCE_MS } from "../phone.mjs";

const MODULES = ["canonical", "clock", "drain", "editor", "form-state", "form-view", "forms", "knowledge", "phase", "shape", "status", "store", "writes"];
const realNow = Date.now;

/** The phone whose turn it is. */
let current = null;

/** Loads the app from a folder, as one object with all exports. */
export async function loadApp(folder) {
  return Object.assign({}, ...(await Promise.all(MODULES.map((name) => import(`${folder}/${name}.js`)))));
}

/** Replaces the globals that the app uses. The model calls `hope` where the app would wait for its timer. */
export function takeOverGlobals() {
  Date.now = () => realNow() + (current?.clockOffsetMs ?? 0);
  globalThis.setTimeout = () => 0;
  globalThis.localStorage = { getItem: (key) => current.local[key] ?? null, setItem: (key, value) => (current.local[key] = value) };
  globalThis.fetch = (path, options) => current.fetch(path, options);
  console.warn = (place, error) => current.isDead || current.warnings.push(`${place}: ${error?.stack ?? error}`);
  const { transaction } = IDBDatabase.prototype;
  IDBDatabase.prototype.transaction = function (...words) {
    if (current.isDead) throw new Error("the battery is empty");
    return transaction.apply(this, words);
  };
}

/** Calls the first node. Resolves to {status, headers, bytes}. */
export function call(stage, path, { method = "GET", headers, body }) {
  return new Promise((resolve, reject) => {
    const outgoing = request({ ...stage.addresses[0], method, path, headers, ca: stage.authority, timeout: PATIENCE_MS }, async (response) => {
      resolve({ status: response.statusCode, headers: response.headers, bytes: Buffer.concat(await response.toArray()) });
    });
    outgoing.on("timeout", () => outgoing.destroy(new Error(`no answer to ${path}`)));
    outgoing.on("error", reject).end(body);
  });
}

export class Handset {
  storage = new IDBFactory();
  local = {};
  warnings = [];
  clockOffsetMs = 0;
  isOnline = true;
  isDead = false;
  /** Chooses what happens to a request: "answered", "dropped", "answer lost", "battery", or a promise that delays its answer. */
  fate = () => "answered";

  /** `observe(exchange)` gets each request that the server has answered, and whether the phone got that answer at once. */
  constructor(stage, observe) {
    this.stage = stage;
    this.observe = observe;
  }

  takeTurn() {
    current = this;
    useStorage(this.storage);
    this.connect(this.isOnline);
  }

  connect(isOnline) {
    this.isOnline = navigator.onLine = isOnline;
  }

  async fetch(path, { method = "GET", headers, body }) {
    const fate = this.isOnline && !this.isDead ? this.fate(path) : "dropped";
    if (fate === "dropped") throw new TypeError("no network");
    const bytes = body instanceof Blob ? Buffer.from(await body.arrayBuffer()) : (body ?? undefined);
    const answer = await call(this.stage, path, { method, headers, body: bytes });
    this.isDead ||= fate === "battery";
    this.observe({ method, path, sent: bytes, ...answer, isDelivered: fate === "answered" && !this.isDead });
    if (fate === "answer lost" || fate === "battery") throw new TypeError("no answer");
    await fate;
    return new Response(answer.status === 204 ? null : answer.bytes, answer);
  }
}
