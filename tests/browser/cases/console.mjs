// The operators' console while nodes die and a rollout runs. It polls once a second, so the cases count five polls
// instead of five seconds. The time is only reported.

import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { promisify } from "node:util";
import { accessible, PICTURES } from "../accessible.mjs";
import { equal, until } from "../stage.mjs";

const POLLS_MAX = 5;
const WELL = "Forms are accepted, and 1 more node may fail.";

async function judged(page, name) {
  await accessible(page, name);
  if (!PICTURES) return;
  await mkdir(PICTURES, { recursive: true });
  await page.screenshot({ path: `${PICTURES}/konsol-${name}.png`, fullPage: true });
}

/** The console of a healthy cluster. `after` waits for something that must show soon after an event. */
async function opened(stage, node) {
  const { page, context } = await stage.reader({ base: stage.ops[node], locale: "en-GB", width: 1280 });
  let polls = 0;
  page.on("request", () => (polls += 1));
  await page.goto(stage.ops[node]);
  await page.locator("#simpulan", { hasText: WELL }).waitFor();
  const after = async (event, shown) => {
    const [before, began] = [polls, Date.now()];
    await shown.first().waitFor();
    stage.measured({ event, polls: polls - before, ms: Date.now() - began });
    equal(polls - before <= POLLS_MAX, true, `${polls - before} polls after: ${event}`);
  };
  return { page, context, after };
}

/** The positions of the leader and of the two followers. */
async function roles(stage) {
  const leader = await until("a leader", async () => (await fetch(`${stage.ops[0]}/api/v1/cluster`).then((answer) => answer.json())).leader);
  return [leader - 1, leader % 3, (leader + 1) % 3];
}

async function looks(stage) {
  for (const [dark, width, locale] of [[false, 320, "id-ID"], [false, 1280, "id-ID"], [true, 1280, "en-GB"]]) {
    const reader = await stage.reader({ base: stage.ops[0], dark, width, locale });
    await reader.open("/");
    equal(await reader.page.locator("#simpul .card").count(), 3, "cards");
    const foreign = locale === "id-ID" ? /\b(node|leader|the|accepted)\b/i : /\b(simpul|pemimpin|yang|diterima)\b/i;
    equal((await reader.page.locator("main").innerText()).match(foreign), null, "words of the other language");
    await judged(reader.page, `${dark ? "gelap" : "terang"}-${width}`);
    await reader.close();
  }
}

async function itsOwnNodeDies(stage) {
  const { page, context, after } = await opened(stage, 2);
  await stage.kill(2);
  await after("its own node is killed", page.locator("body.stale #putus", { hasText: "does not answer" }));
  equal(await page.locator("#putus a").evaluateAll((links) => links.map((link) => link.origin)), stage.ops.slice(0, 2), "links to the others");
  await judged(page, "putus");
  await stage.start(2);
  await page.locator("body:not(.stale) #simpulan", { hasText: WELL }).waitFor();
  await context.close();
}

/** Seen from the leader and from a follower, which learn of a loss in different ways. */
async function othersDie(stage, seenFrom) {
  const nodes = await roles(stage);
  const [own] = nodes.splice(seenFrom, 1);
  const { page, context, after } = await opened(stage, own);
  await stage.kill(nodes[1]);
  await after("another node is killed", page.locator("#simpulan", { hasText: "accepted, but no more nodes may fail" }));
  equal(await page.locator("#simpul .card.bad h2").allTextContents(), [`Node ${nodes[1] + 1}`], "red cards");
  equal((await page.locator("#peringatan").innerText()).includes("rakit node"), true, "the alarm has advice");
  await stage.kill(nodes[0]);
  await after("the majority is lost", page.locator("#simpulan.bad", { hasText: "Forms are NOT accepted" }));
  await judged(page, "minoritas");
  for (const node of nodes) await stage.start(node);
  await page.locator("#simpulan", { hasText: WELL }).waitFor();
  await page.locator("#kejadian li.bad").first().waitFor();
  await context.close();
}

/** The hook only names a node, which the test then restarts. */
async function rollout(stage) {
  const [own] = await roles(stage);
  const { page, context, after } = await opened(stage, own);
  const named = `${stage.folder}/restarts`;
  const words = ["rollout", "--apply", "--for", "settings", "--settle", "0", "--restart", `echo $RAKIT_NODE >>${named}`];
  const ended = promisify(execFile)(stage.program, [...words, "--state", `${stage.folder}/rollout.json`, "--cluster", `${stage.folder}/cluster.json`]);
  for (const turn of [0, 1, 2]) {
    const node = (await until("the hook", () => existsSync(named) && readFileSync(named, "utf8").split("\n")[turn])) - 1;
    await stage.kill(node);
    if (node === own) await after("a rollout restarts its own node", page.locator("#putus.planned"));
    else await after("a rollout restarts a node", page.locator("#pergantian li", { hasText: `Node ${node + 1} restarting` }));
    equal(await page.locator("#simpul .bad, #peringatan .bad, #simpulan.bad").allTextContents(), [], "red in a planned restart");
    if (turn === 1) await judged(page, "pergantian");
    await stage.start(node);
  }
  await ended;
  await after("the rollout ends", page.locator("#pergantian", { hasText: "Finished at" }));
  await context.close();
}

export const cases = {
  looks,
  itsOwnNodeDies,
  othersDieAroundTheLeader: (stage) => othersDie(stage, 0),
  othersDieAroundAFollower: (stage) => othersDie(stage, 1),
  rollout,
};
