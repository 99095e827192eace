package agentcmd

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/serial"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/workload"
)

// ParsePorts parses the values of --serial, each of which describes a serial port with hashing chips.
func ParsePorts(list []string) ([]serial.PortSpec, error) {
	var specs []serial.PortSpec
	for _, text := range list {
		spec, err := serial.ParsePort(text)
		if err != nil {
			return nil, err
		}
		specs = append(specs, spec)
	}
	return specs, nil
}

// probeTimeout limits the probe of a serial port, which tries all baud rates.
const probeTimeout = 30 * time.Second

// probeSerial prints which hashing chips answer on a serial port. If the port is in use, it asks the
// process that has it open.
func probeSerial(ctx context.Context, a *command.App, port, format string) error {
	spec, err := serial.ParsePort(port)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	st, err := serial.Probe(ctx, spec)
	if err != nil {
		return err
	}
	if format == "json" {
		raw, err := json.Marshal(struct {
			Model  workload.ModelName `json:"model"`
			Sample workload.Sample    `json:"sample"`
			Chain  serial.Status      `json:"chain"`
		}{st.ModelName(), st.Sample(), st})
		if err != nil {
			return err
		}
		return a.ShowJSON(raw)
	}
	l := output.Lines{Printer: &a.Printer}
	l.Add("model", "%s", st.ModelName())
	l.Add("state", "%s", strings.TrimSuffix(st.State+"; "+st.Note, "; "))
	l.Add("line", "%d baud, %d bytes of noise", st.Baud, st.NoiseBytes)
	if st.Hashrate >= 0 && st.HashrateError >= 0 && st.State == "mining" {
		l.Add("hashrate", "%s +- %s %% of %s expected", workload.FormatHashrate(st.Hashrate), workload.Decimal(int64(st.HashrateError)*100, 1), workload.FormatHashrate(st.ExpectedHashrate))
	} else {
		l.Add("hashrate", "%s expected", workload.FormatHashrate(st.ExpectedHashrate))
	}
	if st.Nonces > 0 {
		l.Add("nonces", "%d, %d wrong, %d twice", st.Nonces, st.HardwareErrors, st.Duplicates)
	}
	if st.MilliC >= 0 {
		l.Add("temperature", "%s C", workload.Decimal(st.MilliC*1000, 1))
	}
	l.Print()
	return nil
}
