// A real cluster under many stories: it runs rehearsals, is backed up, and is restored. Each story has its own station.

import { createHash, randomUUID } from "node:crypto";
import { deflateSync, gzipSync } from "node:zlib";
import { equal } from "../stage.mjs";
import { chanceOf, Story } from "./story.mjs";

const DAY_MS = 24 * 60 * 60 * 1000;
const SIDE_PIXELS = 8;

/** The last eight bytes of a gzip file are the CRC-32 of its content, and its length. */
function pngChunk(kind, data) {
  const content = Buffer.concat([Buffer.from(kind), data]);
  const [length, crc] = [Buffer.alloc(4), Buffer.from(gzipSync(content).subarray(-8, -4)).reverse()];
  length.writeUInt32BE(data.length);
  return Buffer.concat([length, content, crc]);
}

export class World {
  era = 0;
  isRehearsing = false;
  /** What the stories have reached, so that a run can show that it was not idle. */
  counts = { receipts: 0, resent: 0, lost: 0, carried: 0, keptPhotos: 0, held: 0 };

  constructor(stage, app, tokens, contest) {
    Object.assign(this, { stage, app, tokens, contest });
  }

  /** A small grey PNG that differs for each name. */
  picture(name) {
    const rows = Array.from({ length: SIDE_PIXELS }, (_, row) => [0, ...createHash("sha256").update(`${name} ${row}`).digest().subarray(0, SIDE_PIXELS)]);
    const header = Buffer.from([0, 0, 0, SIDE_PIXELS, 0, 0, 0, SIDE_PIXELS, 8, 0, 0, 0, 0]);
    return Buffer.concat([Buffer.from("89504e470d0a1a0a", "hex"), pngChunk("IHDR", header), pngChunk("IDAT", deflateSync(Buffer.from(rows.flat()))), pngChunk("IEND", Buffer.alloc(0))]);
  }

  async amend(amendment) {
    const options = { token: this.tokens.admin, headers: { "idempotency-key": randomUUID() }, body: { reason: "uji", amendments: [amendment] } };
    const { status, body } = await this.stage.call(0, "POST", "/api/v1/master/amendments", options);
    equal([status, body.detail], [200, undefined], amendment.action);
    return body.changed;
  }

  async setPollDay(at) {
    const [definition] = (await this.stage.call(0, "GET", "/api/v1/contests", { token: this.tokens.admin })).body.contests;
    await this.amend({ action: "correct_contest", definition: { ...definition, poll_day: at && new Date(at).toISOString().slice(0, 10) } });
  }

  /** Phones whose clocks are ahead pass the poll day too early. */
  async beginRehearsal(hasPollDay) {
    await this.amend({ action: "begin_rehearsal" });
    if (hasPollDay) await this.setPollDay(new Date().getTime() + 7 * DAY_MS);
    this.isRehearsing = true;
  }

  async endRehearsal(hasPollDay) {
    if (hasPollDay) await this.setPollDay(null);
    while ((await this.amend({ action: "end_rehearsal" })) > 0);
    this.isRehearsing = false;
    this.era += 1;
  }

  async restore(backup) {
    await this.stage.restore(backup);
    this.era += 1;
  }

  /** Plays the seeds from `first` on, one for each station. They share the cluster's story, which `first` decides. */
  async play(first) {
    const chance = chanceOf(`cluster ${first}`);
    const stories = this.stage.stations.map((station, position) => new Story(this, first + position, station));
    const all = async (actions) => {
      for (const story of stories) await this.run(story, actions);
    };
    const some = () => all(["wait", ...Array(3 + Math.floor(chance() * 5))]);
    await all(["signIn", "openApp"]);
    for (let count = chance() < 0.25 ? 2 : 1; count > 0; count -= 1) {
      const hasPollDay = chance() < 0.5;
      await this.beginRehearsal(hasPollDay);
      await some();
      await some();
      await this.endRehearsal(hasPollDay);
    }
    await some();
    const backup = `before ${first} ${randomUUID()}`;
    await this.stage.backup(backup, chance() < 0.5);
    for (let count = chance() < 0.25 ? 2 : 1; count > 0; count -= 1) {
      await some();
      await this.restore(backup);
    }
    await some();
    await all(["goodSignal"]);
  }

  /** An action without a name is chosen by the story's seed. */
  async run(story, actions) {
    try {
      for (const action of actions) await story.act(action);
    } catch (error) {
      const state = JSON.stringify({ phone: await story.form(), phase: await this.app.storedPhase(), server: story.judge.page }, (key, value) => (["form", "values", "body", "proof", "contestants"].includes(key) ? undefined : value));
      throw new Error(`seed ${story.seed}: ${error.message}\nafter ${story.log.join(", ")}\n${state}`, { cause: error });
    }
    const { draft, receipts } = await story.form();
    const reached = {
      receipts: receipts.length > 0, resent: receipts.some(({ first }) => first), lost: receipts.some(({ lost }) => lost), carried: draft?.carried,
      keptPhotos: receipts.some(({ photos }) => photos?.state === "attached" && photos.kept?.length > 0), held: story.judge.page.state === "held",
    };
    for (const name of Object.keys(reached)) if (reached[name]) this.counts[name] += 1;
  }
}
