// Officers and readers while the machines of docs/start/first-election.md fail or are upgraded.
// `election.mjs` says how a step is started. Waits are printed, and only the browser's patience limits them.

import { execFile } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { CONTEST, SITE, cards, folder, form, home, officerWithCard, phoneOf, play, read, stationPage } from "./election.mjs";
import { PATIENCE_MS } from "./phone.mjs";
import { equal, until } from "./stage.mjs";

const NETWORK = "10.213.79";
const MACHINES = ["node-1", "node-2", "node-3"];
const PAGE = `${SITE}/${CONTEST}/1374`;
/** Officers with phones are in this village, and the load's forms in the others. */
const VILLAGE = "1374011001";
/** A reader asks again after this long without a page. */
const RELOAD_MS = 10_000;
/** Chrome reloads a page by itself this long after a reset connection. The headless shell lacks that part. */
const AUTOMATIC_RELOAD_MS = 1000;

const run = async (program, ...words) => (await promisify(execFile)(program, words)).stdout;
const on = (machine, script) => run("ssh", "-F", `${home}/.ssh/config`, "-o", "UserKnownHostsFile=/dev/null", "-i", `${home}/.ssh/id_ed25519`, `root@${machine}`, script);
const numberOf = (machine) => Number(machine.at(-1));
const others = (machine) => MACHINES.filter((other) => other !== machine);
const addressOf = (machine, first = 2) => `${NETWORK}.${first + numberOf(machine) - 1}`;
const seconds = (since) => ((performance.now() - since) / 1000).toFixed(1);

/** The links on the printed cards, by account. */
function links() {
  const rows = readFileSync(`${cards}/kode.csv`, "utf8").trim().split("\n").slice(1).map((line) => line.trim().split(","));
  return new Map(rows.map(([account, code]) => [account, `${SITE}/entri/#akun=${account}&kode=${code}`]));
}

const stations = () => [...links().keys()].filter((account) => account.startsWith("kpps-")).map((account) => account.slice("kpps-".length));

/** Makes the resolver answer with these addresses, in this order. */
async function pointName(addresses) {
  for (const [path, body] of [["clear-a", {}], ["add-a", { addresses }]]) {
    await fetch(`http://desk:8055/${path}`, { method: "POST", body: JSON.stringify({ host: "hasil.example", ...body }) });
  }
}

/** How each fault begins and ends. systemd ends a frozen node by itself. */
const FAULTS = {
  killed: [
    (machine) => on(machine, "systemctl kill --signal KILL rakit.service; systemctl stop rakit.service 'rakit-*.socket'"),
    (machine) => on(machine, "systemctl start rakit.service"),
  ],
  frozen: [(machine) => on(machine, "systemctl kill --signal STOP rakit.service"), async () => undefined],
  "cut off": [
    (machine) => on(machine, `nft 'add table ip cut; add chain ip cut input { type filter hook input priority 0; }; add rule ip cut input ip saddr { ${others(machine).map((other) => addressOf(other))} } drop'`),
    (machine) => on(machine, "nft delete table ip cut"),
  ],
  silent: [
    async (machine) => {
      // Across routers, no failed ARP request tells a browser that the machine is gone.
      const hardware = (await on(machine, "ip -brief link show eth0")).split(/\s+/)[2];
      await run("ip", "neighbour", "replace", addressOf(machine), "lladdr", hardware, "dev", "bridge", "nud", "permanent");
      await run("ip", "link", "set", `line${numberOf(machine)}`, "nomaster");
    },
    (machine) => run("ip", "link", "set", `line${numberOf(machine)}`, "master", "bridge"),
  ],
};

async function allReady() {
  for (const machine of MACHINES) {
    const check = ["--silent", "--fail", "--max-time", "2", "--cacert", `${home}/root.pem`, "--connect-to", `::${machine}:`, `${SITE}/readyz`];
    await until(`${machine} to be ready`, () => run("curl", ...check).catch(() => null));
  }
}

/** Resolves with the seconds until the results are on the screen. */
async function readResults(page) {
  const began = performance.now();
  const load = (timeout) => page.goto(`${PAGE}?${Math.random()}`, { timeout });
  const response = await load(RELOAD_MS).catch(async (error) => {
    if (error.message.includes("ERR_CONNECTION_RESET")) await page.waitForTimeout(AUTOMATIC_RELOAD_MS);
    else if (error.name !== "TimeoutError") throw error;
    return load(PATIENCE_MS);
  });
  equal(response.status(), 200, "the page");
  await page.getByText("Siti-Budi").first().waitFor();
  return [seconds(began), response.headers()["rakit-node"]];
}

/** An officer and a reader are connected to the machine when it fails. Another reader comes afterwards. */
async function suffer(machine, fault, station, first = 2) {
  await pointName([machine, ...others(machine)].map((one) => addressOf(one, first)));
  const [phone, reader, newcomer] = await Promise.all([officerWithCard(links(), station), phoneOf(`reader-${station}`), phoneOf(`newcomer-${station}`)]);
  await phone.blankForm(CONTEST, station);
  await phone.fillIn(form(41));
  await phone.readBack();
  // The connections are as fresh as they can be, so the browser has no reason to doubt them.
  const nodeOfApp = () => fetch("/readyz", { credentials: "omit" }).then((response) => response.headers.get("rakit-node"));
  const nodes = [await phone.page.evaluate(nodeOfApp), (await readResults(reader.page))[1]];
  equal(nodes.map(Number), [numberOf(machine), numberOf(machine)], "the node that the browsers use");

  const [begin, end] = FAULTS[fault];
  await begin(machine);
  const began = performance.now();
  const send = async () => {
    await phone.send();
    await phone.receipt();
    return seconds(began);
  };
  const [officer, [connected], [arriving]] = await Promise.all([send(), readResults(reader.page), readResults(newcomer.page)]);
  console.log(`measured: ${machine} ${fault}: officer ${officer} s, connected reader ${connected} s, new reader ${arriving} s`);
  await end(machine);
  await Promise.all([phone, reader, newcomer].map((one) => one.close()));
  await allReady();
}

async function faults(machine) {
  const own = stations().filter((station) => station.startsWith(VILLAGE)).slice(4 * numberOf(machine));
  // The load leaves a machine at its first fault, so each machine begins with another.
  const names = Object.keys(FAULTS);
  for (const place of names.keys()) await suffer(machine, names[(place + numberOf(machine)) % names.length], own[place]);
}

const floating = () => suffer("node-2", "silent", `${VILLAGE}001`, 12);

/**
 * Runs in a page. Sends a form and reads two pages five times a second until `globalThis.stopped` is set. A failed request
 * is listed, and a failed form is sent again with its key.
 */
async function makeLoad({ password, contest, forms, patienceMs }) {
  const failures = [];
  let credentials = "omit";
  const ask = async (path, options = {}) => {
    const response = await fetch(path, { cache: "no-store", credentials, signal: AbortSignal.timeout(patienceMs), ...options }).catch((error) => error);
    const text = await response.text?.().catch(() => null);
    if (response.ok && text !== null) return text;
    failures.push(`${options.method ?? "GET"} ${path}: ${response.status ?? response} ${text}`);
    credentials = credentials === "omit" ? "same-origin" : "omit";
    return null;
  };
  const json = () => ({ "Content-Type": "application/json", "Idempotency-Key": crypto.randomUUID() });
  const { token } = JSON.parse(await ask("/api/v1/session", { method: "POST", headers: json(), body: JSON.stringify({ username: "admin", password }) }));
  const pause = () => new Promise((resolve) => setTimeout(resolve, 200));
  const sent = [];
  globalThis.running = true;
  for (const [station, body] of forms) {
    if (globalThis.stopped) break;
    const options = { method: "PUT", headers: { ...json(), Authorization: `Bearer ${token}`, "If-None-Match": "*" }, body };
    const pages = [ask(`/${contest}/1374`), ask(`/api/v1/results/${contest}/1374`), pause()];
    while (!(await ask(`/api/v1/tallies/${contest}/${station}`, options))) await pause();
    sent.push(station);
    await Promise.all(pages);
  }
  return { sent, failures, lasted: globalThis.stopped };
}

/** Three browsers, one at each machine, send forms until the step is finished. Then every form must count once. */
async function load(kind) {
  const password = readFileSync(`${home}/pemilu/admin.password`, "utf8").trim();
  const all = stations().filter((station) => !station.startsWith(VILLAGE));
  const body = JSON.stringify({ form: form(41), confirm: ["R31"], attachments: [] });
  const [pages, loads] = [[], []];
  for (const [place, machine] of MACHINES.entries()) {
    await pointName([machine, ...others(machine)].map((one) => addressOf(one)));
    const { page } = await phoneOf(`load-${machine}`);
    await page.goto(`${SITE}/readyz`);
    const forms = all.filter((_, index) => index % MACHINES.length === place).map((station) => [station, body]);
    loads.push(page.evaluate(makeLoad, { password, contest: CONTEST, forms, patienceMs: kind === "steady" ? PATIENCE_MS : 3000 }));
    await Promise.race([loads.at(-1), until("the load", () => page.evaluate(() => globalThis.running))]);
    pages.push(page);
  }
  writeFileSync(`${folder}/running`, "");
  while (!existsSync(`${folder}/stop`)) await until("the end of the step", () => existsSync(`${folder}/stop`)).catch(() => null);
  for (const page of pages) await page.evaluate(() => (globalThis.stopped = true));
  const results = await Promise.all(loads);
  const [sent, failures] = [results.flatMap((result) => result.sent), results.flatMap((result) => result.failures)];
  console.log(`measured: ${sent.length} forms and ${2 * sent.length} pages beside it, ${failures.length} failed requests`);
  equal(results.map((result) => result.lasted), [true, true, true], "the stations lasted until the end");
  if (kind === "steady") equal(failures, [], "failed requests");

  const officers = stations().filter((station) => station.startsWith(VILLAGE));
  const reported = (await Promise.all(officers.map(stationPage))).filter((page) => page.revision > 0);
  equal(reported.length, kind === "steady" ? 0 : MACHINES.length * Object.keys(FAULTS).length, "the officers' forms");
  const count = sent.length + reported.length;
  const totals = JSON.parse(await read(`/api/v1/results/${CONTEST}/1374?consistency=linearizable`));
  equal([totals.progress.reported, totals.contestants[0].votes], [count, 41 * count], "forms and votes");
  for (const station of sent) reported.push(await stationPage(station));
  equal(reported.filter((page) => page.revision !== 1), [], "forms that were stored twice, or not at all");
}

/** An officer without a signal fills in a form. */
async function waiting() {
  const phone = await officerWithCard(links(), `${VILLAGE}001`);
  await phone.blankForm(CONTEST, `${VILLAGE}001`);
  await phone.context.setOffline(true);
  await phone.fillIn(form(41));
  await phone.readBack();
  await phone.send();
  equal((await phone.stored("queue")).length, 1, "the waiting form");
  await phone.close();
}

/** That phone has a signal again, and another officer uses a card for the first time. */
async function delivered() {
  const phone = await phoneOf(`kpps-${VILLAGE}001`);
  await phone.open();
  await until("the waiting form", async () => (await stationPage(`${VILLAGE}001`)).form?.votes[1] === 41);
  await until("an empty queue", async () => (await phone.stored("queue").catch(() => [null])).length === 0);
  await (await officerWithCard(links(), `${VILLAGE}002`)).close();
  equal((await stationPage(`${VILLAGE}001`)).revision, 1, "the form's revision");
}

await play({ faults, floating, load, waiting, delivered });
