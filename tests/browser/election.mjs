// What the browser steps of tests/newcomer share. tests/newcomer/run starts one step at a time, outside the hosts:
//
//   SCRIPT STEP SECONDS_AHEAD FOLDER HOME ADDRESS OTHER_ADDRESS
//
// FOLDER keeps the phones between the steps. HOME is the operator's directory.

import { X509Certificate } from "node:crypto";
import { lookup } from "node:dns/promises";
import { mkdirSync, readFileSync } from "node:fs";
import https from "node:https";
import { numbers, Phone } from "./phone.mjs";
import { keyHash } from "./stage.mjs";

export const [step, ahead, folder, home, ownAddress, otherAddress] = process.argv.slice(2);
export const SITE = "https://hasil.example";
export const CONTEST = "pkwkk-1374";
export const cards = `${home}/kartu`;
export const now = () => Date.now() + 1000 * Number(ahead);
const phones = [];

/** A form of a station with 250 voters. It received 2.5 % spare ballots. */
export function form(first) {
  const whole = numbers({ 1: first, 2: 60, 3: 40 });
  return { ...whole, ballots: { ...whole.ballots, received: 257, unused: 257 - whole.total } };
}

/** Resolves with the response once its head has arrived. It tries each address of the name until one connects. */
export async function request(path, { body, ...options } = {}) {
  // Node.js does not move on by itself from a socket with a local address.
  const addresses = await lookup(new URL(SITE).hostname, { all: true });
  for (const [position, { address, family }] of addresses.entries()) {
    const own = { ca: readFileSync(`${home}/root.pem`), agent: false, localAddress: ownAddress, lookup: (_name, _options, found) => found(null, address, family) };
    try {
      return await new Promise((resolve, reject) => https.request(SITE + path, { ...own, ...options }, resolve).on("error", reject).end(body));
    } catch (error) {
      if (error.syscall !== "connect" || position === addresses.length - 1) throw error;
    }
  }
}

export async function read(path) {
  const response = await request(path);
  const bytes = Buffer.concat(await response.toArray());
  return response.statusCode === 200 ? bytes : null;
}

export const stationPage = async (station) => JSON.parse(await read(`/api/v1/stations/${station}/${CONTEST}`));

export async function phoneOf(account, more = {}) {
  const spki = keyHash(new X509Certificate(readFileSync(`${home}/intermediate.pem`)));
  const phone = await Phone.on(`${folder}/${account}`, { base: SITE, spki, ...more });
  if (Number(ahead) > 0) await phone.context.clock.setSystemTime(now());
  phones.push(phone);
  return phone;
}

export async function officerWithCard(links, station) {
  const phone = await phoneOf(`kpps-${station}`);
  await phone.page.goto(links.get(`kpps-${station}`));
  await phone.tap("Masuk");
  await phone.page.getByRole("heading", { level: 1, name: /^TPS/ }).waitFor();
  await phone.prepared();
  return phone;
}

/** Runs the step that the command line names. A step such as `faults:node-1` has an argument. */
export async function play(steps) {
  const [name, argument] = step.split(":");
  mkdirSync(folder, { recursive: true });
  try {
    await steps[name](argument);
  } catch (error) {
    console.error(error, await phones.at(-1)?.page.locator("body").innerText().catch(() => ""));
    process.exitCode = 1;
  }
  process.exit();
}
