// A model of the cluster's forms for the tests of `resend.js`: revisions, keys, photos, backups and epochs.

import { digestOf } from "../../../api/site/src/web/entry/canonical.js";

const LEAP = 1_000_000_000;
const problem = (status, code, more) => ({ status, body: { code, title: code, ...more } });

let clockMs = Date.now();
export const now = () => new Date((clockMs += 1000)).toISOString();

export class Cluster {
  /** What a backup holds. */
  state = { status: { cluster: "a", epoch: 1, index: 10 }, forms: {}, keys: {}, files: [], tokens: ["kpps"] };
  /** The writes with the mark of a resend that took effect. */
  resent = [];
  /** Answers every write, if set. */
  refusal = null;

  backup() {
    return structuredClone(this.state);
  }

  /** Begins the next epoch of a backup, under the identifier `cluster`. */
  restore(backup, cluster) {
    this.state = structuredClone(backup);
    const { status } = this.state;
    const earlier_clusters = [...(status.earlier_clusters ?? []), status.cluster].filter((id) => id !== cluster);
    Object.assign(status, { cluster, earlier_clusters, epoch: status.epoch + 1, index: status.index + LEAP });
  }

  page(station) {
    const { form, revision, history, photos, awaits } = (this.state.forms[station] ??= { form: null, revision: 0, history: [], photos: [], awaits: false });
    const attachments = photos.map((sha256) => ({ sha256, size: this.state.files.includes(sha256) ? 3 : null }));
    return { contest: "ppwp", station, state: form ? "reported" : "absent", form, revision, history, attachments, flags: awaits ? [{ rule: "R31" }] : [] };
  }

  #event(station, kind, more) {
    const { revision, history } = this.page(station);
    const entry = { kind, revision, digest: history.at(-1)?.digest, index: (this.state.status.index += 1), at: now(), reason: null, ...more };
    history.push(entry);
    const { state, flags } = this.page(station);
    return { status: 200, body: { receipt: { contest: "ppwp", station, revision, index: entry.index, at: entry.at, digest: entry.digest }, state, flags } };
  }

  /** Stores a form, as any client does. `more` goes into the entry of the history. */
  async store(station, { form, confirm = [], reason = null, attachments = [], count_kind }, more) {
    const digest = await digestOf(form);
    const { revision, history } = this.page(station);
    const stored = this.state.forms[station];
    Object.assign(stored, { form, revision: (history.at(-1)?.revision ?? 0) + 1, awaits: attachments.length === 0 && (stored.awaits || confirm.includes("R31")) });
    if (attachments.length > 0) stored.photos = attachments;
    return this.#event(station, revision ? "correction" : "report", { digest, reason, count_kind, ...more });
  }

  withdraw(station) {
    this.#event(station, "withdrawal");
    Object.assign(this.state.forms[station], { form: null, revision: 0 });
  }

  async #write(station, isPhotos, { headers, body }) {
    const { revision, flags } = this.page(station);
    if (Number(headers["If-Match"]?.slice(1, -1) ?? 0) !== revision) return problem(412, "stale-revision", { current_revision: revision });
    if (isPhotos && flags.length === 0) return problem(409, "invalid-state");
    if (headers["Rakit-Resend"]) this.resent.push(isPhotos ? "photos" : body.form.valid);
    if (!isPhotos) return this.store(station, body);
    Object.assign(this.state.forms[station], { photos: body.attachments, awaits: false });
    return this.#event(station, "photos");
  }

  async answer(call) {
    const { status, files, keys, tokens } = this.state;
    const [route, first, second, third] = call.path.split("?")[0].split("/").slice(3);
    if (!tokens.includes(call.headers.Authorization.slice("Bearer ".length))) return problem(401, "unauthenticated");
    if (route === "status") return { status: 200, body: status };
    if (route === "stations") return { status: 200, body: this.page(first) };
    if (route === "requests") return keys[first] ? { status: 200, body: { outcome: "tallied", index: keys[first].body.receipt.index } } : problem(404, "not-found");
    if (route === "attachments" && first) return files.includes(first) ? { status: 200, body: {} } : problem(404, "not-found");
    if (route === "attachments") {
      files.push(await call.body.text());
      return { status: 201, body: { sha256: files.at(-1) } };
    }
    if (this.refusal) return this.refusal;
    if (call.body.attachments?.some((name) => !files.includes(name))) return problem(422, "invalid-form", { errors: [{ pointer: "/attachments/0" }] });
    return (keys[call.headers["Idempotency-Key"]] ??= third === "reviews" ? this.#event(second, "review") : await this.#write(second, third === "photos", call));
  }
}
