package devfs

import (
	"regexp"
	"strconv"
)

var cardName = regexp.MustCompile(`^(?:/dev/)?nvidia([0-9]+)(?:/.*)?$`)

// NamesCard reports whether a name such as /dev/nvidia3, or a device plugin's nvidia3/vgpu0, has a minor number.
func NamesCard(name string, minor int) bool {
	m := cardName.FindStringSubmatch(name)
	return m != nil && m[1] == strconv.Itoa(minor)
}
