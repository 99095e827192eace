package command

import "fmt"

// Once is the value of a flag that names one thing. Of two, the first would be
// dropped without a word; so the second is refused.
type Once string

// String returns what was given.
func (o *Once) String() string { return string(*o) }

// Set takes the first value.
func (o *Once) Set(s string) error {
	if *o != "" {
		return fmt.Errorf("%q was given before, and one is taken at a time", string(*o))
	}
	*o = Once(s)
	return nil
}

// Type is how help calls the value.
func (*Once) Type() string { return "file" }
