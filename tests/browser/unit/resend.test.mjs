// What the phone sends again after a restore, and what it must not send.

import { serve, space, wipe } from "./pocket.mjs";
import assert from "node:assert/strict";
import test from "node:test";
import { COPIES_MAX, PHOTO_BYTES_MAX, trimCopies } from "../../../api/site/src/web/entry/copies.js";
import { drain, hope } from "../../../api/site/src/web/entry/drain.js";
import { refreshForm } from "../../../api/site/src/web/entry/knowledge.js";
import { resendLost } from "../../../api/site/src/web/entry/resend.js";
import { session } from "../../../api/site/src/web/entry/session.js";
import { askStatus } from "../../../api/site/src/web/entry/status.js";
import { readAll, write } from "../../../api/site/src/web/entry/store.js";
import { FORM } from "./ballot.mjs";
import { Cluster, now } from "./cluster.mjs";
import { enqueue, photo, queued, receiptsOf, type } from "./officer.mjs";

const STATION = "1101012001001";
const WORK = { account: "kpps", contest: "ppwp", station: STATION, kind: "report" };
/** Forms differ by this number. */
const form = (valid) => ({ ...FORM, valid });

// The tests call `hope` where the app would wait for its timer.
globalThis.setTimeout = () => 0;

let cluster, empty, calls;

const signIn = (username) => write("meta", { id: "session", username, role: "officer", token: username });

/** A test with an empty phone and an empty cluster, whose backup is `empty`. */
function scenario(name, run) {
  test(name, async () => {
    wipe();
    cluster = new Cluster();
    empty = cluster.backup();
    calls = serve((call) => cluster.answer(call));
    await signIn("kpps");
    await askStatus("kpps");
    await run();
  });
}

/** Opens the app often enough for every retry. */
async function opened() {
  for (let round = 0; round < 4; round += 1) await hope();
}

/** Queues a form over the one that the cluster has. */
async function typed(valid, more) {
  const { revision, form: stored } = cluster.page(STATION);
  await type(WORK, { base: { revision, form: stored }, reason: `alasan ${valid}`, observed_at: now(), ...more });
  await enqueue(WORK, form(valid));
}

async function sent(valid, more) {
  await typed(valid, more);
  await opened();
}

async function restored(backup = empty, id = "b") {
  cluster.restore(backup, id);
  await opened();
}

const last = async () => (await receiptsOf(WORK)).at(-1);
const kinds = () => cluster.page(STATION).history.map(({ kind }) => kind);
const photosThere = () => cluster.page(STATION).attachments.filter(({ size }) => size).map(({ sha256 }) => sha256);

async function assertNotSent(words) {
  const { lost, news, unread } = await last();
  assert.deepEqual([cluster.resent, Boolean(lost), unread], [[], true, true]);
  assert.match(news, words);
}

scenario("a lost form, its corrections and its photos return in order, once each", async () => {
  await sent(1, { photos: ["a", "b"] });
  await sent(2);
  await sent(1);
  const before = await receiptsOf(WORK);
  await restored();
  const { history } = cluster.page(STATION);
  assert.deepEqual(cluster.resent.filter(Number), [1, 2, 1]);
  assert.deepEqual([kinds().filter((kind) => kind === "photos").length, photosThere()], [1, ["a", "b"]]);
  const forms = history.filter(({ kind }) => kind !== "photos");
  assert.deepEqual(forms.map(({ reason }) => reason), [null, "alasan 2", "alasan 1"]);
  const after = await receiptsOf(WORK);
  assert.deepEqual(after.map(({ receipt }) => receipt.index), forms.map(({ index }) => index));
  assert.deepEqual(after.map(({ first }) => first), before.map(({ receipt }) => receipt));
});

scenario("only what the backup lacks is sent", async () => {
  await sent(1, { photos: ["a"] });
  const backup = cluster.backup();
  await sent(2, { count_kind: "recount" });
  await restored(backup);
  assert.deepEqual([cluster.resent, cluster.page(STATION).history.at(-1).count_kind], [[2], "recount"]);
  assert.deepEqual((await receiptsOf(WORK)).map(({ news }) => Boolean(news)), [false, true]);
});

scenario("a photo that the form names and no node has is uploaded again", async () => {
  await sent(1, { photos: ["a", "b"] });
  const backup = cluster.backup();
  backup.files = ["b"];
  await restored(backup);
  assert.deepEqual([cluster.state.files, kinds(), (await last()).photos.state], [["b", "a"], ["report", "photos"], "attached"]);
});

scenario("photos of an annulled count do not return", async () => {
  await sent(1, { photos: ["a"] });
  await sent(2, { count_kind: "revote" });
  await restored();
  assert.deepEqual([cluster.resent, await readAll("photos")], [[1, 2], []]);
});

for (const [name, more, words] of [["another form", {}, /lebih baru/], ["an import", { import: "aa" }, /lebih baru/], ["a repeated vote", { count_kind: "revote" }, /angka lama/]]) {
  scenario(`${name} after the restore is not overwritten`, async () => {
    await sent(1, { photos: ["a"] });
    await sent(2);
    cluster.restore(empty, "b");
    await cluster.store(STATION, { form: form(name === "another form" ? 9 : 1), confirm: ["R31"] }, more);
    await opened();
    await assertNotSent(words);
    assert.deepEqual([kinds(), (await readAll("photos")).length], [["report"], 1]);
  });
}

scenario("a form that arrives between the check and the write is not overwritten", async () => {
  await sent(1);
  cluster.restore(empty, "b");
  serve(async (call) => {
    if (call.method === "PUT") await cluster.store(STATION, { form: form(9) });
    return cluster.answer(call);
  });
  await opened();
  await assertNotSent(/lebih baru/);
});

scenario("a form that was withdrawn after the restore is not revived", async () => {
  await sent(1);
  const backup = cluster.backup();
  await sent(2);
  cluster.restore(backup, "b");
  cluster.withdraw(STATION);
  await opened();
  await assertNotSent(/dibatalkan atau ditarik/);
});

scenario("a form that the phone saw withdrawn before the restore is not revived", async () => {
  await sent(1);
  cluster.withdraw(STATION);
  await refreshForm(WORK);
  await restored();
  await assertNotSent(/Sebelumnya/);
});

for (const baseReturns of [true, false]) {
  scenario(`a correction of another phone's lost form returns ${baseReturns ? "after" : "without"} that form`, async () => {
    await cluster.store(STATION, { form: form(1) });
    await sent(2);
    cluster.restore(empty, "b");
    if (baseReturns) await cluster.store(STATION, { form: form(1) });
    await opened();
    assert.deepEqual([cluster.resent, (await last()).receipt.revision], [[2], baseReturns ? 2 : 1]);
  });
}

scenario("a correction returns after all the forms that another phone sent before it", async () => {
  const others = async () => [await cluster.store(STATION, { form: form(1) }), await cluster.store(STATION, { form: form(2) })];
  await others();
  await sent(3);
  cluster.restore(empty, "b");
  await others();
  await opened();
  assert.deepEqual(cluster.resent, [3]);
});

scenario("a correction of an imported form returns after the import is repeated", async () => {
  await cluster.store(STATION, { form: form(1) }, { import: "aa" });
  await sent(2);
  cluster.restore(empty, "b");
  await cluster.store(STATION, { form: form(1) }, { import: "bb" });
  await opened();
  assert.deepEqual(cluster.resent, [2]);
});

scenario("an overtaken form stays out when the next epoch loses the later form too", async () => {
  await sent(1);
  cluster.restore(empty, "b");
  await cluster.store(STATION, { form: form(9) }, { count_kind: "revote" });
  await opened();
  await restored(empty, "c");
  await assertNotSent(/Sebelumnya/);
});

scenario("a form that cannot be checked delays no other", async () => {
  await sent(1);
  const other = "1101012001002";
  await type({ ...WORK, station: other });
  await enqueue({ ...WORK, station: other }, form(2));
  await opened();
  await write("receipts", { ...(await last()), kept_at: 0 });
  serve((call) => (call.path.includes(other) ? { status: 503, body: { code: "unavailable" } } : cluster.answer(call)));
  await restored();
  assert.deepEqual(cluster.resent, [1]);
});

scenario("a form that a node of release 0.4.0 accepted returns after the next restore", async () => {
  cluster.restore(empty, "b");
  const backup = cluster.backup();
  delete cluster.state.status.earlier_clusters;
  await askStatus("kpps");
  await sent(1);
  await restored(backup, "c");
  assert.deepEqual(cluster.resent, [1]);
});

scenario("a form of one recovery returns in another recovery of the same data", async () => {
  const recover = async (history) => {
    cluster.restore(empty, empty.status.cluster);
    cluster.state.status.history = history;
    await askStatus("kpps");
  };
  await recover("first");
  await sent(1);
  await recover("second");
  await opened();
  assert.deepEqual(cluster.resent, [1]);
});

scenario("a waiting correction follows the lost form that it corrects", async () => {
  await sent(1);
  await typed(2);
  await restored();
  assert.deepEqual([cluster.resent, cluster.page(STATION).form.valid, await queued(WORK)], [[1], 2, null]);
});

scenario("a waiting correction does not replace another form with its revision", async () => {
  await sent(1);
  await typed(2);
  cluster.restore(empty, "b");
  await cluster.store(STATION, { form: form(9) });
  await opened();
  assert.deepEqual([cluster.page(STATION).form.valid, (await queued(WORK)).problem.code], [9, "stale-revision"]);
});

scenario("a rehearsal's form is not sent, even if the phone did not mark it", async () => {
  cluster.state.status.rehearsal = 10;
  await typed(1);
  await drain();
  await restored();
  assert.deepEqual([cluster.resent, await receiptsOf(WORK)], [[], []]);
});

scenario("a rehearsal's form is not sent while that rehearsal still runs", async () => {
  cluster.state.status.rehearsal = 10;
  const backup = cluster.backup();
  await askStatus("kpps");
  await sent(1);
  await restored(backup);
  await assertNotSent(/isian latihan/);
});

scenario("a real form outlives a rehearsal that a restore brings back", async () => {
  await sent(1, { photos: ["a"] });
  empty.status.rehearsal = 5;
  await restored();
  Object.assign(cluster.state.status, { rehearsal: undefined, rehearsal_ended_at: now() });
  await opened();
  await assertNotSent(/masa latihan/);
  assert.deepEqual([(await last()).lost.again, (await readAll("photos")).length], [true, 1]);
});

scenario("another cluster gets nothing, and the own cluster still gets the form", async () => {
  await sent(1, { photos: ["a"] });
  await restored({ ...empty, status: { ...empty.status, cluster: "x" } }, "y");
  await assertNotSent(/server lain/);
  assert.deepEqual(cluster.state.files, []);
  await restored();
  assert.deepEqual([cluster.resent, (await last()).lost], [[1, "photos"], null]);
});

scenario("an earlier epoch gets nothing", async () => {
  await restored();
  await sent(1);
  cluster.state = empty;
  await opened();
  await assertNotSent(/lebih lama/);
});

scenario("a form returns to each epoch that lacks it", async () => {
  await sent(1);
  cluster.restore(empty, "b");
  const second = cluster.backup();
  // The phone misses the second epoch. The third is a recovery, which keeps the identifier.
  await restored(second, "b");
  await restored(cluster.backup(), "c");
  assert.deepEqual(cluster.resent, [1]);
  await restored(empty, "d");
  assert.deepEqual([cluster.resent, kinds()], [[1, 1], ["report"]]);
});

scenario("a lost answer and a second tab still give one revision", async () => {
  await sent(1);
  await sent(2);
  cluster.restore(empty, "b");
  serve(async (call) => {
    const answer = await cluster.answer(call);
    return call.method === "PUT" ? { status: 503, body: { code: "unknown-outcome" } } : answer;
  });
  await hope();
  assert.deepEqual(cluster.resent, [1]);
  let turn = Promise.resolve();
  serve((call) => (turn = turn.then(() => cluster.answer(call))));
  await Promise.all([resendLost(await session()), resendLost(await session())]);
  assert.deepEqual([cluster.resent, (await receiptsOf(WORK)).map(({ receipt, lost }) => [receipt.revision, lost])], [[1, 2], [[1, null], [2, null]]]);
});

scenario("a lost answer does not double a correction that changed no number", async () => {
  await cluster.store(STATION, { form: form(1) });
  await sent(1);
  serve(async (call) => {
    const answer = await cluster.answer(call);
    return call.method === "PUT" ? { status: 503, body: { code: "unknown-outcome" } } : answer;
  });
  await restored();
  assert.deepEqual([kinds(), (await last()).lost], [["report"], null]);
});

scenario("forms wait for their own account after its session is lost", async () => {
  await sent(1);
  empty.tokens = ["lain"];
  await restored();
  assert.equal((await session()).token, null);
  await signIn("lain");
  await opened();
  assert.deepEqual(cluster.resent, []);
  cluster.state.tokens.push("kpps");
  await signIn("kpps");
  await opened();
  assert.deepEqual(cluster.resent, [1]);
});

scenario("a closed contest's refusal is shown, and not repeated", async () => {
  await sent(1);
  cluster.refusal = { status: 409, body: { code: "invalid-state", detail: "Pemilihan ini sudah ditutup." } };
  await restored();
  await assertNotSent(/menolak kiriman ulangnya: Pemilihan ini sudah ditutup\. Hubungi/);
  assert.equal(calls.filter(({ method }) => method === "PUT").length, 2);
});

scenario("a form returns once its account has its scope again", async () => {
  await sent(1);
  cluster.refusal = { status: 403, body: { code: "forbidden" } };
  await restored();
  await assertNotSent(/tidak berwenang/);
  cluster.refusal = null;
  await opened();
  assert.deepEqual([cluster.resent, (await last()).lost], [[1], null]);
});

/** Removes the fields that release 0.4.0 does not store. */
async function asOfOldRelease() {
  const { origin, copy, ...old } = await last();
  await write("receipts", old);
}

scenario("a receipt of release 0.4.0 is sent again if the phone has seen it in the history", async () => {
  await sent(1);
  await asOfOldRelease();
  await opened();
  await restored();
  assert.deepEqual(cluster.resent, [1]);
});

scenario("a lost receipt of release 0.4.0 is left to the officer", async () => {
  await sent(1);
  await asOfOldRelease();
  await restored();
  await assertNotSent(/tidak bisa mengirimnya secara otomatis/);
  assert.equal((await last()).lost.again, true);
});

scenario("a lost second reading is reported without fetching the form", async () => {
  await cluster.store(STATION, { form: form(1) });
  const backup = cluster.backup();
  const work = { ...WORK, kind: "review" };
  await type(work, { base: { revision: 1, form: null } });
  await enqueue(work, form(1));
  await opened();
  await restored(cluster.backup());
  assert.equal((await receiptsOf(work))[0].lost, null);
  await restored(backup, "c");
  const [reading] = await receiptsOf(work);
  assert.match(reading.news, /Bacaan kedua/);
  // The key of an old reading may have expired.
  await write("receipts", { ...reading, receipt: { ...reading.receipt, at: "2024-02-14T09:00:00Z" } });
  await restored(backup, "d");
  assert.equal((await receiptsOf(work))[0].lost, null);
  assert.deepEqual(calls.filter(({ path }) => path.includes("/stations/")), []);
});

scenario("a full phone gives up copies for new photos, and says so after a restore", async () => {
  await sent(1, { photos: ["a", "b"] });
  space.photosMax = 2;
  const editor = await type({ ...WORK, station: "1101012001002" }, { photos: ["c", "d"] });
  await assert.rejects(editor.change({ type: "photo-added", id: "e" }, photo("e")), { name: "QuotaExceededError" });
  space.photosMax = Infinity;
  assert.deepEqual((await readAll("photos")).map(({ id }) => id), ["c", "d"]);
  await restored();
  assert.deepEqual(cluster.resent, [1]);
  assert.match((await last()).photos.problem.detail, /sudah tidak ada di HP/);
});

scenario("the oldest copies go at the limits, but no receipt and no waiting photo", async () => {
  const states = ["waiting", "attached", "attached", "attached"];
  for (let position = 0; position <= COPIES_MAX; position += 1) {
    const photos = states[position] && { ids: [`foto ${position}`], state: states[position], bytes: PHOTO_BYTES_MAX / 2 };
    if (photos) await write("photos", photo(photos.ids[0]));
    await write("receipts", { id: `lain|ppwp|${position}|report|1`, account: "lain", contest: "ppwp", station: String(position), kind: "report", kept_at: position, copy: {}, photos });
  }
  await trimCopies();
  assert.deepEqual((await readAll("photos")).map(({ id }) => id), ["foto 0", "foto 2", "foto 3"]);
  const receipts = await readAll("receipts");
  assert.deepEqual([receipts.length, receipts.filter(({ copy }) => !copy).map(({ id }) => id)], [COPIES_MAX + 1, ["lain|ppwp|0|report|1"]]);
});
