// A screen shows the newest state of the queue, whenever that state changes.

import { serve } from "./pocket.mjs";
import assert from "node:assert/strict";
import test from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { changed, follow } from "../../../api/site/src/web/entry/bus.js";
import { blank } from "../../../api/site/src/web/entry/drafts.js";
import { enqueue, queued, update } from "../../../api/site/src/web/entry/queue.js";
import { outcomeScreen } from "../../../api/site/src/web/entry/screen-outcome.js";
import { write } from "../../../api/site/src/web/entry/store.js";
import { CONTEST, FORM } from "./ballot.mjs";

const SESSION = { id: "session", username: "kpps", role: "officer", token: "t" };
const STALE = { state: "refused", problem: { code: "stale-revision" } };
/** More turns of the event loop than a screen needs to open, or to draw again. */
const TURNS = 80;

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
  toString() {
    return this.children.join(" ");
  }
}

const main = new Element();
globalThis.document = { createElement: () => new Element(), getElementById: () => main };
globalThis.scrollTo = () => undefined;

async function turns(count) {
  for (let done = 0; done < count; done += 1) await turn();
}

/** Queues a form as sent, and returns it with the context of its screen. */
async function sentForm(station) {
  await write("meta", SESSION);
  await write("answers", { id: "kpps|/contests/ppwp", value: CONTEST });
  const draft = blank({ account: "kpps", contest: "ppwp", kind: "report", station }, { revision: 0, form: null });
  await enqueue(draft, FORM);
  const context = { session: SESSION, contest: "ppwp", station, alive: () => true, onLeave: (leave) => (context.leave = leave) };
  return [await update(await queued(draft), { state: "sent" }), context];
}

test("the outcome screen shows a refusal that arrives at any moment while it opens", async () => {
  serve(() => ({ status: 404, body: {} }));
  const missed = [];
  for (let delay = 0; delay < TURNS; delay += 1) {
    const [item, context] = await sentForm(String(1101012001001 + delay));
    await Promise.all([outcomeScreen(context), turns(delay).then(() => update(item, STALE))]);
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
  const slow = {};
  serve(() => new Promise((resolve) => (slow.answer = resolve)));
  await update(item, STALE);
  await turns(TURNS);
  await write("queue", item);
  changed();
  await turns(TURNS);
  slow.answer(missing);
  await turns(TURNS);
  assert.match(String(main), /Menunggu jawaban server/);
  context.leave();
});

test("a screen that is left while it opens stops listening", async () => {
  let draws = 0;
  await follow({ alive: () => false }, async () => (draws += 1));
  changed();
  assert.equal(draws, 1);
});
