package command

import "fmt"

// SingleValue is the value of a flag that may be given only once. A second value is refused,
// because it would silently replace the first.
type SingleValue string

// String returns the value.
func (o *SingleValue) String() string { return string(*o) }

// Set stores the first value and refuses any other.
func (o *SingleValue) Set(s string) error {
	if *o != "" {
		return fmt.Errorf("%q was given before, and this flag takes only one value", string(*o))
	}
	*o = SingleValue(s)
	return nil
}

// Type returns the name that the help text gives the value.
func (*SingleValue) Type() string { return "file" }
