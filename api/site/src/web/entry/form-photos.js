// The photos of a draft: taken or chosen, enlarged, turned, removed. A correction also shows those that it keeps.

import { announce, button, h, notice } from "./dom.js";
import { earlierPhotos, correctedPhotos } from "./form-state.js";
import { blobOf, isHeic, photosOf, take, turn } from "./photos.js";
import { getPhoto } from "./server.js";
import { session } from "./session.js";
import { extraPhotos, missingPhotos, photosMax } from "./shape.js";

/**
 * @import { Draft, FormState } from "./form-state.js"
 * @typedef {{id: string, bytes: ArrayBuffer, type: string, width: number, height: number, label?: string, pages?: number[]}} Photo
 * @typedef {{type: "photo-added", id: string, position?: number, replaces?: string} | {type: "photo-removed", id: string}
 *   | {type: "earlier-photo", id: string, keep: boolean}} Change
 */

/**
 * The photos that a form has once this draft is accepted, and the pages that it then lacks.
 * @param {FormState} form
 * @param {Draft} draft
 * @param {any} contest
 */
export async function photoOutlook(form, draft, contest) {
  const earlier = earlierPhotos(form, draft.base.revision, draft.count_kind);
  const ids = correctedPhotos(earlier.ids, draft);
  /** @type {Photo[]} */
  const photos = await photosOf(ids);
  // The phone does not know the pages of another phone's photos.
  const missing = photos.length === ids.length ? missingPhotos(contest, photos) : [];
  return { earlier, ids, missing, keptCount: earlier.ids.filter((id) => ids.includes(id)).length };
}

/** @type {(problem: any, file: File) => Promise<string[]>} */
async function troubleWords(problem, file) {
  if (problem?.name === "QuotaExceededError") return ["Penyimpanan HP penuh", "Kosongkan sebagian penyimpanan lalu ambil foto lagi."];
  if (await isHeic(file)) return ["Foto berformat HEIC tidak bisa dibaca", "Ubah kamera ke JPEG, lalu ambil foto lagi. iPhone: Pengaturan, Kamera, Format, Paling Kompatibel. Android: matikan HEIF di pengaturan kamera."];
  return ["Foto tidak bisa dibaca", "Ambil foto lagi dengan kamera."];
}

/**
 * `done()` resolves once a new photo is saved.
 * @param {{form: FormState, draft: Draft, change: (event: Change, photo?: Photo) => Promise<void>}} editor
 * @param {any} contest
 */
export async function photoSection(editor, contest) {
  const { draft } = editor;
  /** @type {string[]} */
  const addresses = [];
  const [earlierList, list] = [h("ul", { class: "photos" }), h("ul", { class: "photos" })];
  const earlierPart = h("div", {}, h("p", { class: "hint" }, "Foto yang sudah dikirim tetap tercatat, kecuali yang Anda ganti atau hapus."), earlierList);
  const error = h("div", { role: "alert" });
  const chooser = (/** @type {object} */ more) => h("input", { type: "file", accept: "image/*", class: "file", onchange: chosen, ...more });
  const [camera, gallery, replacer] = [chooser({ id: "foto", capture: "environment" }), chooser({ id: "galeri" }), chooser({ id: "ganti", hidden: true })];
  /** The page that the officer has chosen for the next photo. It outlasts a drawing. */
  let picked = "";
  const choice = h("select", { id: "halaman", onchange: () => (picked = choice.value) });
  const lacking = h("p", { class: "hint", role: "status" });
  const next = h("div", { class: "field" }, h("label", { for: "halaman" }, "Halaman yang difoto"), lacking, choice);
  /** @type {Photo[]} */
  let photos = [];
  /** @type {{label: string, pages: number[], short?: string}[]} */
  let offered = [];
  /** @type {{id: string, label?: string, pages?: number[]}} */
  let replacing = { id: "" };
  let adding = Promise.resolve();

  /** @type {(blob: Blob, name: string) => HTMLElement} */
  function thumbnail(blob, name) {
    addresses.push(URL.createObjectURL(blob));
    const toggle = () => view.setAttribute("aria-expanded", String(view.getAttribute("aria-expanded") !== "true"));
    const view = button(h("img", { src: addresses.at(-1), alt: name }), toggle, { class: "thumb", "aria-expanded": "false" });
    return view;
  }

  /** @type {(event: Change, words: string) => Promise<void>} */
  async function apply(event, words) {
    await editor.change(event);
    await draw();
    announce(words);
    camera.focus();
  }

  /** @type {(photo: Photo, place: number) => HTMLElement} */
  function newItem(photo, place) {
    const name = `Foto ${place + 1}`;
    const turning = button("Putar", async () => {
      await turn(photo);
      await draw();
      list.children[place].querySelector(".actions button").focus();
    }, { "aria-label": `Putar foto ${place + 1}` });
    const removing = button("Hapus", () => apply({ type: "photo-removed", id: photo.id }, `${name} dihapus.`), { "aria-label": `Hapus foto ${place + 1}` });
    const size = `${Math.max(1, Math.round(photo.bytes.byteLength / 1024))} KB`;
    return h("li", {}, thumbnail(blobOf(photo), name), h("span", { class: "hint" }, `${photo.label ? `Halaman ${photo.label}` : name}, ${size}`), h("div", { class: "actions" }, turning, removing));
  }

  /** @type {(id: string, place: number, photo: Photo | undefined, hash: string) => HTMLElement} */
  function earlierItem(id, place, photo, hash) {
    const name = `foto lama ${place + 1}`;
    const caption = h("span", { class: "hint" }, photo?.label ? `Halaman ${photo.label}` : `Foto lama ${place + 1}`);
    const successor = draft.replaced?.[id];
    const labelled = (/** @type {string} */ text, /** @type {() => unknown} */ action) => button(text, action, { "aria-label": `${text} ${name}` });
    if (successor !== undefined) {
      caption.append(successor ? ": diganti foto baru" : ": akan dihapus");
      return h("li", {}, caption, h("div", { class: "actions" }, labelled("Pakai lagi", () => apply({ type: "earlier-photo", id, keep: true }, `${name} dipakai lagi.`))));
    }
    const view = photo ? thumbnail(blobOf(photo), name) : labelled("Lihat", async () => {
      const answer = await getPhoto(hash, (await session())?.token);
      if (answer?.status === 200) view.replaceWith(thumbnail(answer.body, name));
      else view.textContent = "Belum termuat, coba lagi";
    });
    const replace = labelled("Ganti", () => {
      replacing = { id, label: photo?.label, pages: photo?.pages };
      replacer.click();
    });
    return h("li", {}, view, caption, h("div", { class: "actions" }, replace, labelled("Hapus", () => apply({ type: "earlier-photo", id, keep: false }, `${name} akan dihapus.`))));
  }

  async function draw() {
    const { earlier, ids, missing } = await photoOutlook(editor.form, draft, contest);
    /** @type {Photo[]} */
    const copies = await photosOf(earlier.ids);
    photos = await photosOf(draft.photos);
    leave();
    offered = [...missing, ...extraPhotos(contest)];
    next.hidden = offered.length === 0;
    choice.replaceChildren(...offered.map(({ label }) => h("option", { selected: label === picked }, label)));
    lacking.textContent = missing.length === 0 ? "" : `Belum ada: halaman ${offered.slice(0, missing.length).map(({ short, label }) => short ?? label).join(", ")}.${missing[0].pages.length > 1 ? " Letakkan halaman berdampingan dalam satu foto." : ""}`;
    earlierPart.hidden = earlier.ids.length === 0;
    earlierList.replaceChildren(...earlier.ids.map((id, place) => earlierItem(id, place, copies.find((photo) => photo.id === id), earlier.names[id])));
    list.replaceChildren(...photos.map(newItem));
    camera.disabled = gallery.disabled = ids.length >= photosMax(contest);
  }

  /** @param {{target: HTMLInputElement}} event */
  function chosen({ target }) {
    const file = target.files?.[0];
    target.value = "";
    if (file) adding = adding.then(() => add(file, target === replacer ? replacing : undefined));
  }

  /** @type {(file: File, old?: typeof replacing) => Promise<void>} */
  async function add(file, old) {
    error.replaceChildren(h("p", { class: "hint" }, "Menyimpan foto…"));
    const target = old ?? offered[choice.selectedIndex];
    if (!old) picked = "";
    try {
      /** @type {Photo} */
      const photo = { ...target, ...(await take(file)) };
      const page = photo.pages?.[0];
      // Photos are sent in the order of the pages.
      const position = page && photos.filter((other) => (other.pages?.[0] ?? Infinity) <= page).length;
      await editor.change({ type: "photo-added", id: photo.id, position, replaces: old?.id }, photo);
      await draw();
      error.replaceChildren();
      announce(`Foto ${draft.photos.length} tersimpan di HP.`);
    } catch (problem) {
      const [title, cure] = await troubleWords(problem, file);
      error.replaceChildren(notice("bad", title, h("p", {}, cure)));
    }
  }

  function leave() {
    for (const address of addresses.splice(0)) URL.revokeObjectURL(address);
  }

  await draw();
  const lead = contest.short_form ? "Wajib: foto C.Hasil adalah buktinya." : contest.photo_required ? "Wajib kalau ada yang dikonfirmasi sesuai formulir." : "Boleh dikosongkan.";
  const node = h("section", { class: "part", "aria-labelledby": "bagian-foto" }, h("h2", { id: "bagian-foto" }, "Foto formulir"),
    h("p", { class: "hint" }, `${lead} Foto dikecilkan di HP; paling banyak ${photosMax(contest)}. Ketuk foto untuk memperbesar.`), earlierPart, list, next, error, replacer,
    h("div", { class: "actions" }, h("label", { class: "button file-label", for: "foto" }, "Ambil foto"), camera, h("label", { class: "button file-label", for: "galeri" }, "Pilih dari galeri"), gallery));
  return { node, draw, leave, done: () => adding };
}
