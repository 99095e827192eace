package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/auth/identity/enroll"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
	"github.com/sluice-project/sluice/workload/serverlist"
)

func (m Machine) agentDir() string {
	set, _ := m.Settings(AgentSettings) // JoinNode reports an unreadable file.
	return m.rooted(cmp.Or(set["SLUICE_DATA_DIR"], AgentData))
}

func (m Machine) agentIdentity() string { return filepath.Join(m.agentDir(), "identity") }

// IsEnrolled reports whether this machine has a node's certificate.
func (m Machine) IsEnrolled() bool {
	_, err := identity.LoadCredential(m.agentIdentity())
	return err == nil
}

// EnrollNode gets a new node's certificate before its agent starts, so that a bad token or address changes no setting.
func (m Machine) EnrollNode(ctx context.Context, n Node, token identity.JoinToken) error {
	have, err := m.Settings(AgentSettings)
	if err != nil {
		return err
	}
	if err := m.checkNode(n, token, have); err != nil {
		return err
	}
	if err := os.MkdirAll(m.agentDir(), 0o711); err != nil { // Other accounts must traverse it.
		return err
	}
	return await(ctx, func() (time.Duration, error) {
		_, err := enroll.Node(ctx, splitList(n.Servers), n.Token, n.Name, m.agentIdentity())
		if isTransient(err) {
			return startTimeout, errNotWorking(err.Error(), "check --servers, that no firewall blocks their port, and that the token is from their cluster")
		}
		return 0, err
	})
}

func isTransient(err error) bool {
	kind := workload.KindOf(err)
	return kind == workload.Unavailable || kind == workload.NotLeader
}

// sessionFile lies in the agent's data directory. No server could say why an agent does not reach it.
const sessionFile = "session.json"

// sessionStatus is the outcome of an agent's newest session.
type sessionStatus struct {
	PID     int    `json:"pid"`
	Boot    string `json:"boot"`
	Trouble string `json:"trouble,omitempty"` // It is empty while a leader has welcomed the node.
	Next    string `json:"next,omitempty"`
	Refused bool   `json:"refused,omitempty"`
	// Admitted says that a leader has welcomed this process at some time.
	Admitted bool `json:"admitted,omitempty"`
}

func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // Without it, the process id decides alone.
	return string(id)
}

// SessionRecorder returns the function by which an agent tells AwaitNode of its sessions.
func SessionRecorder(dataDir string) func(error) {
	var last sessionStatus
	return func(err error) {
		status := sessionStatus{PID: os.Getpid(), Boot: bootID(), Admitted: err == nil || last.Admitted}
		if err != nil {
			cause := sessionCause(err)
			status.Trouble, status.Next, status.Refused = cause.Error(), workload.NextOf(cause), !isTransient(cause)
		}
		if status == last || (last.Refused && err != nil && !status.Refused) { // A server that is away must not hide a refusal.
			return
		}
		data, _ := json.Marshal(status) // Strings and numbers always encode.
		if atomicfile.Write(filepath.Join(dataDir, sessionFile), data, atomicfile.Options{Mode: 0o600}) == nil {
			last = status
		}
	}
}

// sessionCause returns the server's refusal if there is one. The agent wraps every failure as unavailable.
func sessionCause(err error) error {
	for inner := err; inner != nil; inner = errors.Unwrap(inner) {
		cause := wire.FromStatus(inner)
		if kind := workload.KindOf(cause); kind == workload.Denied || kind == workload.Conflict || kind == workload.Invalid {
			return cause
		}
	}
	return err
}

// IsRefusal reports whether a session has failed for more than an outage.
func IsRefusal(err error) bool { return !isTransient(sessionCause(err)) }

// readSession returns the status that a running agent has recorded.
func readSession(dataDir string) (status sessionStatus, running bool) {
	data, err := os.ReadFile(filepath.Join(dataDir, sessionFile))
	if err == nil {
		err = json.Unmarshal(data, &status)
	}
	if err == nil {
		_, err = os.Stat(fmt.Sprintf("/proc/%d", status.PID))
	}
	return status, err == nil && status.Boot == bootID()
}

// CheckAdmitted returns an error unless a leader has welcomed the running agent, and no server has refused it since.
// An outage does not count: Kubernetes replaces all unready pods of a DaemonSet at once.
func CheckAdmitted(dataDir string) error {
	status, running := readSession(dataDir)
	switch {
	case !running:
		return errors.New("the agent does not run, or has not joined a cluster yet; see its log")
	case status.Refused || !status.Admitted:
		return fmt.Errorf("no server admits the agent: %s", status.Trouble)
	}
	return nil
}

func (m Machine) checkSession() (timeout time.Duration, err error) {
	status, running := readSession(m.agentDir())
	switch {
	case !running:
		return silentTimeout, errNotWorking("its agent does not run, or gets no answer", "journalctl -u sluice-agent")
	case status.Refused:
		return refusedTimeout, errNotWorking(status.Trouble, status.Next)
	case status.Trouble != "":
		return silentTimeout, errNotWorking(status.Trouble, cmp.Or(status.Next, "sluice doctor"))
	}
	return 0, nil
}

// NodeWorks reports whether this machine's agent has a session with the leader.
func (m Machine) NodeWorks() bool {
	_, err := m.checkSession()
	return err == nil
}

// AwaitNode returns once NodeWorks, or with the reason why it does not.
func (m Machine) AwaitNode(ctx context.Context) error { return await(ctx, m.checkSession) }

// UnresolvedServers lists the agent's servers whose names this machine cannot resolve. Any of them may lead next.
func (m Machine) UnresolvedServers(ctx context.Context, configured string) (hosts []string) {
	for _, address := range serverlist.OfAgent(m.agentDir()).After(splitList(configured)) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			continue
		}
		lookup, cancel := context.WithTimeout(ctx, lookupTimeout)
		_, err = net.DefaultResolver.LookupHost(lookup, host)
		cancel()
		if err != nil {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
