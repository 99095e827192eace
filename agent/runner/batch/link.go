package batch

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/sluice-project/sluice/workload/slurm"
)

// message is one line between keepers, and between srun and its keeper.
type message struct {
	Kind   string  `json:"kind"`
	Rank   int     `json:"rank,omitempty"` // of the node that says hello, or the task's node in its step
	Node   string  `json:"node,omitempty"` // of a task
	Step   int     `json:"step,omitempty"`
	Launch *Launch `json:"launch,omitempty"`
	Task   int     `json:"task,omitempty"`
	Stream int     `json:"stream,omitempty"` // 1 standard output, 2 standard error
	// Section is that of the task's Launch.
	Section int    `json:"section,omitempty"`
	Data    []byte `json:"data,omitempty"`
	Code    int    `json:"code,omitempty"` // of a task: 128 + signal where one ended it
	Signal  int    `json:"signal,omitempty"`
	Text    string `json:"text,omitempty"` // of a task's end: what ended it
	// Save says that Signal asks the tasks to save; see tasks.requestSave.
	Save bool `json:"save,omitempty"`
	// Pairs are keys and values of an MPI program's ranks, see pmi.
	Pairs map[string]string `json:"pairs,omitempty"`
}

const (
	kindHello  = "hello"  // a node calls in
	kindLaunch = "launch" // start tasks
	kindOutput = "output" // of a task
	kindExit   = "exit"   // of a task
	kindSignal = "signal" // to all tasks of a step
	kindInput  = "input"  // standard input of all tasks of a step; without Data its end
	kindRefuse = "refuse" // a step cannot be started: Text says why
	kindTell   = "tell"   // srun says Text on its standard error
	kindFence  = "fence"  // all ranks of an MPI program have come here, with their Pairs
	kindAbort  = "abort"  // one of them is gone, or wants the end of all
	kindDone   = "done"   // the script, or the step, has ended
	kindOrder  = "order"  // a signal from outside the job: Text says for whom; done answers with their number as Code
	kindLimit  = "limit"  // the job's time limit is now Code seconds; done answers
	// kindRequeued says that the job has requeued itself.
	kindRequeued = "requeued"
)

// Launch is one step.
type Launch struct {
	Argv  []string `json:"argv"`
	Env   []string `json:"env"`
	Dir   string   `json:"dir"`
	Nodes []string `json:"nodes,omitempty"` // empty: as many as the step needs, from the first
	// NodeCount, Tasks and PerNode are 0 where they follow from the job.
	NodeCount int      `json:"node_count,omitempty"`
	Tasks     int      `json:"tasks,omitempty"`
	Usual     int      `json:"usual,omitempty"` // tasks where srun is told no number: as its environment has it
	PerNode   int      `json:"per_node,omitempty"`
	GPUs      int      `json:"gpus,omitempty"` // for each task; 0 = all of the step's to each
	NodeGPUs  int      `json:"node_gpus,omitempty"`
	AllGPUs   int      `json:"all_gpus,omitempty"`
	CPUs      int      `json:"cpus,omitempty"`    // for each task
	Exclude   []string `json:"exclude,omitempty"` // nodes that it leaves out
	// Deal says in which order the nodes take the tasks.
	Deal slurm.Distribution `json:"deal,omitzero"`
	// Bind says which of its node's GPUs each task sees.
	Bind slurm.Bind `json:"bind,omitzero"`
	// Alone: what the step asks for is for it alone, and it waits until that is free.
	Alone bool `json:"alone,omitempty"`
	// Inherits: it names no GPUs, and has to itself what the job's own options give its tasks. None:
	// it asks for no GPU, and sees none.
	Inherits bool `json:"inherits,omitempty"`
	None     bool `json:"none,omitempty"`
	// Patience is how long it waits at most; 0 = for ever.
	Patience time.Duration `json:"patience,omitempty"`
	Limit    time.Duration `json:"limit,omitempty"`   // of its time; 0 = as the job's
	Umask    string        `json:"umask,omitempty"`   // octal; empty = the keeper's
	Ulimits  []Ulimit      `json:"ulimits,omitempty"` // that the script has set for it
	Input    []byte        `json:"input,omitempty"`   // standard input of each task
	Verbose  bool          `json:"verbose,omitempty"` // srun tells where it runs
	Reader   *int          `json:"reader,omitempty"`  // the only task that has it
	// Open: more of it comes while the step runs, which srun reads from Rest.
	Open bool      `json:"open,omitempty"`
	Rest io.Reader `json:"-"`
	// KillBad ends the step with the first task that fails, Wait so long after the
	// first that ends.
	KillBad bool          `json:"kill_bad,omitempty"`
	MPI     bool          `json:"mpi,omitempty"` // its tasks are ranks of one program
	Wait    time.Duration `json:"wait,omitempty"`
	// Group is the part of a job of unlike ones that the tasks run in. More are the programs
	// that run in the same step, whose tasks are numbered on; Section is the place of each on
	// the command line of srun.
	Group   int      `json:"group,omitempty"`
	Section int      `json:"section,omitempty"`
	More    []Launch `json:"more,omitempty"`
	// Filled in by the keeper: the first task of each node and how many it has.
	First  int      `json:"first,omitempty"`
	Count  int      `json:"count,omitempty"`
	List   []string `json:"list,omitempty"`    // nodes of the step
	NodeID int      `json:"node_id,omitempty"` // this node's place in List
	Counts []int    `json:"counts,omitempty"`
	Order  []int    `json:"order,omitempty"`  // for each task the place of its node in List; empty: one node after the other
	Places []int    `json:"places,omitempty"` // of the node's GPUs that the step has; empty = all
	Blind  bool     `json:"blind,omitempty"`  // it has none
	// Vars are what tasks find in the place of what srun has; empty ones are taken away.
	Vars map[string]string `json:"vars,omitempty"`
}

// task is the number in its step of a task of this node.
func (l Launch) task(local int) int {
	for id, node := range l.Order {
		if node == l.NodeID {
			if local == 0 {
				return id
			}
			local--
		}
	}
	return l.First + local
}

// link sends and receives messages; Send may be called from anywhere.
type link struct {
	conn net.Conn
	in   *json.Decoder
	mu   sync.Mutex
	out  *json.Encoder
}

func newLink(conn net.Conn) *link {
	return &link{conn: conn, in: json.NewDecoder(conn), out: json.NewEncoder(conn)}
}

func (l *link) send(m message) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.out.Encode(m)
}

func (l *link) receive() (message, error) {
	var m message
	err := l.in.Decode(&m)
	return m, err
}

// identity derives the certificate that all keepers of one job share. Whoever
// has the job's key has it; nobody else is spoken to.
func identity(key string) (*tls.Config, error) {
	if len(key) < 16 {
		return nil, errors.New("the job has no key for its keepers")
	}
	seed := sha256.Sum256([]byte("sluice batch keeper " + key))
	private := ed25519.NewKeyFromSeed(seed[:])
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Unix(0, 0), NotAfter: time.Unix(1<<33, 0), DNSNames: []string{"keeper"}}
	der, err := x509.CreateCertificate(nil, template, template, private.Public(), private)
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}},
		ClientAuth:   tls.RequireAnyClientCert,
		// The name and the issuer say nothing here; the key is all.
		InsecureSkipVerify: true,
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) != 1 || !bytes.Equal(s.PeerCertificates[0].Raw, der) {
				return errors.New("the other side does not belong to this job")
			}
			return nil
		},
	}, nil
}

// socketName is the socket of srun in a run's own directory.
const socketName = "steps.sock"

// socket runs f with a short path of the socket: that of a Unix socket may have
// 107 bytes, which data directories exceed.
func socket(dir string, f func(path string) error) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	return f(filepath.Join("/proc/self/fd", strconv.Itoa(int(d.Fd())), socketName))
}

func dialSocket(dir string) (*link, error) {
	var conn net.Conn
	err := socket(dir, func(path string) (err error) {
		conn, err = net.DialTimeout("unix", path, 5*time.Second)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("the job's coordinating process does not answer: %w", err)
	}
	return newLink(conn), nil
}
