// Verifies a round of drand's network quicknet: a BLS signature on the curve BLS12-381, which WebCrypto lacks. The code is
// short instead of fast, and handles public values only. fsm/draw/quicknet.go does the same with a library.

// The curve is y² = x³ + 4 modulo P. Signatures are in its subgroup of order R. Both numbers follow from Z.
const Z = -0xd201000000010000n, R = Z ** 4n - Z * Z + 1n, P = (Z - 1n) ** 2n * R / 3n + Z;

// Points of G2, as x0, x1, y0, y1: the public key of quicknet, and the generator.
const KEY = [
  0x0d1fec758c921cc22b0e17e63aaf4bcb5ed66304de9cf809bd274ca73bab4af5a6e9c76a4bc09e76eae8991ef5ece45an,
  0x03cf0f2896adee7eb8b5f01fcad3912212c437e0073e911fb90022d3e760183c8c4b450b6a0a6c3ac6a5776a2d106451n,
  0x0e5db2b6bfbb01c867749cadffca88b36c24f3012ba09fc4d3022c5c37dce0f977d3adb5d183c7477c442b1f04515273n,
  0x01a714f2edb74119a2f2b0d5a7c75ba902d163700a61bc224ededd8e63aef7be1aaf8e93d7a9718b047ccddb3eb5d68bn,
], GENERATOR = [
  0x024aa2b2f08f0a91260805272dc51051c6e47ad4fa403b02b4510b647ae3d1770bac0326a805bbefd48056c8c121bdb8n,
  0x13e02b6052719f607dacd3a088274f65596bd0d09920b61ab5da61bbdc7f5049334cf11213945d57e5ac7d055d042b7en,
  0x0ce5d527727d6e118cc9cdc6da2e351aadfd9baa8cbdd3a76d429a695160d12c923ac9cc3baca289e193548608b82801n,
  0x0606c4a02ea734cc32acd2b02bc28b99cb3e287e85a763af267492ab572e99ab3f370d275cec1da1aaa9075ff05f79ben,
];

// Messages are first mapped to the curve y² = x³ + Ax + B (RFC 9380, 8.8.1). KERNEL is x of a point of order 11 on it.
const A = 0x144698a3b8e9433d693a02c96d4982b0ea985383ee66a8d8e8981aefd881ac98936f8da0e0f97f5cf428082d584c1dn;
const B = 0x12e2908d11688030018b12e8753eee3b2016c1f0f24f4070a0b9c14fcef35ef55a23215a316ceaa5d1cc48e98e172be0n;
const KERNEL = 0xd7f2d0d03ae035321eed4c1479d13251abf0e9a96479623eb5380b575e319851fb5e5a8b43b9c1a46880f54bf2b2f7cn;

const mod = a => (a % P + P) % P;

// power combines n copies of a by op: a power of a number, or a multiple of a point.
function power(a, n, op = (x, y) => x * y % P) {
  let r = a;
  for (const bit of n.toString(2).slice(1)) r = bit === '1' ? op(op(r, r), a) : op(r, r);
  return r;
}

const div = (a, b) => mod(a * power(mod(b), P - 2n));

// point returns a point with this x on the curve y² = x³ + ax + b, or null.
function point(x, a, b) {
  const square = mod(x ** 3n + a * x + b), y = power(square, (P + 1n) / 4n);
  return mod(y * y) === square ? [x, y] : null;
}

// add returns x and y of the sum of two points, and the slope of the line through them. null is the point at infinity.
function add(p, q, a = 0n) {
  if (!p || !q) return p || q;
  const [x, y] = p, [u, v] = q;
  if (x === u && !mod(y + v)) return null;
  const m = x === u ? div(3n * x * x + a, 2n * y) : div(v - y, u - x), s = mod(m * m - x - u);
  return [s, mod(m * (x - s) - y), m];
}

// toCurve is the simplified SWU map (RFC 9380, 6.6.2) and the isogeny of degree 11. Vélu's formula replaces the table of
// coefficients in the RFC.
function toCurve(u) {
  const c = 11n * u * u, x1 = div(-B * (1n + div(1n, c * c + c)), A);
  const p = point(x1, A, B) || point(mod(c * x1), A, B), first = point(KERNEL, A, B);
  if ((p[1] ^ u) & 1n) p[1] = P - p[1];
  let [x, y] = p;
  for (let k = first; k; k = add(k, first, A)) {
    const sum = add(p, k, A);
    x += sum[0] - k[0];
    y += sum[1] - k[1];
  }
  return [div(x, 121n), div(y, 1331n)];
}

// hashToCurve follows RFC 9380, 3 and 5.3.1. The tag ends with its length, 43, which is the code of "+".
async function hashToCurve(message, sha) {
  const tag = new TextEncoder().encode('BLS_SIG_BLS12381G1_XMD:SHA-256_SSWU_RO_NUL_+');
  const seed = await sha(new Uint8Array(64), message, [0, 128, 0], tag);
  let n = 0n;
  for (let i = 1, block = []; i <= 4; i++) {
    block = await sha(seed.map((b, j) => b ^ block[j]), [i], tag);
    for (const b of block) n = n << 8n | BigInt(b);
  }
  return power(add(toCurve(mod(n >> 512n)), toCurve(mod(n % 2n ** 512n))), 1n - Z, add);
}

// times multiplies in the field of P¹² elements: polynomials in w, lowest coefficient first, with w¹² = 2w⁶ - 2.
function times(a, b) {
  const c = Array(23).fill(0n);
  a.forEach((x, i) => b.forEach((y, j) => { c[i + j] += x * y; }));
  for (let i = 22; i >= 12; i--) {
    c[i - 6] += 2n * c[i];
    c[i - 12] -= 2n * c[i];
  }
  return c.slice(0, 12).map(mod);
}

// miller is the Tate pairing before its final exponentiation. It multiplies p by R, and evaluates each line at the point of
// G2, which is (x/w², y/w³) with √-1 = w⁶ - 1. The result is 0 unless p has the order R.
function miller(p, [x0, x1, y0, y1]) {
  const [end, value] = power([p, [1n]], R, ([q, f], [r, g]) => {
    const sum = add(q, r), m = sum?.[2];
    const line = q && sum ? [y0 - y1, m * (x1 - x0), 0n, m * q[0] - q[1], 0n, 0n, y1, -m * x1] : [1n];
    return [sum, times(times(f, g), line)];
  });
  return end ? [0n] : value;
}

// verifyRound reports whether a signature, in hex, is that of a round. message is the SHA-256 of the round's number,
// and sha hashes lists of bytes. Each round has one valid signature, with a unique encoding.
export async function verifyRound(message, signature, sha) {
  if (!/^[89ab][0-9a-f]{95}$/.test(signature)) return false;
  const n = BigInt('0x' + signature), x = n % 2n ** 381n, p = x < P && point(x, 0n, 4n);
  if (!p) return false;
  // Bit 381 selects the larger y. p becomes the negative of the signature, so that the product of the pairings is 1.
  if (p[1] > P / 2n === !!(n >> 381n & 1n)) p[1] = P - p[1];
  const product = times(miller(p, GENERATOR), miller(await hashToCurve(message, sha), KEY));
  return power(product, (P ** 12n - 1n) / R, times).every((c, i) => c === (i ? 0n : 1n));
}
