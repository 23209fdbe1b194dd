// A screen shows the newest state of the queue, whenever that state changes.

import { serve } from "./pocket.mjs";
import assert from "node:assert/strict";
import test from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { changed, follow } from "../../../api/site/src/web/entry/bus.js";
import { dispatch } from "../../../api/site/src/web/entry/forms.js";
import { outcomeScreen } from "../../../api/site/src/web/entry/screen-outcome.js";
import { write } from "../../../api/site/src/web/entry/store.js";
import { CONTEST, FORM, STATION } from "./ballot.mjs";
import { enqueue, queued, type } from "./officer.mjs";

const SESSION = { id: "session", username: "kpps", role: "officer", token: "t" };
const refuse = (item) => dispatch(item, { type: "refused", write: item, problem: { code: "stale-revision" } });
/** More turns of the event loop than a screen needs to open, or to draw again. */
const TURNS = 200;

/** An element that only keeps its text. */
class Element {
  children = [];
  setAttribute() {}
  addEventListener() {}
  focus() {}
  append(...children) {
    this.children.push(...children);
  }
  replaceChildren(...children) {
    this.children = children;
  }
  get textContent() {
    return String(this);
  }
  set textContent(text) {
    this.children = [text];
  }
  toString() {
    return this.children.join(" ");
  }
}

const main = new Element();
globalThis.document = { createElement: () => new Element(), getElementById: (id) => (id === "utama" ? main : new Element()), addEventListener() {}, removeEventListener() {} };
Object.assign(globalThis, { scrollTo() {}, addEventListener() {}, removeEventListener() {} });

async function turns(count) {
  for (let done = 0; done < count; done += 1) await turn();
}

/** Queues a form as sent, and returns it with the context of its screen. */
async function sentForm(station) {
  await write("meta", SESSION);
  const work = { account: "kpps", contest: "ppwp", kind: "report", station };
  await type(work);
  await enqueue(work, FORM);
  const context = { work, contest: CONTEST, station: STATION, details: Promise.resolve(), alive: () => true, onLeave: (leave) => (context.leave = leave) };
  return [(await dispatch(work, { type: "sending", write: await queued(work) })).write, context];
}

test("the outcome screen shows a refusal that arrives at any moment while it opens", async () => {
  serve(() => ({ status: 404, body: {} }));
  const missed = [];
  for (let delay = 0; delay < TURNS; delay += 1) {
    const [item, context] = await sentForm(String(1101012001001 + delay));
    await Promise.all([outcomeScreen(context), turns(delay).then(() => refuse(item))]);
    await turns(TURNS);
    if (!String(main).includes("Sudah ada revisi lain")) missed.push([delay, String(main)]);
    context.leave();
  }
  assert.deepEqual(missed, []);
});

test("a slow drawing of the outcome screen does not replace a newer one", async () => {
  const missing = { status: 404, body: {} };
  serve(() => missing);
  const [item, context] = await sentForm("1101012002001");
  await outcomeScreen(context);
  const slow = [];
  serve(() => new Promise((resolve) => slow.push(resolve)));
  await refuse(item);
  await turns(TURNS);
  await write("queue", item);
  changed();
  await turns(TURNS);
  for (const answer of slow) answer(missing);
  await turns(TURNS);
  assert.match(String(main), /Menunggu jawaban server/);
  context.leave();
});

test("the outcome screen opens while the server is silent", async () => {
  const calls = [];
  serve(() => new Promise((resolve) => calls.push(resolve)));
  const [, context] = await sentForm("1101012003001");
  main.replaceChildren();
  await outcomeScreen(context);
  assert.match(String(main), /Menunggu jawaban server/);
  await turns(TURNS);
  context.leave();
  assert.equal(calls.length, 1);
  calls[0]({ status: 404, body: {} });
});

test("a screen that is left while it opens stops listening", async () => {
  let draws = 0;
  await follow({ alive: () => false }, async () => (draws += 1));
  changed();
  assert.equal(draws, 1);
});
