package agent

import (
	"context"
	"net"

	"github.com/sluice-project/sluice/workload"
)

// probeEndpoint connects and sends nothing, as the protocol differs from coin to coin. It leaves
// certificates to the miner: many pools sign their own.
func probeEndpoint(ctx context.Context, endpoint string) error {
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", workload.HostPort(endpoint))
	if err != nil {
		return err
	}
	return conn.Close()
}
