// The entry app's SMS: the golden values of docs/reference/sms.md, their limits, and how the phone gets its key.

import { serve } from "./pocket.mjs";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { canonical } from "../../../api/site/src/web/entry/canonical.js";
import { dispatch } from "../../../api/site/src/web/entry/forms.js";
import { askSms, session, signedOut, signOut } from "../../../api/site/src/web/entry/session.js";
import { linkOf, messagesOf } from "../../../api/site/src/web/entry/sms.js";
import { write } from "../../../api/site/src/web/entry/store.js";
import { FORM } from "./ballot.mjs";
import { enqueue, queued, type } from "./officer.mjs";

const GOLDEN = readFileSync(new URL("../../../docs/reference/sms.md", import.meta.url), "utf8").match(/^RK1\S+$/gm);
const KEY = { account: 42, expires_day: 19800, secret: Buffer.from(Array.from({ length: 32 }, (_, byte) => byte)).toString("hex") };
const WORK = { account: "kpps", contest: "ppwp", station: "3175091001087", kind: "report" };
const OBSERVED = "2024-02-14T08:30:00.000Z";

/** A write as the app queues it, with the golden key and changes to its body. */
async function item({ revision = 0, form = FORM, ...changes } = {}) {
  await dispatch(WORK, { type: "discarded" });
  await type(WORK, { base: { revision, form: null }, observed_at: OBSERVED });
  await enqueue(WORK, form);
  const made = await queued(WORK);
  return { ...made, key: "8e03978e-40d5-83e8-bc93-6894a57f9324", body: canonical({ ...JSON.parse(made.body), ...changes }) };
}

const filled = (value, count) => (typeof value === "number" ? count : Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, filled(inner, count)])));

test("messages match the golden values", async () => {
  const reason = "Suara paslon 2 salah ketik, sudah dicocokkan dengan C.Hasil";
  assert.deepEqual(await messagesOf(await item(), KEY), GOLDEN.slice(0, 1));
  assert.deepEqual(await messagesOf(await item({ revision: 1, confirm: ["R31"], reason }), KEY), GOLDEN.slice(1));
});

test("the longest presidential form is one message", async () => {
  const longest = await item({ form: filled(FORM, 99_999), confirm: ["R31"], count_kind: "rehearsal" });
  const texts = await messagesOf(longest, { ...KEY, account: 9_999_999 });
  assert.equal(texts.length, 1);
  assert.match(texts[0], /^[A-Za-z0-9*-]{140,160}$/);
});

test("a longer reason takes up to four messages, and then none", async () => {
  const counts = new Set();
  for (let length = 0; length < 400; length += 7) {
    const texts = await messagesOf(await item({ reason: "x".repeat(length) }), KEY);
    assert.ok(texts.slice(0, -1).every((text) => text.length === 160) && texts.every((text) => text.length <= 160));
    counts.add(texts.length);
  }
  assert.deepEqual([...counts], [1, 2, 3, 4, 0]);
});

test("a write that an SMS cannot encode exactly gets no message", async () => {
  const others = [
    { attachments: ["ab".repeat(32)] }, { confirm: ["R31", "R02"] }, { confirm: ["R02", "R02"] }, { confirm: ["R33"] }, { count_kind: "recount" },
    { observed_at: "2024-02-14T08:30:00Z" }, { observed_at: "1969-12-31T00:00:00.000Z" }, { observed_at: "kemarin" }, { reason: "\ud83d" }, { more: 1 },
    { form: { ...FORM, valid: -1 } }, { form: { ...FORM, votes: { a: 1.5 } } },
  ];
  for (const changes of others) assert.equal(await messagesOf(await item(changes), KEY), null, JSON.stringify(changes));
  for (const changes of [{ body: null }, { method: "POST" }, { precondition: { "If-Match": '"1"' } }]) assert.equal(await messagesOf({ ...(await item()), ...changes }, KEY), null);
  for (const changes of [{ observed_at: null }, { reason: "é 👍" }, { form: filled(FORM, 0) }]) assert.equal((await messagesOf(await item(changes), KEY)).length, 1);
});

test("an sms: link uses the separator of its platform", () => {
  assert.equal(linkOf("+62811", "RK1-*", "Mozilla/5.0 (Linux; Android 10; K)"), "sms:+62811?body=RK1-%2A");
  assert.equal(linkOf("+62811", "RK1-*", "Mozilla/5.0 (iPhone; CPU iPhone OS 17_3 like Mac OS X)"), "sms:+62811&body=RK1-%2A");
});

test("the SMS key survives a failed refresh and session expiry, but not SMS being off or a sign-out", async () => {
  const on = { status: 200, body: { numbers: ["+62811"], key: KEY } };
  const after = async (answer) => {
    serve(() => answer);
    await askSms();
    return (await session()).sms;
  };
  await write("meta", { id: "session", username: "kpps", role: "officer", token: "t" });
  assert.deepEqual(await after(on), on.body);
  assert.deepEqual(await after({ status: 503, body: { code: "unavailable" } }), on.body);
  assert.equal(await after({ status: 200, body: { numbers: [], key: null } }), null);
  await after(on);
  await signedOut("t");
  assert.deepEqual((await session()).sms, on.body);
  await signOut();
  assert.equal(await session(), null);
});
