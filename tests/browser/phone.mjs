// A simulated phone: a real Chromium with its own profile, and user actions as methods.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { chromium } from "playwright-core";

export const PATIENCE_MS = 45_000;
/** Network errors on the console. Chromium reports a failed update of a service worker without its cause. */
export const NETWORK = /net::ERR_|Failed to load resource|WebSocket|An unknown error occurred when fetching the script/;
// The headless shell has the same engine without the browser's windows, and starts in a sixth of the time.
const PROGRAMS = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];

export function program() {
  const folders = process.env.PATH.split(":");
  const found = PROGRAMS.flatMap((name) => folders.map((folder) => `${folder}/${name}`)).find((path) => existsSync(path));
  if (!found) throw new Error("no Chromium here: run `.ci/setup acceptance`");
  return found;
}

/** A valid form of 250 voters with these votes. */
export function numbers(votes, invalid = 5) {
  const valid = Object.values(votes).reduce((sum, count) => sum + count, 0);
  const total = valid + invalid;
  const people = (count) => ({ male: Math.floor(count / 2), female: count - Math.floor(count / 2), total: count });
  return {
    registered: people(250), turnout: { dpt: people(total), dptb: people(0), dpk: people(0), total: people(total) },
    ballots: { received: 255, used: total, returned: 0, unused: 255 - total }, disabled: people(0), votes, valid, invalid, total,
  };
}

/** Pointers and numbers of a form. */
export function leaves(value, at = "") {
  if (typeof value !== "object") return [[at, value]];
  return Object.entries(value).flatMap(([key, inner]) => leaves(inner, `${at}/${key}`));
}

export class Phone {
  /**
   * `spki` identifies the nodes' CA, the only private CA that this browser trusts. Without it, certificate warnings are
   * dismissed.
   */
  static async on(profile, { base, spki, dark = false, width = 360, height = 740, zone = "Asia/Jakarta" }) {
    const phone = new Phone();
    phone.base = base;
    phone.profile = profile;
    phone.complaints = [];
    phone.puts = [];
    phone.answered = 0;
    phone.context = await chromium.launchPersistentContext(profile, {
      executablePath: program(),
      args: ["--no-sandbox", `--ignore-certificate-errors-spki-list=${spki}`, "--disable-background-networking"],
      viewport: { width, height }, deviceScaleFactor: 2, hasTouch: true, isMobile: true, locale: "id-ID", timezoneId: zone, ignoreHTTPSErrors: !spki,
      colorScheme: dark ? "dark" : "light",
    });
    phone.context.setDefaultTimeout(PATIENCE_MS);
    phone.context.on("page", (page) => phone.listen(page));
    phone.page = phone.context.pages()[0] ?? (await phone.context.newPage());
    phone.listen(phone.page);
    return phone;
  }

  /** Collects browser errors, except network errors, which the tests cause on purpose. */
  listen(page) {
    if (this.heard?.has(page)) return;
    (this.heard ??= new Set()).add(page);
    page.on("console", (message) => {
      if (message.type() === "error" && !NETWORK.test(message.text())) this.complaints.push(message.text());
    });
    page.on("pageerror", (error) => this.complaints.push(String(error)));
    page.on("response", (response) => {
      if (response.request().method() === "PUT") this.answered += 1;
    });
    page.on("request", (request) => {
      if (request.method() === "PUT") this.puts.push(request.headers()["idempotency-key"]);
    });
  }

  async open(fragment = "") {
    await this.page.goto(`${this.base}/entri/${fragment}`);
    await this.page.locator("h1").waitFor();
  }

  async heading(text) {
    await this.page.getByRole("heading", { level: 1, name: text, exact: true }).waitFor();
  }

  async tap(name, role = "button") {
    await this.page.getByRole(role, { name }).first().click();
  }

  async signIn({ username, password }) {
    await this.heading("Masuk");
    await this.page.getByText("Kata sandi", { exact: true }).first().click();
    await this.page.getByLabel("Nama akun").fill(username);
    await this.page.getByRole("textbox", { name: "Kata sandi" }).fill(password);
    await this.tap("Masuk");
    await this.page.getByRole("heading", { level: 1, name: /^TPS/ }).waitFor();
  }

  /** Waits until the phone has cached everything it needs offline. */
  async prepared() {
    await this.page.evaluate(async () => {
      const { active } = await navigator.serviceWorker.ready;
      if (active.state !== "activated") await new Promise((resolve) => active.addEventListener("statechange", resolve));
    });
  }

  async goto(screen, contest, station) {
    await this.page.evaluate((hash) => (location.hash = hash), `#/${screen}/${contest}/${station}`);
  }

  async blankForm(contest, station) {
    await this.goto("isi", contest, station);
    // Another station's form may still be on the screen.
    await this.page.locator(".place .code", { hasText: station }).waitFor();
    await this.page.getByText("kotak terisi").waitFor();
  }

  box(pointer) {
    return this.page.locator(`[id="kotak${pointer.replaceAll("/", "-")}"]`);
  }

  async type(pointer, number) {
    await this.box(pointer).fill(String(number));
    await this.box(pointer).dispatchEvent("change");
  }

  async fillIn(form) {
    for (const [pointer, number] of leaves(form)) await this.type(pointer, number);
  }

  async readBack() {
    await this.tap("Baca ulang");
    await this.heading("Baca ulang");
  }

  async send() {
    await this.tap("Kirim");
    await this.page.getByRole("heading", { level: 1, name: /^TPS \d/ }).waitFor();
  }

  /** Asks the app to try now, unless it has done so by itself already. */
  async sendNow(page = this.page) {
    const button = page.getByRole("button", { name: "Coba kirim sekarang" });
    await button.or(page.getByRole("heading", { name: /^Diterima #|^Sudah ada revisi|^Isi formulir$/ })).first().waitFor();
    // The button disappears if the app retried first. The caller checks the outcome.
    if (await button.isVisible()) await button.click({ timeout: 3000 }).catch(() => undefined);
  }

  /** The number of the receipt that is shown. */
  async receipt() {
    const heading = this.page.getByRole("heading", { name: /^Diterima #/ });
    await heading.waitFor();
    return Number((await heading.textContent()).replace(/\D/g, ""));
  }

  async shows(text) {
    await this.page.getByText(text).first().waitFor();
  }

  /** The contents of one of the app's stores. */
  stored(store) {
    return this.page.evaluate((name) => new Promise((resolve, reject) => {
      const opening = indexedDB.open("rakit-entri");
      opening.onerror = () => reject(opening.error);
      opening.onsuccess = () => {
        const asking = opening.result.transaction(name).objectStore(name).getAll();
        asking.onsuccess = () => {
          opening.result.close();
          resolve(asking.result);
        };
      };
    }), store);
  }

  /** Kills the browser, as an empty battery would. */
  async kill() {
    const gone = new Promise((resolve) => this.context.once("close", resolve));
    for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
      let line = "";
      try {
        line = readFileSync(`/proc/${pid}/cmdline`, "utf8");
      } catch {
        continue;
      }
      if (line.includes(`--user-data-dir=${this.profile}`)) {
        try {
          process.kill(Number(pid), "SIGKILL");
        } catch {
          // It exited with its parent.
        }
      }
    }
    await gone;
  }

  async close() {
    await this.context.close();
    if (this.complaints.length > 0) throw new Error(`the browser complained:\n${this.complaints.join("\n")}`);
  }
}
