package admin

import (
	"errors"
	"io"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
)

func TestARelayEndsWithTheStreamOrItsFirstError(t *testing.T) {
	broken := errors.New("broken")
	for name, tc := range map[string]struct {
		end, refusal, want error
		sent               []int
	}{
		"a whole stream":   {io.EOF, nil, nil, []int{1, 2}},
		"the leader fails": {broken, nil, broken, []int{1, 2}},
		"the caller fails": {io.EOF, broken, broken, []int{1}},
	} {
		var sent []int
		receive := func() (int, error) {
			if len(sent) == 2 {
				return 0, tc.end
			}
			return len(sent) + 1, nil
		}
		err := relay(receive, func(m int) error {
			sent = append(sent, m)
			return tc.refusal
		})
		expect.Equal(t, name, []any{sent, err}, []any{tc.sent, tc.want})
	}
}
