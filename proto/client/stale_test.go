package client

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
)

// GetCaller answers with the server's address, from a state of the server's age.
func (s *server) GetCaller(ctx context.Context, _ *sluicev1.GetCallerRequest) (*sluicev1.Caller, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.age == 0 {
		return &sluicev1.Caller{Name: s.addr}, nil
	}
	return &sluicev1.Caller{Name: s.addr, Login: true}, grpc.SetHeader(ctx, wire.AgeToHeader(s.age))
}

func TestTheNewestAnswerIsKept(t *testing.T) {
	aged := func(age time.Duration) *server {
		s := serve(t)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.age = age
		return s
	}
	hour, minute, current := aged(time.Hour), aged(time.Minute), aged(0)
	for _, c := range []struct {
		addresses []string
		want      *server
	}{
		{[]string{hour.addr}, hour},
		{[]string{hour.addr, closed, minute.addr}, minute},
		{[]string{minute.addr, hour.addr}, minute},
		{[]string{hour.addr, current.addr, minute.addr}, current},
	} {
		var told time.Duration
		client, err := Dial(Config{Addresses: c.addresses, CA: hour.ca, Stale: func(_ string, age time.Duration) { told = age }})
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range client.servers.all() { // On a busy machine a handshake may outlast the search.
			client.servers.connect(t.Context(), m.conn)
		}
		got, err := client.GetCaller(t.Context(), &sluicev1.GetCallerRequest{})
		if err != nil || got.GetName() != c.want.addr || got.GetLogin() != (c.want.age > 0) || told != c.want.age {
			t.Errorf("%v: got %v, %v and the age %s, want the answer of %s and %s", c.addresses, got, err, told, c.want.addr, c.want.age)
		}
		client.Close()
	}
}
