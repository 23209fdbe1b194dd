// The phone's send queue: keys, request bodies, and when a form counts as delivered.

import { serve, wipe } from "./pocket.mjs";
import assert from "node:assert/strict";
import test from "node:test";
import { drain, hope } from "../../../api/site/src/web/entry/drain.js";
import { dispatch, readForm } from "../../../api/site/src/web/entry/forms.js";
import { askStatus } from "../../../api/site/src/web/entry/status.js";
import { read, write } from "../../../api/site/src/web/entry/store.js";
import { FORM } from "./ballot.mjs";
import { enqueue, queued, receiptsOf, type } from "./officer.mjs";

const WORK = { account: "kpps", contest: "ppwp", kind: "report" };
const PHOTO = "ab".repeat(32);
const LOCKED = { status: 409, body: { code: "invalid-state", state: "certified", current_revision: 1 } };
const BUSY = { status: 503, body: { code: "overloaded" } };
const STATUS = { status: 200, body: { cluster: "a", epoch: 1, index: 7 } };
const taken = (revision) => ({ status: 201, body: { receipt: { revision, index: 7 }, state: "reported", flags: [] } });

// The tests call `drain` or `hope` where the app would wait for its timer.
globalThis.setTimeout = () => 0;

/** A draft for a new station, by a signed-in officer. */
async function typed(station, more = {}) {
  await write("meta", { id: "session", username: WORK.account, role: "officer", token: "t" });
  return (await type({ ...WORK, station }, { observed_at: "2024-02-14T08:50:00Z", ...more })).draft;
}

async function sent(draft) {
  assert.equal(await enqueue(draft, FORM), true);
  await drain();
  return queued(draft);
}

const puts = (calls) => calls.filter(({ method }) => method === "PUT");
const keys = (calls) => puts(calls).map(({ headers }) => headers["Idempotency-Key"]);

test("a refused write gets a new key when sent again, even after a withdrawal", async () => {
  const draft = await typed("1101012001001");
  const before = serve(() => LOCKED);
  assert.equal((await sent(draft)).state, "refused");
  await enqueue(draft, FORM);
  const { key } = await queued(draft);
  assert.equal((await dispatch(draft, { type: "taken-back" })).write, null);
  const after = serve(() => taken(1));
  assert.equal(await sent(draft), null);
  assert.deepEqual([keys(after), keys(before).includes(key)], [[key], false]);
});

test("a write without a definite outcome keeps its key", async () => {
  const draft = await typed("1101012001002");
  const calls = serve(() => ({ status: 503, body: { code: "no-leader" } }));
  assert.equal((await sent(draft)).state, "sent");
  assert.equal(await enqueue(draft, FORM), true, "a second tap is the same write");
  assert.equal(await enqueue(draft, { ...FORM, valid: 1 }), false, "while it is on its way it is not changed");
  await write("queue", { ...(await queued(draft)), not_before: 0 });
  const later = serve(() => taken(1));
  await drain();
  assert.deepEqual(keys(later), keys(calls));
  assert.equal((await receiptsOf(draft)).length, 1);
});

test("correcting the clock does not delay a queued write", async () => {
  const draft = await typed("1101012001006");
  serve(() => ({ status: 503, body: { code: "overloaded" } }));
  await sent(draft);
  const ahead = Date.now() + 2 * 365 * 24 * 60 * 60 * 1000;
  await write("queue", { ...(await queued(draft)), not_before: ahead, asked_until: ahead });
  serve(() => taken(1));
  await hope();
  assert.equal(await queued(draft), null);
});

test("a photo that the phone cannot store is not added to the form", async () => {
  const editor = await type({ ...WORK, station: "1101012001007" });
  // A function cannot be stored, which simulates a photo on a full phone.
  await assert.rejects(editor.change({ type: "photo-added", id: "foto" }, { id: "foto", bytes: () => null }));
  assert.deepEqual([editor.draft.photos, (await readForm(editor.draft)).draft.photos], [[], []]);
});

test("a correction sends its reason without a confirmation; a first form sends none", async () => {
  const base = { revision: 1, form: FORM };
  const calls = serve(({ method }) => (method === "PUT" ? taken(2) : STATUS));
  await sent(await typed("1101012001003", { base, reason: " salah ketik " }));
  await sent(await typed("1101012001004", { reason: "sisa dari konfirmasi yang ditarik" }));
  assert.deepEqual(puts(calls).map(({ body }) => body.reason), ["salah ketik", null]);
});

/** Queues a draft as an older app does when it uploads the photo first. In the state "sent", the body names the photo. */
async function queuedWithUploadFirst(draft, state) {
  await enqueue(draft, FORM);
  await write("photos", { id: "foto", sha256: PHOTO, bytes: new ArrayBuffer(3), type: "image/jpeg" });
  const item = { ...(await queued(draft)), photos: ["foto"], state, body: null, key: null };
  const sealed = { body: JSON.stringify({ ...item.content, attachments: [PHOTO] }), key: "kunci lama", photo_bytes: 3 };
  await write("queue", state === "sent" ? { ...item, ...sealed } : item);
  return queued(draft);
}

test("an older app's unsent form goes before its photos", async () => {
  const draft = await typed("1101012001012");
  await queuedWithUploadFirst(draft, "saved");
  const calls = serve(({ method }) => (method === "PUT" ? taken(1) : BUSY));
  await drain();
  assert.deepEqual(puts(calls).map(({ body }) => [body.confirm, body.attachments]), [[["R31"], []]]);
  const [{ photos }] = await receiptsOf(draft);
  assert.deepEqual([photos.ids, photos.state], [["foto"], "waiting"]);
});

test("an older app's sent form keeps its key, until the server refuses its photo as unknown", async () => {
  const draft = await typed("1101012001013");
  await queuedWithUploadFirst(draft, "sent");
  const unknown = { status: 422, body: { code: "invalid-form", errors: [{ pointer: "/attachments/0" }] } };
  const answers = [BUSY, unknown, taken(1)];
  const calls = serve(({ method }) => (method === "PUT" ? answers.shift() : BUSY));
  for (let round = 0; round < 3; round += 1) await hope();
  assert.deepEqual(keys(calls).map((key) => key === "kunci lama"), [true, true, false]);
  assert.deepEqual(puts(calls).map(({ body }) => body.attachments), [[PHOTO], [PHOTO], []]);
  assert.equal((await receiptsOf(draft))[0].photos.state, "waiting");
});

test("another officer's equal form does not remove an older app's photos from the phone", async () => {
  const draft = await typed("1101012001005");
  const there = (attachments) => ({ method }) => {
    const { digest } = here;
    if (method === "PUT") return { status: 412, body: { code: "stale-revision", current_revision: 1, digest } };
    const entry = { revision: 1, digest, index: 7, at: "2024-02-14T08:51:00Z", reason: null };
    return { status: 200, body: { revision: 1, state: "reported", flags: [], history: [entry], attachments } };
  };
  const here = await queuedWithUploadFirst(draft, "sent");
  serve(there([]));
  await drain();
  assert.deepEqual([(await queued(draft)).problem.code, (await read("photos", "foto"))?.sha256], ["stale-revision", PHOTO]);
  serve(there([{ sha256: PHOTO }]));
  await queuedWithUploadFirst(draft, "sent");
  await drain();
  assert.equal(await queued(draft), null);
  const [{ late, photos }] = await receiptsOf(draft);
  assert.deepEqual([late, photos], [true, { ids: ["foto"], state: "attached", bytes: 3, names: { foto: PHOTO } }]);
});

test("a form does not wait behind a refused form", async () => {
  serve(() => LOCKED);
  assert.equal((await sent(await typed("1101012001008"))).state, "refused");
  serve(() => taken(1));
  assert.equal(await sent(await typed("1101012001009")), null);
});

test("a form does not wait behind the photos of another form", async () => {
  wipe();
  const slow = await typed("1101012001010", { photos: ["lambat"] });
  serve(() => STATUS);
  await askStatus("t");
  await enqueue(slow, FORM);
  let draining;
  const finishUpload = await new Promise((began) => {
    const upload = (path) => (path.endsWith("/attachments") ? new Promise(began) : taken(1));
    serve(({ method, path }) => (method === "GET" ? STATUS : upload(path)));
    draining = drain();
  });
  const waiting = await sent(await typed("1101012001011"));
  finishUpload({ status: 201, body: { sha256: PHOTO } });
  await draining;
  assert.deepEqual([waiting, (await receiptsOf(slow))[0].photos.state], [null, "attached"]);
});
