package config

import (
	"strings"
	"testing"
)

// TestAddressesOfCoins holds the rules of single coins to the examples of their own
// specifications and clients.
func TestAddressesOfCoins(t *testing.T) {
	good := map[AddressFormat][]string{
		AddressBitcoin: {"BC1QW508D6QEJXTDG4Y5R3ZARVARY0C5XW7KV8F3T4", "bc1p0xlxvlhemja6c4dqv22uapctqupfhlxm9h8z3k2e72q4k9hcz7vqzk5jj0",
			"1BvBMSEYstWetqTFn5Au4m4GFg7xJaNVN2", "3J98t1WpEZ73CNmQviecrnyiWrnqRhWNLy"},
		AddressBitcoinCash: {"bitcoincash:qpm2qsznhks23z7629mms6s4cwef74vcwvy22gdx6a", "qpm2qsznhks23z7629mms6s4cwef74vcwvy22gdx6a", "1BpEi6DfDAUFd7GtittLSdBeYJvcoaVggu"},
		AddressLitecoin:    {"LTVdcw8fdTTK4TcebTZ4jiiCbvTXaRxZNh", "LS8s8ZwXitwqevEfwuwRWqLh9KmRpmNQ68"},
		AddressDogecoin:    {"DH5yaieqoZN36fDVciNyRueRGvGLR3mr7L"},
		AddressRavencoin:   {"RUvFyDuZGMixC3Wav6WbTpssby27B9GrYU"},
		AddressZcash:       {"t1Wg9uPPAfwhBWeRjtDPa5ZHNzyBx9rJVKY", "t3Pnbg7XjP7FGPBUuz75H65aczphHgkpoJW"},
		// EIP-55; the first two have letters of one case by chance.
		AddressEthereum: {"0x52908400098527886E0F7030069857D2E4169EE7", "0xde709f2102306220921060314715629080e2fb77", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
			"0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359", "0xdbF03B407c01E7cD3CBea99509d93f8DDDC8C6FB", "0xD1220A0cf47c7B9Be7A2E6BA89F429762e7b9aDb"},
		AddressMonero: {"44AFFq5kSiGBoZ4NMDwYtN18obc8AemS33DBLWs3H7otXft3XjrpDtQGv7SqSsaBYBb98uNbr2VBBEt7f2wfn3RVGQBEP3A",
			"4ADT1BtbxqEWeMKp9GgPr2NeyJXXtNxvoDawpyA4WpzFcGcoHUvXeijE66DNfohE9r1bQYaBiQjEtKE7CtkTdLwiDznFzra"},
		AddressKaspa: {"kaspa:qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqkx9awp4e", "kaspa:qp0l70zd5x85ttwd6jv7g3s3a8llzj96d8dncn4zmhv4tlzx5k2jyqh70xmfj"},
		AddressErgo: {"9fRAWhdxEsTcdb8PhGNrZfwqa65zfkuYHAMmkQLcic1gdLSV5vA", "8UApt8czfFVuTgQmMwtsRBZ4nfWquNiSwCWUjMg", "4MQyML64GnzMxZgm",
			"BxKBaHkvrTvLZrDcZjcsxsF7aSsrN73ijeFZXtbj4CXZHHcvBtqSxQ"},
	}
	for format, addresses := range good {
		a := &Address{Formats: []AddressFormat{format}}
		for _, address := range addresses {
			if err := a.Check(address); err != nil {
				t.Error(err)
			}
			for i := range address { // A wrong character is detected at any position.
				if format == AddressEthereum && (strings.ToLower(address) == address || strings.ToUpper(address[2:]) == address[2:]) {
					break // So few letters give almost no checksum.
				}
				for _, c := range "qp2xAb" {
					if wrong := address[:i] + string(c) + address[i+1:]; wrong != address && !strings.EqualFold(wrong, address) && a.Check(wrong) == nil {
						t.Errorf("%s: %s with %q at %d passes", format, address, c, i)
					}
				}
			}
			for other := range good { // Bitcoin Cash still accepts Bitcoin's legacy addresses.
				if other == format || (strings.HasPrefix(string(other), "bitcoin") && strings.HasPrefix(string(format), "bitcoin")) ||
					(strings.HasPrefix(address, "3") && other == AddressLitecoin) {
					continue
				}
				if (&Address{Formats: []AddressFormat{other}}).Check(address) == nil {
					t.Errorf("%s passes as one of %s", address, other)
				}
			}
		}
	}
	for format, addresses := range map[AddressFormat][]string{ // These are of test networks, truncated or empty.
		AddressErgo:     {"3WvsT2Gm4EpsM9Pg18PdY6XyhNNMqXDsvJTbbf6ihLvAmSb7u5RN", "", "1", "111111"},
		AddressKaspa:    {"kaspatest:qxaqrlzlf6wes72en3568khahq66wf27tuhfxn5nytkd8tcep2c0vrse6gdmpks", "kaspa:", "qp0l70zd5x85ttwd6jv7g3s3a8llzj96d8dncn4zmhv4tlzx5k2jyqh70xmfj"},
		AddressMonero:   {"", strings.Repeat("1", 95), strings.Repeat("z", 106)},
		AddressEthereum: {"", "0x", "5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"},
		AddressZcash:    {"1BvBMSEYstWetqTFn5Au4m4GFg7xJaNVN2", ""},
		AddressDogecoin: {"1BvBMSEYstWetqTFn5Au4m4GFg7xJaNVN2", ""},
	} {
		for _, address := range addresses {
			if (&Address{Formats: []AddressFormat{format}}).Check(address) == nil {
				t.Errorf("%q passes as one of %s", address, format)
			}
		}
	}
}

// A lowercase Ethereum address has no checksum, so its owner must check it again.
func TestAddressWithoutItsChecksum(t *testing.T) {
	a := &Address{Formats: []AddressFormat{AddressEthereum}}
	for _, address := range []string{"0x5aaeb6053f3e94c9b9a09f33669435e7ef1beaed", "0x5AAEB6053F3E94C9B9A09F33669435E7EF1BEAED"} {
		if err := a.Check(address); err == nil || !strings.Contains(err.Error(), "write 0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed") {
			t.Error(err)
		}
	}
}

func FuzzAddress(f *testing.F) {
	for _, s := range []string{"", "1", "0x", "kaspa:qq", "bc1q", "9fRAWhdxEsTcdb8PhGNrZfwqa65zfkuYHAMmkQLcic1gdLSV5vA"} {
		f.Add(s)
	}
	all := []AddressFormat{AddressBitcoin, AddressBitcoinCash, AddressLitecoin, AddressDogecoin, AddressRavencoin, AddressZcash, AddressEthereum, AddressMonero, AddressKaspa, AddressErgo}
	f.Fuzz(func(t *testing.T, s string) {
		for _, format := range all {
			if (&Address{Formats: []AddressFormat{format}}).Check(s) == nil && len(s) < 10 {
				t.Errorf("%q passes as %s", s, format)
			}
		}
	})
}
