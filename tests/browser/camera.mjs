// A QR code reader (ISO/IEC 18004) that works on rendered pixels and shares no code with the generator.
//
// Invariant: there is no error correction, so a code that decodes is intact. Supports up to version 4 (78 characters).

/** By version: total codewords, then blocks and error correction codewords for the levels M, L, H and Q. */
const VERSIONS = {
  1: [26, [1, 10], [1, 7], [1, 17], [1, 13]],
  2: [44, [1, 16], [1, 10], [1, 28], [1, 22]],
  3: [70, [1, 26], [1, 15], [2, 22], [2, 18]],
  4: [100, [2, 18], [1, 20], [4, 16], [2, 26]],
};
const MASKS = [
  (x, y) => (x + y) % 2, (x, y) => y % 2, (x) => x % 3, (x, y) => (x + y) % 3, (x, y) => (Math.floor(x / 3) + Math.floor(y / 2)) % 2,
  (x, y) => ((x * y) % 2) + ((x * y) % 3), (x, y) => (((x * y) % 2) + ((x * y) % 3)) % 2, (x, y) => (((x + y) % 2) + ((x * y) % 3)) % 2,
];
const LETTERS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ $%*+-./:";

/** The dark and light modules of a picture, row by row. Runs in a page. */
async function squares(bytes) {
  const picture = await createImageBitmap(new Blob([Uint8Array.from(atob(bytes), (letter) => letter.charCodeAt(0))]));
  const { width, height } = picture;
  const canvas = new OffscreenCanvas(width, height).getContext("2d");
  canvas.drawImage(picture, 0, 0);
  const { data } = canvas.getImageData(0, 0, width, height);
  const dark = (x, y) => data[4 * (Math.floor(y) * width + Math.floor(x))] < 128;
  const all = Array.from({ length: width * height }, (_, at) => [at % width, Math.floor(at / width)]).filter(([x, y]) => dark(x, y));
  const [left, top, right] = [Math.min(...all.map(([x]) => x)), Math.min(...all.map(([, y]) => y)), Math.max(...all.map(([x]) => x)) + 1];
  let mark = left;
  while (dark(mark, top)) mark += 1;
  // A finder pattern is seven modules wide.
  const size = Math.round(((right - left) * 7) / (mark - left));
  const side = (right - left) / size;
  return Array.from({ length: size }, (_, y) => Array.from({ length: size }, (__, x) => dark(left + (x + 0.5) * side, top + (y + 0.5) * side)));
}

/** Whether a module belongs to a function pattern rather than to the data. */
function marked(x, y, size) {
  const corner = (x < 9 && y < 9) || (x >= size - 8 && y < 9) || (x < 9 && y >= size - 8);
  return corner || x === 6 || y === 6 || (size > 21 && Math.abs(x - size + 7) <= 2 && Math.abs(y - size + 7) <= 2);
}

/** The data bits in order: two columns up, two down, skipping the timing column. */
function bits(rows, mask) {
  const size = rows.length;
  const found = [];
  for (let right = size - 1, up = true; right > 0; right -= 2, up = !up) {
    if (right === 6) right = 5;
    for (let step = 0; step < size; step += 1) {
      const y = up ? size - 1 - step : step;
      for (const x of [right, right - 1]) if (!marked(x, y, size)) found.push(rows[y][x] !== (MASKS[mask](x, y) === 0) ? 1 : 0);
    }
  }
  return found;
}

const number = (some) => some.reduce((sum, bit) => sum * 2 + Number(bit), 0);

function written(rows) {
  const about = number([0, 1, 2, 3, 4].map((x) => rows[8][x])) ^ 0b10101;
  const [codewords, ...levels] = VERSIONS[(rows.length - 17) / 4];
  const [blocks, repairs] = levels[about >> 3];
  const all = bits(rows, about & 7);
  const word = (at) => all.slice(8 * at, 8 * at + 8);
  const each = codewords / blocks - repairs;
  return Array.from({ length: blocks * each }, (_, at) => word((at % each) * blocks + Math.floor(at / each))).flat();
}

function text(all) {
  let at = 0;
  const take = (count) => number(all.slice(at, (at += count)));
  let found = "";
  for (let mode = take(4); mode !== 0 && at < all.length; mode = take(4)) {
    if (mode === 1) for (let left = take(10); left > 0; left -= 3) found += String(take([0, 4, 7, 10][Math.min(left, 3)])).padStart(Math.min(left, 3), "0");
    else if (mode === 2) {
      for (let left = take(9); left > 0; left -= 2) {
        const pair = take(left > 1 ? 11 : 6);
        found += left > 1 ? LETTERS[Math.floor(pair / 45)] + LETTERS[pair % 45] : LETTERS[pair];
      }
    } else if (mode === 4) for (let left = take(8); left > 0; left -= 1) found += String.fromCharCode(take(8));
    else throw new Error(`a QR code with a part of kind ${mode}, after ${found}`);
  }
  return found;
}

export async function scanned(element) {
  const seen = await element.screenshot();
  return text(written(await element.page().evaluate(squares, seen.toString("base64"))));
}
