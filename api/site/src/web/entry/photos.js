// Photos of the form: scaled down on the phone, and uploaded.

import { upload } from "./server.js";
import { transact, write } from "./store.js";
import { verdict } from "./verdict.js";

const SIDE_PIXELS_MAX = 1600;
const QUALITY = 0.7;

function scaled(width, height) {
  const factor = Math.min(1, SIDE_PIXELS_MAX / Math.max(width, height));
  return [Math.max(1, Math.round(width * factor)), Math.max(1, Math.round(height * factor))];
}

/** `turned`: a quarter turn clockwise. */
async function jpeg(file, turned) {
  // The EXIF orientation applies by default. Chrome before 112 throws if it is requested explicitly.
  const image = await createImageBitmap(file);
  try {
    const [wide, high] = scaled(image.width, image.height);
    const [width, height] = turned ? [high, wide] : [wide, high];
    const canvas = Object.assign(document.createElement("canvas"), { width, height });
    const context = canvas.getContext("2d", { alpha: false });
    context.imageSmoothingQuality = "high";
    if (turned) context.setTransform(0, 1, -1, 0, width, 0);
    context.drawImage(image, 0, 0, wide, high);
    const blob = await new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", QUALITY));
    if (!blob) throw new Error("no picture");
    // As bytes: not every browser keeps a Blob in its database for long.
    return { bytes: await blob.arrayBuffer(), type: "image/jpeg", width, height, sha256: null };
  } finally {
    image.close();
  }
}

/** Scales a photo and returns its record. Throws if the file is not a picture. */
export async function take(file) {
  return { id: crypto.randomUUID(), ...(await jpeg(file, false)), taken_at: Date.now() };
}

/** Turns a kept photo a quarter clockwise. */
export async function turn(photo) {
  await write("photos", { ...photo, ...(await jpeg(blobOf(photo), true)) });
}

/** Whether a file is in Apple's and Samsung's format, which few browsers read. */
export async function isHeic(file) {
  return /^ftyp(hei|hev|mif1|msf1)/.test(await file.slice(4, 12).text().catch(() => ""));
}

export function blobOf(photo) {
  return new Blob([photo.bytes], { type: photo.type });
}

/** Photos by their ids, in that order; those that are gone are left out. */
export async function photosOf(ids) {
  const found = await transact(["photos"], ({ photos }) => Promise.all(ids.map((id) => photos.get(id))), "readonly");
  return found.filter(Boolean);
}

/** Stores a photo's hash after its upload, so that it is not sent again. Null clears it. */
export async function named(id, sha256) {
  await transact(["photos"], async ({ photos }) => {
    const photo = await photos.get(id);
    if (photo) await photos.put({ ...photo, sha256 });
  });
}

/** Uploads the photos that the server lacks. Returns {names, bytes} with each id's hash, or the failure. Calls `progress([done, all])`. */
export async function uploaded(ids, token, progress) {
  const photos = await photosOf(ids);
  const names = {};
  for (const [position, photo] of photos.entries()) {
    if (photo.sha256 === null) {
      await progress([position, photos.length]);
      const answer = await upload(token, blobOf(photo));
      const end = verdict({ kind: "upload" }, answer?.status === 201 && answer.body?.sha256 ? { ...answer, body: { receipt: true } } : answer);
      if (end.next === "sign-in") return { end: "sign-in" };
      if (end.next !== "accepted") return { end: end.next === "again" ? "again" : "refused", retryAfterMs: end.retryAfterMs, problem: answer?.body, photo: photo.id };
      photo.sha256 = answer.body.sha256;
      await named(photo.id, photo.sha256);
    }
    names[photo.id] = photo.sha256;
  }
  return { names, bytes: photos.reduce((sum, photo) => sum + photo.bytes.byteLength, 0) };
}
