package workload

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// Login is all that a miner needs to work for a pool.
type Login = SparePool

// Login returns the login of the ordered pool.
func (o *MineOrder) Login() Login {
	return Login{Pool: o.Pool, Endpoints: o.Endpoints, Wallet: o.Wallet, Password: o.Password}
}

// Equal reports whether two logins are the same.
func (l Login) Equal(other Login) bool {
	return l.Pool == other.Pool && l.Wallet == other.Wallet && l.Password == other.Password && slices.Equal(l.Endpoints, other.Endpoints)
}

// Digest names a login without showing its password.
func (l Login) Digest() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", l.Pool, l.Endpoints, l.Wallet, l.Password))
	return fmt.Sprintf("%x", sum[:4])
}

// LoginAnswer is what a pool said to a node's own login. It is empty until then.
type LoginAnswer string

const (
	LoginUnreachable LoginAnswer = "unreachable"
	LoginDenied      LoginAnswer = "denied"
	LoginAccepted    LoginAnswer = "accepted" // It also stands for a pool whose protocol the node does not speak.
)

// ShareStage is how far a node's miners have come with a login. A higher stage says more. The numbers go over the wire.
type ShareStage int32

const (
	SharesUnordered ShareStage = iota // No miner has the login.
	SharesStarting                    // A miner has it, and does not hash for it.
	SharesAwaited                     // It hashes, and no share is accepted yet.
	SharesUncounted                   // It hashes, and reports no shares.
	SharesRejected                    // The pool has rejected several shares, and accepted none.
	SharesAccepted
)
