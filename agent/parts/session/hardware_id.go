package session

import (
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// hardwareID returns a digest of the board's UUID and the lowest permanent MAC address, from sysfs. A copy
// of the disk takes neither along, unlike /etc/machine-id. The UUID alone is too weak: cheap boards share one.
func hardwareID(sys fs.FS) string {
	read := func(name ...string) string {
		text, _ := fs.ReadFile(sys, path.Join(name...)) // Many machines lack some of these files.
		return strings.TrimSpace(string(text))
	}
	var macs []string
	cards, _ := fs.Glob(sys, "class/net/*/device") // Virtual interfaces have no device.
	for _, card := range cards {
		dir := path.Dir(card)
		if own := read(dir, "bonding_slave/perm_hwaddr"); own != "" {
			macs = append(macs, own)
		} else if read(dir, "addr_assign_type") == "0" { // NET_ADDR_PERM
			macs = append(macs, read(dir, "address"))
		}
	}
	facts := read("class/dmi/id/product_uuid")
	if len(macs) > 0 {
		facts += slices.Min(macs)
	}
	if facts == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(facts))
	return hex.EncodeToString(sum[:8])
}
