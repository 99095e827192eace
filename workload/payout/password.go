package payout

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Login returns the entry under which terms list an endpoint with its password. Some pools read the payout coin or
// address from the password. It is a digest, as the terms reach nodes that do not use that pool.
func Login(endpoint, password string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "sluice login 1\npool %q\npassword %q\n", endpoint, password))
	return fmt.Sprintf("%x", sum[:16])
}

// coversPassword reports whether terms allow an order's password at each of its endpoints. Terms
// without logins allow no password.
func coversPassword(t workload.PayoutTerms, order workload.MineOrder) bool {
	if len(t.Logins) == 0 {
		return order.Password == ""
	}
	return !slices.ContainsFunc(order.Endpoints, func(e string) bool { return !slices.Contains(t.Logins, Login(e, order.Password)) })
}
