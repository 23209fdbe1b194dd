// The story of one seed: an officer with a phone at one station, and other people who change its form.

import { createHash, randomUUID } from "node:crypto";
import { numbers } from "../phone.mjs";
import { call, Handset } from "./handset.mjs";
import { Judge } from "./judge.mjs";

const HOUR_MS = 60 * 60 * 1000;
const CLOCK_OFFSETS_MS = [0, 0, 0, -HOUR_MS, -24 * HOUR_MS, 8 * 24 * HOUR_MS, 365 * 24 * HOUR_MS];
/** The weight of each action. */
const ACTIONS = {
  type: 5, photograph: 3, dropPhoto: 1, closeForm: 2, send: 3, enter: 4, persist: 8, takeBack: 1, discard: 1, resolve: 3, sms: 1, weakSignal: 4,
  slowRead: 2, goodSignal: 3, toggleNetwork: 2, setClock: 1, loseSession: 0.5, otherForm: 1, hold: 1, release: 1,
};

/** Returns a function that gives the same fractions for the same name. */
export function chanceOf(name) {
  let count = 0;
  return () => createHash("sha256").update(`${name} ${(count += 1)}`).digest().readUInt32BE() / 2 ** 32;
}

export class Story {
  log = [];
  editor = null;
  /** A read whose answer is on its way. */
  slow = null;
  serial = 0;

  constructor(world, seed, station) {
    Object.assign(this, { world, seed, app: world.app, chance: chanceOf(seed) });
    this.work = { account: world.stage.officer.username, contest: "ppwp", station, kind: "report" };
    this.judge = new Judge(this);
    this.phone = new Handset(world.stage, (exchange) => this.judge.observe(exchange));
  }

  pick(list) {
    return list[Math.floor(this.chance() * list.length)];
  }

  form() {
    return this.app.readForm(this.work);
  }

  async view() {
    const { app, work } = this;
    const phase = await app.currentPhase();
    const account = await app.read("meta", "session");
    return { ...app.viewOf(await this.form(), { phase, listed: await app.listedKept(work), account }), isRehearsing: app.isRehearsing(phase) };
  }

  /** Runs one action in this phone's turn, and checks the promises. */
  async act(name = this.pick(Object.entries(ACTIONS).flatMap(([action, weight]) => Array(weight * 2).fill(action)))) {
    this.phone.takeTurn();
    this.log.push(name);
    await this[name]();
    await this.judge.check();
  }

  signIn(token = this.world.tokens.officer) {
    return this.app.write("meta", { id: "session", username: this.work.account, role: "officer", token, unchecked: true });
  }

  /** The server no longer knows the token. */
  loseSession() {
    return this.signIn("A".repeat(43));
  }

  toggleNetwork() {
    this.phone.connect(!this.phone.isOnline);
  }

  setClock() {
    this.phone.clockOffsetMs = this.pick(CLOCK_OFFSETS_MS);
  }

  /** Numbers that no other form of this story has. */
  newNumbers() {
    this.serial += 1;
    return numbers({ 100025: 20 + (this.serial % 50), 100026: 60 + Math.floor(this.serial / 50), 100027: 40 });
  }

  /** An open form stays open, like a forgotten tab, whatever happens meanwhile. */
  async openForm() {
    const { app } = this;
    const { next, isRehearsing } = await this.view();
    if (!this.editor && next !== "wait" && next !== "decide") {
      this.editor = new app.Editor(await this.form(), this.world.contest, await app.currentPhase(), () => undefined);
      this.editor.isPractice = isRehearsing;
    }
    return this.editor;
  }

  closeForm() {
    this.editor = null;
  }

  async type() {
    const { app, world } = this;
    const editor = await this.openForm();
    if (!editor) return;
    const typed = this.newNumbers();
    const isRecount = editor.draft.base.revision > 0 && !editor.isPractice && this.chance() < 0.1;
    Object.assign(editor.draft, { values: app.valuesOf(typed, world.contest), reason: `Alasan ${this.serial}`, observed_at: app.observedNow(), count_kind: isRecount ? "recount" : undefined });
    await editor.save();
    this.judge.typed(await app.digestOf(typed), editor.isPractice);
  }

  async earlierPhotos() {
    const { base, count_kind } = this.editor.draft;
    return this.app.earlierPhotos(await this.form(), base.revision, count_kind).ids;
  }

  async photograph() {
    if (!(await this.openForm())) return;
    const id = `foto ${this.seed} ${(this.serial += 1)}`;
    const replaces = this.chance() < 0.4 ? this.pick(await this.earlierPhotos()) : undefined;
    const bytes = this.world.picture(id);
    this.judge.photographed(id, bytes, this.editor.isPractice, replaces);
    await this.editor.change({ type: "photo-added", id, replaces }, { id, bytes: new Uint8Array(bytes).buffer, type: "image/png", sha256: null });
  }

  async dropPhoto() {
    const earlier = (await this.openForm()) ? await this.earlierPhotos() : [];
    if (earlier.length < 2) return;
    const id = this.pick(earlier);
    this.judge.dropped(id);
    await this.editor.change({ type: "earlier-photo", id, keep: false });
  }

  /** Taps "Kirim", sometimes twice. */
  async send() {
    const { app, world } = this;
    const shown = await this.form();
    const { draft } = shown;
    if ((await this.view()).next !== "continue" || !draft.values["/valid"] || app.reasonMissing(draft)) return;
    const sent = app.formOf(draft.values, world.contest);
    if (await app.submit(shown, sent)) this.judge.submitted(await app.digestOf(sent));
    if (this.chance() < 0.8) this.closeForm();
    if (this.chance() < 0.7) await this.weakSignal();
    if (this.chance() < 0.3 && !(await this.form()).draft?.carried) await app.submit(shown, sent);
  }

  /** The usual way from an empty form to its receipt. */
  async enter() {
    this.closeForm();
    await this.type();
    for (let count = this.pick([0, 1, 2]); count > 0; count -= 1) await this.photograph();
    await this.send();
  }

  /** The officer finds a signal, does what the screen asks, and sends a form. */
  async persist() {
    for (const action of ["goodSignal", "resolve", "enter", this.pick(["goodSignal", "goodSignal", "weakSignal"])]) await this.act(action);
  }

  takeBack() {
    return this.app.dispatch(this.work, { type: "taken-back" });
  }

  async discard() {
    this.closeForm();
    if (!(await this.app.dispatch(this.work, { type: "discarded" })).draft) this.judge.discarded();
  }

  /** Answers the question that the station's screen asks. */
  async resolve() {
    const { app, work, world } = this;
    const { next, lost, isRehearsing } = await this.view();
    const { write, draft } = await this.form();
    this.closeForm();
    if (next === "decide") {
      if (this.chance() < 0.5) return this.discard();
      this.judge.calledReal(await app.digestOf(app.formOf(draft.values, world.contest)), draft.photos);
      await app.dispatch(work, { type: "called-real", observedAt: app.observedNow() });
    } else if (write?.problem?.code === "stale-revision") {
      if (await app.refreshForm(work)) await app.dispatch(work, { type: "rebased" });
    } else if (lost?.lost.again && !isRehearsing) {
      await app.reopenAsDraft(await this.form(), "lost-form-reopened", world.contest);
    } else {
      await app.reopenAsDraft(await this.form(), "refused-photos-reopened", world.contest);
    }
  }

  /** A message stands for exactly the queued request, and its answer does not reach the app. */
  async sms() {
    const { app, work, world } = this;
    const { write } = await this.form();
    if (!write || write.state === "refused") return;
    await app.dispatch(work, { type: "sms-opened", write, number: "+62", link: "sms:" });
    const headers = { ...write.precondition, "idempotency-key": write.key, "content-type": "application/json", authorization: `Bearer ${world.tokens.officer}` };
    const { status } = await call(world.stage, write.path, { method: write.method, headers, body: write.body });
    if (status === 409 && write.content.count_kind === "rehearsal" && !world.isRehearsing) await app.dispatchPhase({ type: "passed", passed: "declared" });
  }

  /** What the app does when it is opened on the list and then on the station. */
  async openApp() {
    const { app, work } = this;
    await app.askStatus((await app.read("meta", "session")).token);
    await app.stationsLatest(work.contest);
    await app.refreshForm(work);
    await app.hope();
  }

  /** Requests and answers get lost, and the battery may die. The phone then starts again. */
  async weakSignal() {
    const { app, phone, work } = this;
    const fates = chanceOf(`${this.seed} ${this.log.length} ${this.chance()}`);
    phone.fate = () => ["dropped", "answer lost", "answer lost", "battery"][Math.floor(fates() * 16)] ?? "answered";
    const run = this.pick([() => app.hope(), () => app.hope(), () => app.refreshForm(work), () => this.openApp()]);
    await run().catch((error) => {
      if (!phone.isDead) throw error;
    });
    if (phone.isDead) this.closeForm();
    Object.assign(phone, { isDead: false, fate: () => "answered" });
  }

  /** Starts a read that the server answers now, or delivers the answer of the last such read. */
  async slowRead() {
    const { app, phone, work } = this;
    if (this.slow) {
      const { deliver, reading } = this.slow;
      this.slow = null;
      deliver();
      return reading;
    }
    const slow = {};
    const delivered = new Promise((resolve) => (slow.deliver = resolve));
    const answered = this.judge.nextExchange();
    phone.fate = () => delivered;
    slow.reading = this.chance() < 0.5 ? app.refreshForm(work) : app.stationsLatest(work.contest);
    if (await Promise.race([answered.then(() => true), slow.reading.then(() => false)])) this.slow = slow;
    phone.fate = () => "answered";
  }

  /** With a session and a signal, the phone must end up with exactly what the server has. */
  async goodSignal() {
    this.phone.connect(true);
    await this.signIn();
    await this.openApp();
    for (let round = 0; round < 8 && (await this.hasWork()); round += 1) await this.app.hope();
    await this.app.refreshForm(this.work);
    await this.judge.checkSettled(await this.hasWork());
  }

  async hasWork() {
    const form = await this.form();
    return this.app.isPending(form) || (await this.view()).isChecking || this.app.photoReceiptOf(form)?.photos.state === "waiting";
  }

  async other(method, suffix, body) {
    const { revision } = this.judge.page;
    const headers = { "idempotency-key": randomUUID(), ...this.app.preconditionOf(revision) };
    return this.world.stage.call(0, method, `/api/v1/tallies/ppwp/${this.work.station}${suffix}`, { token: this.world.tokens.admin, headers, body });
  }

  async otherForm() {
    const form = this.newNumbers();
    if ((await this.other("PUT", "", { form, reason: "Dari HP lain" })).status < 300) this.judge.submitted(await this.app.digestOf(form));
  }

  hold() {
    return this.judge.page.revision > 0 && this.other("POST", "/holds", { reason: `Ditahan ${(this.serial += 1)}` });
  }

  release() {
    return this.judge.page.state === "held" && this.other("POST", "/releases", { reason: "Sudah diperiksa" });
  }

  /** The cluster has changed under the phone. */
  wait() {}
}
