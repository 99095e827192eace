package agent

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/sluice-project/sluice/agent/mining/oneshot"
	"github.com/sluice-project/sluice/workload/mining"
)

// askLimit bounds one asking of a miner.
const askLimit = 2 * time.Second

// command is the command line of a miner, as its order and this run's own
// figures make it.
func (m meta) command(local mining.Local) ([]string, error) {
	local.APIPort, local.APIToken, local.Endpoint = m.Port, m.Token, m.Run.Pool
	local.Seat.Address = cmp.Or(m.Run.Address, local.Seat.Address)
	return mining.Command(*m.Run.Mine, local)
}

// pollMiner asks a miner on loopback what it has done, as its catalogue entry
// says that it is asked.
func pollMiner(ctx context.Context, m meta) (mining.Stats, error) {
	reader, err := mining.NewReader(m.Run.Mine.API)
	if err != nil {
		return mining.Unknown, err
	}
	address := net.JoinHostPort("127.0.0.1", strconv.Itoa(m.Port))
	var body []byte
	if reader.API.Transport == "tcp" {
		body, err = askLine(ctx, address, reader.API.Send)
	} else {
		body, err = askHTTP(ctx, "http://"+address+reader.API.Path, m.Token)
	}
	if err != nil {
		return mining.Unknown, err
	}
	return reader.Parse(body)
}

func askHTTP(ctx context.Context, url, token string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, body, err := oneshot.Do(request, oneshot.Limits{Dial: askLimit, Whole: askLimit, Bytes: mining.MaxStats})
	if response == nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("miner answers %s", response.Status)
	}
	return body, err
}

// askLine sends one line and reads up to the end of the answer: a NUL, or that
// of the connection.
func askLine(ctx context.Context, address, line string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	conn.SetDeadline(deadline)
	if _, err := io.WriteString(conn, line+"\n"); err != nil {
		return nil, err
	}
	var body []byte
	buf := make([]byte, 4096)
	for len(body) <= mining.MaxStats {
		n, err := conn.Read(buf)
		body = append(body, buf[:n]...)
		if n > 0 && buf[n-1] == 0 {
			return body, nil
		}
		if err == io.EOF {
			return body, nil
		}
		if err != nil {
			if len(body) > 0 {
				return body, nil // it keeps the connection open
			}
			return nil, err
		}
	}
	return body, nil
}
