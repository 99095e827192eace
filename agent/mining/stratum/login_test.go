package stratum_test

import (
	"net"
	"testing"

	"github.com/sluice-project/sluice/agent/mining/stratum"
	"github.com/sluice-project/sluice/agent/mining/stratum/practice"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyARefusalOrADeadAddressFailsALogin(t *testing.T) {
	pool := practicePool(t, practice.PoolConfig{Allow: func(user, _ string) bool { return user == "me.n1" }}).String()
	foreign := listen(t, func(c net.Conn) { c.Close() }).String()
	const dead = "stratum+tcp://127.0.0.1:0"
	for name, c := range map[string]struct {
		login workload.Login
		want  workload.LoginAnswer
	}{
		"the second endpoint": {workload.Login{Endpoints: []string{dead, pool}, Wallet: "me"}, workload.LoginAccepted},
		"a mistyped account":  {workload.Login{Endpoints: []string{pool}, Wallet: "mee"}, workload.LoginDenied},
		"a mistyped port":     {workload.Login{Endpoints: []string{dead}, Wallet: "me"}, workload.LoginUnreachable},
		"another protocol":    {workload.Login{Endpoints: []string{foreign}, Wallet: "me"}, workload.LoginAccepted},
	} {
		answer, err := stratum.TryLogin(t.Context(), c.login, "n1")
		expect.Equal(t, name+": the answer, and whether it has a cause", []any{answer, err != nil}, []any{c.want, c.want != workload.LoginAccepted})
	}
}
