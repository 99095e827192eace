package control

import (
	"errors"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// loginRefusalPhrases occur in the messages with which miners refuse a login. Some are indirect:
// btminer only says that it cannot decode an order that was encrypted with the wrong password.
var loginRefusalPhrases = []string{"enc json load err", "cipher that is not ours", "login", "password", "account", "token err", "invalid token", "no permission", "unauthori", "authenticat", "userpass", "username err"}

// MarkLoginError marks err as a refused login if the miner's message indicates one, and adds a hint.
// It returns other errors unchanged.
func MarkLoginError(err error) error {
	if workload.KindOf(err) != workload.Denied || IsLoginError(err) || isRefusedRequest(err) {
		return err
	}
	text := strings.ToLower(err.Error())
	for _, words := range loginRefusalPhrases {
		if strings.Contains(text, words) {
			return workload.Errorf(workload.Denied, "%w", loginError{err}).Hint("correct the login in the agent's --miner-logins file, and restart the agent")
		}
	}
	return err
}

// loginError marks a miner's refusal as a refusal of the login.
type loginError struct{ cause error }

func (e loginError) Error() string { return workload.RefusesLogin + ": " + e.cause.Error() }

func (e loginError) Unwrap() error { return e.cause }

// IsLoginError reports whether MarkLoginError has marked err as a refused login.
func IsLoginError(err error) bool {
	_, ok := errors.AsType[loginError](err)
	return ok
}
