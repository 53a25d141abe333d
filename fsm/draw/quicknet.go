package draw

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"

	"github.com/cloudflare/circl/sign/bls"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file verifies random values from quicknet, a network of the public randomness beacon drand. Each value is the
// BLS signature of a round number (curve BLS12-381, scheme bls-unchained-g1-rfc9380). A round has exactly one valid
// signature, so an attacker cannot pick a favourable one.

// QuicknetChain is the hash that identifies the randomness beacon quicknet. It is part of the URLs from which the
// beacon's values are fetched.
const QuicknetChain = "52db9ba70e0cc0f6eaf7803dd07447a1f5477735fd3f661792ba94600c84e971"

// quicknetKey is the BLS public key of drand's randomness beacon "quicknet", in hex. It is a compressed point in the
// curve group G2.
const quicknetKey = "83cf0f2896adee7eb8b5f01fcad3912212c437e0073e911fb90022d3e760183c8c4b450b6a0a6c3ac6a5776a2d106451" +
	"0d1fec758c921cc22b0e17e63aaf4bcb5ed66304de9cf809bd274ca73bab4af5a6e9c76a4bc09e76eae8991ef5ece45a"

// QuicknetSignatureBytes is the length of a quicknet signature. The array BeaconRound.Signature is longer, and is
// padded with zeros.
const QuicknetSignatureBytes = 48

func validQuicknetRound(r *holdfast.BeaconRound) bool {
	if r.Previous != [64]byte{} ||
		[64 - QuicknetSignatureBytes]byte(r.Signature[QuicknetSignatureBytes:]) != [64 - QuicknetSignatureBytes]byte{} {
		// Previous and the padding of Signature are not signed, but they go into the lottery's seed. Require zeros, so
		// that an attacker cannot use them to influence the draw.
		return false
	}
	raw, err := hex.DecodeString(quicknetKey)
	var key bls.PublicKey[bls.KeyG2SigG1]
	if err != nil || key.UnmarshalBinary(raw) != nil {
		panic("draw: the public key of quicknet is not valid")
	}
	message := sha256.Sum256(binary.BigEndian.AppendUint64(nil, r.Round))
	return bls.Verify(&key, message[:], r.Signature[:QuicknetSignatureBytes])
}
