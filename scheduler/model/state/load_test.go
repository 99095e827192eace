package state

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestASnapshotWithAWrongTypeIsRefused(t *testing.T) {
	for text, valid := range map[string]bool{
		`{"jobs":null}`: true, `{"jobs":{"1":7}}`: false, `{"jobs":{"1":{"yaml":7}}}`: false, `{"nodes":7}`: false,
	} {
		_, err := Load(strings.NewReader(text))
		expect.Equal(t, text+" is read", err == nil, valid)
	}
}
