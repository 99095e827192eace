package stratum

import (
	"context"
	"net"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// probeTimeout bounds the connection to one endpoint.
const probeTimeout = 5 * time.Second

// ProbeEndpoint connects and sends nothing, as the protocol differs from coin to coin. It leaves
// certificates to the miner: many pools sign their own.
func ProbeEndpoint(ctx context.Context, endpoint string) error {
	conn, err := (&net.Dialer{Timeout: probeTimeout}).DialContext(ctx, "tcp", workload.HostPort(endpoint))
	if err != nil {
		return err
	}
	return conn.Close()
}
