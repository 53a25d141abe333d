// Reads codes with the camera.
const zxing = new URL("zxing-3.1.8", import.meta.url).href;
const frameSideMax = 720; // pixels; enough for a code that fills an eighth of the image
const forgetMs = 1500; // a code counts again once it has been out of view for this long

// Each further format slows the reader, so these are read only for an event that has external codes.
const externalFormats = ["Aztec", "DataMatrix", "PDF417", "Code128", "Code39", "ITF", "EAN13"];

let loading;
function loadReader() {
  return loading ??= new Promise((onload, onerror) => {
    document.head.append(Object.assign(document.createElement("script"), { src: zxing + ".js", onload, onerror }));
  }).then(() => ZXingWASM.prepareZXingModule({ overrides: { locateFile: () => zxing + ".wasm" }, fireImmediately: true }))
    .catch((error) => {
      loading = undefined;
      throw error;
    });
}

// startCamera reads codes until the track that it returns has ended. It waits for onCode before it reads the next. listOf
// returns the door list, if there is one yet.
export async function startCamera(video, listOf, onCode) {
  await loadReader();
  video.srcObject = await navigator.mediaDevices.getUserMedia({
    video: { facingMode: "environment", width: { ideal: 1280 }, height: { ideal: 720 } },
  });
  const [track] = video.srcObject.getVideoTracks();
  video.play().catch(() => {}); // it fails if the camera is stopped meanwhile
  watch(video, track, listOf, onCode);
  return track;
}

async function watch(video, track, listOf, onCode) {
  const context = document.createElement("canvas").getContext("2d", { willReadFrequently: true });
  let seen = new Map(); // when each code that was reported was last in view
  for (; track.readyState === "live"; await new Promise((resolve) => setTimeout(resolve, 100))) {
    if (!video.videoWidth || !video.clientWidth || document.hidden) continue;
    const codes = await readFrame(video, context, listOf());
    const now = performance.now();
    // Of two tickets side by side, only the one in the middle is admitted.
    if (codes.length > 0 && !seen.has(codes[0])) {
      await onCode([codes[0]]);
      seen.set(codes[0], performance.now());
    }
    for (const code of codes) if (seen.has(code)) seen.set(code, performance.now());
    seen = new Map([...seen].filter(([, at]) => now - at < forgetMs));
  }
}

// readFrame returns the codes in the part of the image that the page shows, the one nearest to the middle first.
async function readFrame(video, context, list) {
  const zoom = Math.min(video.videoWidth / video.clientWidth, video.videoHeight / video.clientHeight);
  const [w, h] = [video.clientWidth * zoom, video.clientHeight * zoom];
  const scale = Math.min(1, frameSideMax / Math.max(w, h));
  const { width, height } = Object.assign(context.canvas, { width: w * scale, height: h * scale });
  context.drawImage(video, (video.videoWidth - w) / 2, (video.videoHeight - h) / 2, w, h, 0, 0, width, height);
  const found = await ZXingWASM.readBarcodes(context.getImageData(0, 0, width, height),
    { formats: ["QRCode", ...list?.external_codes ? externalFormats : []], maxNumberOfSymbols: 4 });
  const distance = ({ position: { topLeft: a, bottomRight: b } }) => Math.hypot(a.x + b.x - width, a.y + b.y - height);
  // Held aslant, Interleaved 2 of 5 gives a part of its digits as if that were all. It has an even number of them.
  const isWhole = ({ format, bytes }) => format !== "ITF" || list.numeric_lengths?.some((n) => n + n % 2 === bytes.length);
  // The text of a result has brackets and names that the barcode does not.
  return found.filter((one) => one.isValid && isWhole(one)).sort((a, b) => distance(a) - distance(b))
    .map((one) => new TextDecoder().decode(one.bytes));
}
