package workload

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A part of a GPU is a device like any other. Its model names the card and the fraction:
// "H100 80GB HBM3 MIG 2g.20gb" as the driver has it, and "RTX 3090 1of4" for a share.

// MaxShares is the largest number of shares into which a GPU can be divided.
const MaxShares = 16

// Part describes a part of a GPU, as parsed from its model name.
type Part struct {
	Card ModelName
	Name string // Name is for example "2g.20gb" or "1of4".
	// The part has N of the card's Of slices.
	N, Of int64
	// Shared is true for a time-sliced share, and false for a MIG instance.
	Shared bool
}

// Share is the fraction of the card, rounded up.
func (p Part) Share() PPM { return PPM(MulDiv(int64(One), p.N, p.Of, Up)) }

// migSlices are the compute slices of cards, by NVIDIA's MIG User Guide. An instance of any
// other card has no known fraction.
var migSlices = []struct {
	family string
	slices int64
}{{"A30", 4}, {"RTX PRO 6000", 4}, {"A100", 7}, {"A800", 7}, {"H100", 7}, {"H800", 7}, {"H20", 7}, {"H200", 7}, {"GH200", 7}, {"B200", 7}, {"GB200", 7}}

// PartOf parses the model name of a part. It returns false for a whole device.
func PartOf(model ModelName) (Part, bool) {
	at := strings.LastIndexByte(string(model), ' ')
	if at <= 0 {
		return Part{}, false
	}
	card, name := string(model[:at]), string(model[at+1:])
	if digits, ok := strings.CutPrefix(name, "1of"); ok {
		n := parseShareCount(digits)
		return Part{Card: ModelName(card), Name: name, N: 1, Of: int64(n), Shared: true}, n > 1
	}
	card, mig := strings.CutSuffix(card, " MIG")
	if !mig || len(name) < 3 || !slices.Contains([]string{"g.", "c."}, name[1:3]) { // 1c.3g.40gb has one slice of three.
		return Part{}, false
	}
	n := int64(name[0]) - '0'
	for _, m := range migSlices {
		if rest, ok := strings.CutPrefix(card, m.family); ok && (rest == "" || rest[0] == ' ' || rest[0] == '-') {
			return Part{Card: ModelName(card), Name: name, N: n, Of: m.slices}, n >= 1 && n <= m.slices
		}
	}
	return Part{}, false
}

// parseShareCount parses a number of shares. It returns 1 for any other text.
func parseShareCount(digits string) int {
	if n, err := strconv.Atoi(digits); err == nil && n > 1 && n <= MaxShares && strconv.Itoa(n) == digits {
		return n
	}
	return 1
}

// ShareModel names the model of each of the n shares of a card.
func ShareModel(card ModelName, n int) ModelName { return ModelName(fmt.Sprintf("%s 1of%d", card, n)) }

// ShareUUID returns the UUID of share i of n. Dividing the card differently yields different devices.
func ShareUUID(card string, i, n int) string { return fmt.Sprintf("%s::%02d-%d", card, i+1, n) }

// CardOf returns the UUID by which a driver and CUDA know a device, and into how many shares
// that hardware is divided: 1 unless the device is a share.
func CardOf(uuid string) (card string, shares int) {
	card, share, _ := strings.Cut(uuid, "::")
	if _, digits, _ := strings.Cut(share, "-"); parseShareCount(digits) > 1 {
		return card, parseShareCount(digits)
	}
	return uuid, 1
}

// PartWish is the smallest part of one GPU that a job needs: a fraction, or bytes of memory.
type PartWish struct {
	Share  PPM
	Memory int64
}

// ParsePartWish reads "25%" or "10GiB".
func ParsePartWish(text string) (w PartWish, err error) {
	if strings.HasSuffix(text, "%") {
		w.Share, err = ParseShare(text)
	} else {
		w.Memory, err = ParseBytes(text)
	}
	if err != nil || (w.Share <= 0 && w.Memory <= 0) {
		return PartWish{}, Errorf(Invalid, "%q is no part of a GPU: write a percentage, such as 25%%, or an amount of memory, such as 10GiB", text)
	}
	return w, nil
}

// String returns the text that ParsePartWish reads, or "" for the zero value.
func (w PartWish) String() string {
	switch {
	case w.Share > 0:
		return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%04d", w.Share/10_000, w.Share%10_000), "0"), ".") + "%"
	case w.Memory > 0:
		return fmt.Sprintf("%dB", w.Memory)
	}
	return ""
}
