package workload

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/workload/pattern"
)

// SecretUse names a secret and the environment variable in which a job gets it.
type SecretUse struct{ Variable, Name string }

var variable = pattern.New(`^[A-Za-z_][A-Za-z0-9_]*$`)

// ParseSecretUse reads "hf-token", which arrives as HF_TOKEN, and "VARIABLE=hf-token".
func ParseSecretUse(text string) (SecretUse, error) {
	name, named, renamed := strings.Cut(text, "=")
	u := SecretUse{Variable: SecretVariable(name), Name: name}
	if renamed {
		u = SecretUse{Variable: name, Name: named}
	}
	if !ValidName(u.Name) {
		return u, Errorf(Invalid, "%q is not a secret: write its name, or VARIABLE=NAME", text)
	}
	if !variable.MatchString(u.Variable) || strings.HasPrefix(u.Variable, "SLUICE_") {
		return u, Errorf(Invalid, "%q is not allowed as a secret's variable: write VARIABLE=%s", u.Variable, u.Name)
	}
	return u, nil
}

// SecretVariable returns the default variable of a secret: HF_TOKEN for hf-token.
func SecretVariable(name string) string {
	return strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

// SecretNames lists the secrets that the job names, in order. The spec must be valid.
func (r Run) SecretNames() []string {
	var names []string
	for _, text := range r.Secrets {
		if u, err := ParseSecretUse(text); err == nil {
			names = append(names, u.Name)
		}
	}
	return append(names, r.SecretFiles...)
}

// MaxSecret limits a secret's size in bytes, so that it fits with its name into a variable, which
// Linux limits to 128 KiB, and many fit into a node's memory. MaxSecrets limits how many a job names.
const (
	MaxSecret  = 32 << 10
	MaxSecrets = 32
)

// checkSecrets checks the names alone.
func (r Run) checkSecrets(bad func(path, format string, args ...any)) {
	if len(r.Secrets)+len(r.SecretFiles) > MaxSecrets {
		bad("run.secrets", "a job gets at most %d secrets", MaxSecrets)
	}
	given := map[string]bool{}
	for i, text := range r.Secrets {
		path := fmt.Sprintf("run.secrets[%d]", i)
		u, err := ParseSecretUse(text)
		switch _, plain := r.Env[u.Variable]; {
		case err != nil:
			bad(path, "%s", err)
		case plain:
			bad(path, "%s stands in run.env, too", u.Variable)
		case given[u.Variable]:
			bad(path, "%s is given twice", u.Variable)
		}
		given[u.Variable] = true
	}
	for i, name := range r.SecretFiles {
		if !ValidName(name) {
			bad(fmt.Sprintf("run.secretFiles[%d]", i), "%q is not the name of a secret: use 1 to 63 of a-z, 0-9 and -", name)
		}
	}
}
