package miners

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/sluice-project/sluice/agent/mining/oneshot"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// askLimit bounds one asking of a miner.
const askLimit = 2 * time.Second

// pollMiner asks a miner on loopback what it has done, as its catalogue entry
// says that it is asked.
func pollMiner(ctx context.Context, m part.Meta) (mining.Stats, error) {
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

// pilotedPolls is in how many rounds the pilot is asked once about each device: it looks once a
// minute at one that is well. The supervisor allows two minutes for both delays.
const pilotedPolls = 11

// PollLoop asks each miner on loopback what it has done.
func (mm *Manager) PollLoop(ctx context.Context) {
	ticker := time.NewTicker(mm.config.PollMiners)
	defer ticker.Stop()
	for round := 0; ; round++ {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		mm.Call(ctx, func() {
			for _, id := range mm.State().RunIDs() {
				run, stored := mm.State().Runs[id], mm.Workers.Meta(id)
				canary := run.Mine != nil && run.Mine.Canary // A whole hall awaits its first share.
				if run.PID < 0 && !canary && (run.Devices[0].Slot()+round)%pilotedPolls != 0 {
					continue
				}
				if run.Kind != workload.Mining || run.Phase != reconcile.RunRunning || stored == nil || stored.Port == 0 {
					continue
				}
				m := *stored
				mm.Go(func() {
					stats, err := pollMiner(ctx, m)
					mm.Call(ctx, func() { mm.polled(id, run.Devices[0], stats, err) })
				})
			}
		})
		mm.Payouts.CheckMiners(ctx)
	}
}

// polled takes what a miner has said, or that it has said nothing.
func (mm *Manager) polled(id reconcile.RunID, d workload.DeviceID, stats mining.Stats, err error) {
	if _, ok := mm.State().Runs[id]; !ok {
		return
	}
	if err != nil {
		if last, ok := mm.stats[d]; ok { // A miner that no longer answers may have stopped.
			last.Hashrate = -1
			mm.stats[d] = last
		}
		return
	}
	mm.stats[d] = stats
	mm.AddWork(id, d, stats)
}
