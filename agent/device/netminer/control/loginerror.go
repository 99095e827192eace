package control

import (
	"errors"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// loginRefusalPhrases are what miners, and this package for them, say to a login that is not
// theirs. None of them names a password plainly: btminer cannot read an order that was
// enciphered with another one, and says just that.
var loginRefusalPhrases = []string{"enc json load err", "cipher that is not ours", "login", "password", "account", "token err", "invalid token", "no permission", "unauthori", "authenticat", "userpass", "username err"}

// MarkLoginError names a login that is refused as what it is, by the miner's own words, and says
// where logins are given. Other errors stay as they are.
func MarkLoginError(err error) error {
	if workload.KindOf(err) != workload.Denied || IsLoginError(err) {
		return err
	}
	text := strings.ToLower(err.Error())
	for _, words := range loginRefusalPhrases {
		if strings.Contains(text, words) {
			return workload.Errorf(workload.Denied, "%w", loginError{err}).Hint("correct it in the file that the agent's --miner-logins names, and restart the agent")
		}
	}
	return err
}

// loginError marks a miner's refusal as a refusal of the login.
type loginError struct{ cause error }

func (e loginError) Error() string { return workload.RefusesLogin + ": " + e.cause.Error() }

func (e loginError) Unwrap() error { return e.cause }

func IsLoginError(err error) bool {
	_, ok := errors.AsType[loginError](err)
	return ok
}
