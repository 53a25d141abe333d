// Conveniences for the editor's forms and for Copy buttons. The pages also work without this script.
import { t } from "./texts.js";

const form = document.querySelector(".editor > form");

// Ask before unsaved changes are lost.
let unsaved = form?.hasAttribute("data-unsaved");
form?.addEventListener("change", () => (unsaved = true));
form?.addEventListener("submit", () => (unsaved = false));
form?.addEventListener("click", ({ target }) => target.matches("[data-discard]") && (unsaved = false));
addEventListener("beforeunload", (event) => unsaved && event.preventDefault());

for (const button of document.querySelectorAll("[data-copy]")) {
  button.hidden = !navigator.clipboard;
  button.addEventListener("click", async () => {
    await navigator.clipboard.writeText(document.getElementById(button.dataset.copy).value);
    button.textContent = t('Copied');
  });
}

// A new event is most likely where its organizer is.
const zone = document.querySelector('.alone [name="venue.time_zone"]');
const here = Intl.DateTimeFormat().resolvedOptions().timeZone;
if (zone && !zone.value && [...zone.options].some((option) => option.value === here)) zone.value = here;

// Show an image as soon as it is chosen. If it is large, or in a format that only the browser can read, send a smaller
// JPEG instead.
const image = document.querySelector(".is-image [type=file]");
image?.addEventListener("change", async () => {
  const [file] = image.files;
  const bitmap = await createImageBitmap(file).catch(() => null);
  if (!bitmap) return; // the server says what is wrong with it
  const canvas = document.createElement("canvas");
  const scale = Math.min(1, 3200 / Math.max(bitmap.width, bitmap.height));
  [canvas.width, canvas.height] = [Math.ceil(bitmap.width * scale), Math.ceil(bitmap.height * scale)];
  const context = canvas.getContext("2d");
  context.fillStyle = "#fff";
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = "high";
  context.drawImage(bitmap, 0, 0, canvas.width, canvas.height);
  if (scale < 1 || file.size > 8e6 || !/^image\/(jpeg|png|webp)$/.test(file.type)) {
    const smaller = new DataTransfer();
    smaller.items.add(new File([await new Promise((done) => canvas.toBlob(done, "image/jpeg", 0.92))], "image.jpg"));
    image.files = smaller.files;
  }
  image.parentNode.querySelector("img, canvas")?.remove();
  image.before(canvas);
});
