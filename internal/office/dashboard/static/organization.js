// Conveniences of the page "Look and texts", which also works without them.
const [colour, picker, logo, preview] = ['colour', 'picker', 'logo', 'logo-preview'].map(id => document.getElementById(id));

// The browser turns any form of a colour into #rrggbb.
function showColour() {
  const context = document.createElement('canvas').getContext('2d');
  context.fillStyle = colour.placeholder;
  context.fillStyle = /^[0-9a-f]{6}$/i.test(colour.value) ? `#${colour.value}` : colour.value;
  picker.value = context.fillStyle;
}
picker.hidden = false;
showColour();
colour.addEventListener('input', showColour);
picker.addEventListener('input', () => { colour.value = picker.value; });

// Emails cannot show SVG, and the server cannot read AVIF or HEIC. The browser draws those into a PNG file.
async function readLogo() {
  const [file] = logo.files;
  if (!file) return;
  preview.src = URL.createObjectURL(file);
  preview.hidden = false;
  await preview.decode();
  if (!/svg|avif|hei[cf]|icon/.test(file.type)) return;
  const canvas = document.createElement('canvas');
  const [width, height] = [preview.naturalWidth || preview.width, preview.naturalHeight || preview.height];
  const scale = 1400 / Math.max(width, height);
  Object.assign(canvas, { width: Math.ceil(width * scale), height: Math.ceil(height * scale) });
  canvas.getContext('2d').drawImage(preview, 0, 0, canvas.width, canvas.height);
  const png = await new Promise(done => canvas.toBlob(done));
  if (!png || logo.files[0] !== file) return;
  const converted = new DataTransfer();
  converted.items.add(new File([png], `${file.name}.png`, { type: png.type }));
  logo.files = converted.files;
}

// If the browser cannot draw the file, the server gets it as it is, and says what is wrong.
let reading;
logo.addEventListener('change', () => {
  const own = reading = readLogo().catch(() => { preview.hidden = true; }).finally(() => { if (reading === own) reading = null; });
});
logo.form.addEventListener('submit', event => {
  if (!reading) return;
  event.preventDefault();
  reading.then(() => logo.form.submit());
});
