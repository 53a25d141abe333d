// The proof of work. It has its own SHA-256 (FIPS 180-4), because awaiting the browser's costs ten times more than the hash.

const primes = [];
for (let n = 2; primes.length < 64; n++) if (primes.every(p => n % p)) primes.push(n);
const fractions = (count, root) => Int32Array.from(primes.slice(0, count), p => root(p) % 1 * 2 ** 32);
const K = fractions(64, Math.cbrt), w = new Int32Array(64);

// compress adds the 64 bytes at an offset to a state of eight words.
function compress(s, view, at) {
  let a = s[0], b = s[1], c = s[2], d = s[3], e = s[4], f = s[5], g = s[6], h = s[7];
  for (let i = 0; i < 16; i++) w[i] = view.getInt32(at + 4 * i);
  for (let i = 16; i < 64; i++) {
    const x = w[i - 15], y = w[i - 2];
    w[i] = w[i - 16] + w[i - 7] + ((x >>> 7 | x << 25) ^ (x >>> 18 | x << 14) ^ x >>> 3) + ((y >>> 17 | y << 15) ^ (y >>> 19 | y << 13) ^ y >>> 10) | 0;
  }
  for (let i = 0; i < 64; i++) {
    const t = h + K[i] + w[i] + ((e >>> 6 | e << 26) ^ (e >>> 11 | e << 21) ^ (e >>> 25 | e << 7)) + (e & f ^ ~e & g) | 0;
    const u = ((a >>> 2 | a << 30) ^ (a >>> 13 | a << 19) ^ (a >>> 22 | a << 10)) + (a & b ^ a & c ^ b & c) | 0;
    h = g; g = f; f = e; e = d + t | 0; d = c; c = b; b = a; a = t + u | 0;
  }
  s[0] = s[0] + a | 0; s[1] = s[1] + b | 0; s[2] = s[2] + c | 0; s[3] = s[3] + d | 0;
  s[4] = s[4] + e | 0; s[5] = s[5] + f | 0; s[6] = s[6] + g | 0; s[7] = s[7] + h | 0;
}

// solve returns the digits of a number for which SHA-256(challenge:number) begins with bits zero bits, at most 32. All
// numbers have the same length, so that they can be counted up inside the padded message.
export async function solve(challenge, bits) {
  const text = `${challenge}:${1e12}`, end = text.length, bytes = new Uint8Array(end + 72 & -64), view = new DataView(bytes.buffer);
  new TextEncoder().encodeInto(text, bytes);
  bytes[end] = 128;
  view.setUint32(bytes.length - 4, 8 * end);
  const start = fractions(8, Math.sqrt), state = start.slice(), { port1, port2 } = new MessageChannel();
  const search = tries => {
    while (tries--) {
      for (let i = 0; i < 8; i++) state[i] = start[i];
      for (let at = 0; at < bytes.length; at += 64) compress(state, view, at);
      if (Math.clz32(state[0]) >= bits) return true;
      for (let i = end - 1; ++bytes[i] > 57; i--) bytes[i] = 48;
    }
  };
  // The pauses let the page draw. A timer would be slowed down in a hidden tab.
  while (!search(2 ** 15)) {
    await new Promise(done => {
      port1.onmessage = done;
      port2.postMessage(0);
    });
  }
  return String.fromCharCode(...bytes.subarray(challenge.length + 1, end));
}
