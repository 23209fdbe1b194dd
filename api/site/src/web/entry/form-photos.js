// The photos of a draft: taken or chosen, enlarged, turned, removed.

import { announce, button, h, notice } from "./dom.js";
import { withoutPhoto, withPhoto } from "./drafts.js";
import { blobOf, isHeic, photosOf, take, turn } from "./photos.js";
import { extraPhotos, missingPhotos, photosMax } from "./shape.js";

async function troubleWords(problem, file) {
  if (problem?.name === "QuotaExceededError") return ["Penyimpanan HP penuh", "Kosongkan sebagian penyimpanan lalu ambil foto lagi."];
  if (await isHeic(file)) return ["Foto berformat HEIC tidak bisa dibaca", "Ubah kamera ke JPEG, lalu ambil foto lagi. iPhone: Pengaturan, Kamera, Format, Paling Kompatibel. Android: matikan HEIF di pengaturan kamera."];
  return ["Foto tidak bisa dibaca", "Ambil foto lagi dengan kamera."];
}

/** Returns {node, done, leave}. `done()` resolves once a new photo is saved; `leave()` cleans up. */
export async function photoSection(draft, contest) {
  const addresses = [];
  const list = h("ul", { class: "photos" });
  const error = h("div", { role: "alert" });
  const input = h("input", { id: "foto", type: "file", accept: "image/*", capture: "environment", class: "file" });
  const gallery = h("input", { id: "galeri", type: "file", accept: "image/*", class: "file" });
  const choice = h("select", { id: "halaman" });
  const lacking = h("p", { class: "hint", role: "status" });
  const next = h("div", { class: "field" }, h("label", { for: "halaman" }, "Halaman yang difoto"), lacking, choice);
  let [photos, offered] = [[], []];

  async function draw() {
    while (addresses.length > 0) URL.revokeObjectURL(addresses.pop());
    photos = await photosOf(draft.photos);
    const missing = missingPhotos(contest, photos);
    offered = [...missing, ...extraPhotos(contest)];
    next.hidden = offered.length === 0;
    choice.replaceChildren(...offered.map(({ label }) => h("option", {}, label)));
    lacking.textContent = missing.length === 0 ? "" : `Belum ada: halaman ${missing.map(({ short, label }) => short ?? label).join(", ")}.${missing[0].pages.length > 1 ? " Letakkan halaman berdampingan dalam satu foto." : ""}`;
    list.replaceChildren(...photos.map((photo, place) => {
      const address = URL.createObjectURL(blobOf(photo));
      addresses.push(address);
      const size = `${Math.max(1, Math.round(photo.bytes.byteLength / 1024))} KB`;
      const view = button(h("img", { src: address, alt: `Foto ${place + 1}`, width: photo.width, height: photo.height }), () => {
        view.setAttribute("aria-expanded", String(view.getAttribute("aria-expanded") !== "true"));
      }, { class: "thumb", "aria-expanded": "false" });
      const turning = button("Putar", async () => {
        await turn(photo);
        await draw();
        list.children[place].querySelector(".actions button").focus();
      }, { "aria-label": `Putar foto ${place + 1}` });
      const removing = button("Hapus", async () => {
        await withoutPhoto(draft, photo.id);
        await draw();
        announce(`Foto ${place + 1} dihapus.`);
        input.focus();
      }, { "aria-label": `Hapus foto ${place + 1}` });
      return h("li", {}, view, h("span", { class: "hint" }, `${photo.label ? `Halaman ${photo.label}` : `Foto ${place + 1}`}, ${size}`), h("div", { class: "actions" }, turning, removing));
    }));
    input.disabled = gallery.disabled = draft.photos.length >= photosMax(contest);
  }

  async function add(file) {
    error.replaceChildren();
    try {
      const photo = { ...offered[choice.selectedIndex], ...(await take(file)) };
      // Photos are sent in the order of the pages.
      await withPhoto(draft, photo, photo.pages && photos.filter((other) => other.pages?.[0] <= photo.pages[0]).length);
      await draw();
      announce(`Foto ${draft.photos.length} tersimpan di HP.`);
    } catch (problem) {
      const [title, cure] = await troubleWords(problem, file);
      error.replaceChildren(notice("bad", title, h("p", {}, cure)));
    }
  }

  let adding = Promise.resolve();
  for (const source of [input, gallery]) {
    source.addEventListener("change", () => {
      const [file] = source.files;
      source.value = "";
      if (file) adding = adding.then(() => add(file));
    });
  }

  await draw();
  const lead = contest.photo_required ? "Wajib kalau ada yang dikonfirmasi sesuai formulir." : "Boleh dikosongkan.";
  const node = h("section", { class: "part", "aria-labelledby": "bagian-foto" }, h("h2", { id: "bagian-foto" }, "Foto formulir"),
    h("p", { class: "hint" }, `${lead} Foto dikecilkan di HP; paling banyak ${photosMax(contest)}. Ketuk foto untuk memperbesar.`), list, next, error,
    h("div", { class: "actions" }, h("label", { class: "button file-label", for: "foto" }, "Ambil foto"), input, h("label", { class: "button file-label", for: "galeri" }, "Pilih dari galeri"), gallery));
  return { node, done: () => adding, leave: () => addresses.forEach((address) => URL.revokeObjectURL(address)) };
}
