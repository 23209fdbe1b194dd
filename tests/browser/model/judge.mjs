// The promises of the app, checked against the server after each action of a story.
//
// An era is the time between two events that remove forms: the end of a rehearsal, and a restore.

import assert from "node:assert/strict";

const FORMS = ["report", "correction"];

export class Judge {
  /** The form as the server has it. */
  page = { revision: 0, history: [], attachments: [] };
  pageEra = 0;
  /** For each era, the log indexes of the station's forms. */
  stored = [];
  /** The newest era of which an answer has told the phone. */
  knownEra = 0;
  /** The log indexes of forms that were stored during a rehearsal. */
  practiceIndexes = new Set();
  /** The digests and photos that the officer entered under the word LATIHAN. */
  practice = new Set();
  submissions = new Map();
  lastTyped = null;
  receipts = [];
  /** The id of each photo, by its bytes and by the server's hash. */
  photoIds = new Map();
  droppedPhotos = new Set();
  waiters = [];

  constructor(story) {
    this.story = story;
  }

  typed(digest, isPractice) {
    this.lastTyped = digest;
    if (isPractice) this.practice.add(digest);
  }

  photographed(id, bytes, isPractice, replaces) {
    this.photoIds.set(bytes.toString("hex"), id);
    if (isPractice) this.practice.add(id);
    if (replaces) this.dropped(replaces);
  }

  dropped(id) {
    this.droppedPhotos.add(this.photoIds.get(id) ?? id);
  }

  submitted(digest) {
    this.submissions.set(digest, (this.submissions.get(digest) ?? 0) + 1);
  }

  discarded() {
    this.lastTyped = null;
  }

  calledReal(digest, photos) {
    for (const one of [digest, ...photos]) this.practice.delete(one);
  }

  nextExchange() {
    return new Promise((resolve) => this.waiters.push(resolve));
  }

  observe({ path, sent, status, bytes, isDelivered }) {
    if (path === "/api/v1/attachments" && status === 201) this.photoIds.set(JSON.parse(bytes).sha256, this.photoIds.get(sent.toString("hex")));
    if (isDelivered && status === 200 && path === "/api/v1/status") this.knownEra = this.story.world.era;
    for (const resolve of this.waiters.splice(0)) resolve();
  }

  photosOf({ attachments }) {
    return attachments.map(({ sha256 }) => this.photoIds.get(sha256));
  }

  /** Reads the server's form, and checks what has become of it. */
  async readServer() {
    const { world, work } = this.story;
    const before = this.pageEra === world.era ? this.page : { history: [], attachments: [] };
    const { body: page } = await world.stage.call(0, "GET", `/api/v1/stations/${work.station}/ppwp`, { token: world.tokens.admin });
    Object.assign(this, { page, pageEra: world.era });
    const forms = page.history.filter(({ kind }) => FORMS.includes(kind));
    for (const { index, digest } of forms) {
      (this.stored[world.era] ??= new Set()).add(index);
      if (world.isRehearsing) this.practiceIndexes.add(index);
      else assert.ok(!this.practice.has(digest), "practice counts: a form of the rehearsal is in the real count");
      assert.ok(forms.filter((other) => other.digest === digest).length <= this.submissions.get(digest), "counted twice: a form has more revisions than taps on Kirim");
    }
    const photos = this.photosOf(page);
    assert.ok(world.isRehearsing || !photos.some((id) => this.practice.has(id)), "practice counts: a photo of the rehearsal is in the real count");
    const hasNewPaper = page.history.slice(before.history.length).some(({ count_kind }) => count_kind === "recount");
    const gone = this.photosOf(before).filter((id) => !photos.includes(id) && !this.droppedPhotos.has(id));
    assert.ok(hasNewPaper || gone.length === 0, `photo lost: the officer has not replaced ${gone}`);
  }

  async check() {
    const { app, phone, world } = this.story;
    assert.deepEqual(phone.warnings, [], "the app has logged an error");
    await this.readServer();
    const [view, form] = [await this.story.view(), await this.story.form()];
    const possible = this.stored.slice(this.knownEra).flatMap((indexes) => [...indexes]);
    if (view.isAccepted) assert.ok(possible.includes(view.receipt.receipt.index), "false claim: the receipt is shown as accepted");
    if (view.isSure && app.hasForm(view.server.state)) assert.ok(possible.length > 0, "false claim: the station is shown with a form");
    if (view.chip.kind === "good") assert.ok(possible.length > 0, "false claim: the list shows green");

    const drafted = form.draft && (await app.digestOf(app.formOf(form.draft.values, world.contest)));
    const isKept = [drafted, form.write?.digest, ...form.receipts.map(({ receipt }) => receipt.digest)].includes(this.lastTyped);
    for (const { id, receipt } of this.receipts.filter(({ id }) => !form.receipts.some((record) => record.id === id))) {
      assert.ok(this.practiceIndexes.has(receipt.index), `form lost: the real receipt ${id} is gone`);
      if (receipt.digest === this.lastTyped) this.lastTyped = null;
    }
    assert.ok(!this.lastTyped || isKept, "form lost: the last typed numbers are nowhere on the phone");
    this.receipts = form.receipts;
    const onPhone = (await app.readAll("photos")).map(({ id }) => id);
    assert.deepEqual(onPhone.filter((id) => !app.photoIds(form).includes(id)), [], "photos without a form");
    assert.deepEqual((form.draft?.photos ?? []).filter((id) => !onPhone.includes(id)), [], "photo lost: a draft names a deleted photo");
  }

  async checkSettled(hasWork) {
    await this.readServer();
    const { page } = this;
    const [view, form] = [await this.story.view(), await this.story.form()];
    assert.ok(!hasWork, "stuck: the phone has not finished despite a good signal");
    assert.deepEqual([view.server.state, view.server.revision], [page.state, page.revision], "false claim: the state differs from the server's");
    if (view.receipt) assert.ok(view.isAccepted && page.history.some(({ index }) => index === view.receipt.receipt.index), "form lost: the server lacks the receipt, and the screen does not say so");
    const step = page.history.filter(({ kind }) => kind === "hold" || kind === "release").at(-1);
    if (step?.kind === "hold") assert.ok(view.holdReasons.includes(step.reason), "the hold's reason is not shown");
    const photos = this.story.app.photoReceiptOf(form)?.photos;
    const hasLaterPaper = page.history.some(({ count_kind, index }) => count_kind === "recount" && index > photos?.index);
    if (photos?.state === "attached" && !hasLaterPaper) assert.deepEqual(photos.ids.map((id) => this.photoIds.get(id) ?? id).filter((id) => !this.photosOf(page).includes(id)), [], "false claim: photos are shown as received");
  }
}
