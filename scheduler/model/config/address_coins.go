package config

import (
	"encoding/hex"
	"math/big"
	"slices"
	"strings"

	"golang.org/x/crypto/blake2b"
	"golang.org/x/crypto/sha3"
)

// These formats follow the rules of one coin. A checksum alone accepts another coin's address in the
// same encoding, so they also check the prefix of the coin's main network.
const (
	AddressBitcoin     AddressFormat = "bitcoin"
	AddressBitcoinCash AddressFormat = "bitcoin-cash"
	AddressLitecoin    AddressFormat = "litecoin"
	AddressDogecoin    AddressFormat = "dogecoin"
	AddressRavencoin   AddressFormat = "ravencoin"
	AddressZcash       AddressFormat = "zcash" // Only transparent addresses pass. Flux uses the same format.
	AddressEthereum    AddressFormat = "ethereum"
	AddressMonero      AddressFormat = "monero"
	AddressKaspa       AddressFormat = "kaspa"
	AddressErgo        AddressFormat = "ergo"
)

// validForCoin checks an address by its coin's rules. It reports false for a generic format.
func (f AddressFormat) validForCoin(s string) bool {
	switch f {
	case AddressBitcoin:
		return validBech32("bc", s) || validVersion(s, 0, 5)
	case AddressBitcoinCash:
		return validBitcoinCash(s) || validVersion(s, 0, 5)
	case AddressLitecoin:
		return validBech32("ltc", s) || validVersion(s, 48, 50, 5)
	case AddressDogecoin:
		return validVersion(s, 30, 22)
	case AddressRavencoin:
		return validVersion(s, 60, 122)
	case AddressZcash:
		return validVersion(s, 0x1cb8, 0x1cbd)
	case AddressEthereum:
		sum, ok := ethereumChecksummed(s)
		return ok && s == sum
	case AddressMonero:
		return validMonero(s)
	case AddressKaspa:
		return validKaspa(s)
	case AddressErgo:
		return validErgo(s)
	}
	return false
}

// isCoinSpecific reports whether a format knows the rules of one coin.
func (f AddressFormat) isCoinSpecific() bool {
	return !slices.Contains([]AddressFormat{AddressAny, AddressBase58Check, AddressBech32, AddressCashAddr}, f)
}

// ChecksByCoin reports whether the set has addresses that are checked by the rules of
// single coins, which older servers do not know.
func (s *Set) ChecksByCoin() bool {
	for d := range s.OfKind(KindCoin) {
		if a := d.Coin.Address; a != nil && slices.ContainsFunc(a.Formats, AddressFormat.isCoinSpecific) {
			return true
		}
	}
	return false
}

// validVersion checks a Base58Check address: a version prefix of one or two bytes, then 20 bytes.
func validVersion(s string, versions ...int) bool {
	body, ok := fromBase58Check(s)
	if !ok || (len(body) != 21 && len(body) != 22) {
		return false
	}
	version := int(body[0])
	if len(body) == 22 {
		if version = version<<8 | int(body[1]); version < 1<<8 {
			return false
		}
	}
	return slices.Contains(versions, version)
}

// ethereumChecksummed returns an address with its mixed-case checksum (EIP-55).
func ethereumChecksummed(s string) (string, bool) {
	digits, ok := strings.CutPrefix(s, "0x")
	if _, err := hex.DecodeString(digits); !ok || err != nil || len(digits) != 40 {
		return "", false
	}
	out := []byte(strings.ToLower(digits))
	sum := keccak(out)
	for i, c := range out {
		if nibble := sum[i/2] >> (4 * (1 - i%2)) & 15; c >= 'a' && nibble >= 8 {
			out[i] = c - 'a' + 'A'
		}
	}
	return "0x" + string(out), true
}

// missingChecksumError returns an error for an Ethereum address that was written without its checksum.
func missingChecksumError(s string) error {
	sum, ok := ethereumChecksummed(s)
	if digits := strings.TrimPrefix(s, "0x"); !ok || (digits != strings.ToLower(digits) && digits != strings.ToUpper(digits)) {
		return nil
	}
	return bad("address %q is written without the capitals that would show a wrong character: compare it with its wallet once more, and write %s", s, sum)
}

func keccak(data []byte) []byte {
	h := sha3.NewLegacyKeccak256()
	h.Write(data)
	return h.Sum(nil)
}

// moneroBlocks maps the length of a base58 block to its bytes. Monero encodes 8 bytes as 11 characters.
var moneroBlocks = [12]int{2: 1, 3: 2, 5: 3, 6: 4, 7: 5, 9: 6, 10: 7, 11: 8}

func validMonero(s string) bool {
	if len(s) != 95 && len(s) != 106 {
		return false
	}
	var raw []byte
	for len(s) > 0 {
		n := min(11, len(s))
		value, ok := base58Number(s[:n])
		size := moneroBlocks[n]
		if !ok || size == 0 || value.BitLen() > 8*size {
			return false
		}
		raw, s = append(raw, value.FillBytes(make([]byte, size))...), s[n:]
	}
	body, sum := raw[:len(raw)-4], raw[len(raw)-4:]
	// The first byte marks a standard address, a subaddress, or an integrated address.
	known := (len(body) == 65 && (body[0] == 18 || body[0] == 42)) || (len(body) == 73 && body[0] == 19)
	return known && slices.Equal(keccak(body)[:4], sum)
}

// ergoSizes maps an address's type byte to the size of its content: a public key or a script hash. The
// third type holds a whole script of any length.
var ergoSizes = map[byte]int{1: 33, 2: 24}

func validErgo(s string) bool {
	raw, ok := fromBase58(s)
	if !ok || len(raw) < 6 || len(s) > 200 {
		return false
	}
	body, sum := raw[:len(raw)-4], raw[len(raw)-4:]
	size, fixed := ergoSizes[body[0]]
	whole := blake2b.Sum256(body)
	return ((fixed && len(body) == 1+size) || body[0] == 3) && slices.Equal(whole[:4], sum)
}

// validKaspa checks the checksum and the payload's length, which depends on its type: a Schnorr key,
// an ECDSA key or a script hash.
func validKaspa(s string) bool {
	body, ok := fromCashAddr("kaspa", s)
	return ok && len(body) > 0 && ((body[0] == 0 && len(body) == 33) || (body[0] == 1 && len(body) == 34) || (body[0] == 8 && len(body) == 33))
}

// validBitcoinCash takes addresses with their prefix and without, as wallets show both.
func validBitcoinCash(s string) bool {
	const prefix = "bitcoincash"
	if !strings.Contains(s, ":") {
		s = prefix + ":" + s
	}
	body, ok := fromCashAddr(prefix, s)
	// The first byte encodes the type and the length of the hash.
	return ok && len(body) > 0 && body[0]>>3 <= 3 && len(body) == 1+[]int{20, 24, 28, 32, 40, 48, 56, 64}[body[0]&7]
}

// fromCashAddr decodes a CashAddr address and returns its payload without the checksum.
func fromCashAddr(prefix, s string) ([]byte, bool) {
	if !validCashAddr(prefix, s) {
		return nil, false
	}
	payload := s[len(prefix)+1:]
	var out []byte
	bits, have := uint32(0), 0
	for _, c := range []byte(payload[:len(payload)-8]) {
		bits, have = bits<<5|uint32(strings.IndexByte(bech32Alphabet, c)), have+5
		if have >= 8 {
			have -= 8
			out = append(out, byte(bits>>have))
			bits &= 1<<have - 1
		}
	}
	return out, have < 5 && bits == 0
}

// base58Number reads digits as one number.
func base58Number(s string) (*big.Int, bool) {
	n, radix := new(big.Int), big.NewInt(58)
	for _, c := range []byte(s) {
		i := strings.IndexByte(base58, c)
		if i < 0 {
			return nil, false
		}
		n.Mul(n, radix).Add(n, big.NewInt(int64(i)))
	}
	return n, true
}

// fromBase58 decodes base58 text. Each leading 1 stands for a zero byte.
func fromBase58(s string) ([]byte, bool) {
	n, ok := base58Number(s)
	if !ok {
		return nil, false
	}
	zeros := len(s) - len(strings.TrimLeft(s, "1"))
	return append(make([]byte, zeros), n.Bytes()...), true
}
