// Renews the README's pictures from a running demo: `node pictures.mjs RAKIT FOLDER`. `make pictures` calls it.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { closeReaders, Reader } from "./reader.mjs";

const [program, folder] = process.argv.slice(2);
const PORT = 18080;
/** The progress at which the pictures are taken, in percent. */
const MOMENT = 70;

const scratch = mkdtempSync(join(tmpdir(), "rakit-pictures-"));
const words = ["demo", "--dir", join(scratch, "demo"), "--base-port", String(PORT)];
const demo = spawn(program, words, { env: { ...process.env, LC_ALL: "C" }, stdio: ["ignore", "pipe", "inherit"] });
const ended = once(demo, "exit");
try {
  for await (const line of createInterface({ input: demo.stdout })) {
    if (Number(line.match(/stations in \((\d+)%/)?.[1]) >= MOMENT) break;
  }
  demo.stdout.resume();
  for (const [name, port, locale, height] of [["results", PORT, "id-ID", 820], ["console", PORT + 3, "en-GB", 760]]) {
    const reader = await Reader.on({ base: `http://127.0.0.1:${port}`, locale, width: 1280, height });
    await reader.open("/");
    await reader.page.screenshot({ path: join(folder, `${name}.png`) });
    await reader.close();
  }
} finally {
  await closeReaders();
  demo.kill("SIGINT");
  await ended;
  rmSync(scratch, { recursive: true });
}
