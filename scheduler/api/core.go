// Package api serves the Operator service over gRPC. A handler checks the request and the caller's
// rights, calls the package that knows the answer, and converts the result.
package api

import (
	"context"
	"io"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/login"
	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/connect/feed"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/alarms"
	"github.com/sluice-project/sluice/scheduler/parts/metering"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/parts/record"
	"github.com/sluice-project/sluice/scheduler/parts/rounds"
	"github.com/sluice-project/sluice/scheduler/parts/sessions"
	"github.com/sluice-project/sluice/scheduler/parts/trends"
	"github.com/sluice-project/sluice/scheduler/parts/whatif"
	"github.com/sluice-project/sluice/scheduler/report/proof"
	"github.com/sluice-project/sluice/scheduler/report/ranking"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/scheduler/store/books/power"
	"github.com/sluice-project/sluice/scheduler/store/books/trail"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
	"github.com/sluice-project/sluice/workload/filetree"
)

// Core is the server behind the API, part by part.
type Core struct {
	Log
	Members
	Records
	Policies
	Prices
	Rounds
	Sessions
	Keys
	Panics *part.Panics
	WhatIf *whatif.Service
	Draws  *metering.Recorder
	Trends *trends.Recorder
	// Services has the load of replicas and the demand of guests. Only the leader knows them.
	Services leader.ServiceReports
	Code     Code
	Data     Data
	// Receivers is nil in a simulation, which notifies nobody.
	Receivers *alarms.Receivers
	// UnreadableFiles returns the servers that cannot read each path. It may be nil.
	UnreadableFiles func(ctx context.Context, paths []string) map[string][]string
	// DashboardURL returns the address at which a browser reaches this server. It ends with a slash.
	DashboardURL func() string
}

// Code keeps the snapshots that jobs name in run.code.
type Code interface {
	// CheckCode refuses a snapshot that belongs to neither the submitter nor the tenant.
	CheckCode(ctx context.Context, v *state.View, digest, submitter string, tenant workload.TenantName) error
}

// Data is the store of data sets and of the copies of jobs' files.
type Data interface {
	// Prepare readies a store that nothing has used yet.
	Prepare(ctx context.Context) error
	// SaveSet uploads an archive as a set's newest version. It calls read twice.
	SaveSet(ctx context.Context, set state.SetName, read func(use func(io.Reader) error) error) (*sluicev1.DataSet, error)
	// Source reads one part of a job's copy.
	Source(ctx context.Context, part workload.NodeTree) filetree.Source
	// OmitFromCopies rewrites a stopped job's copies without the entries that choose selects in each, and returns some of those.
	OmitFromCopies(ctx context.Context, job workload.JobID, choose func(state.Copy) filetree.Omission) (filetree.List, error)
}

// Log is the replicated state.
type Log = part.SyncedLog

// Members are the servers.
type Members interface {
	// Group describes the servers.
	Group(ctx context.Context) part.Group
	// Leader is the service of the server that leads, with the context in which it hears
	// who asks; false where this one leads, or none is known.
	Leader(ctx context.Context) (context.Context, sluicev1.OperatorClient, bool)
	// Peers is Leader for all other servers. It is empty for a request that another server has passed on.
	Peers(ctx context.Context) (context.Context, []sluicev1.OperatorClient)
	// AwaitLeader lets an election end that is on, a moment at most, for what only the
	// leader can do.
	AwaitLeader(ctx context.Context)
}

// Records tell what happened.
type Records interface {
	// Book lets f read the accounts as they stand now; f must not change them.
	Book(f func(*ledger.Book))
	// LoggedBook is Book as of the last entry. It spares the copy, but the log waits for f.
	LoggedBook(f func(*ledger.Book))
	// Books tell what the accounts came to by every key, for years.
	Books() *books.Books
	// Changes are what people changed, as the history tells it.
	Changes() *trail.Trail
	// Power is what sites drew and what bound them, and SignProof writes a report of it as a
	// signed file.
	Power() *power.Record
	SignProof(*proof.Report, proof.Origin) ([]byte, error)
	// SignHead signs the newest entry of the history, and CheckHead says whether one that
	// was signed is still in it: what is wrong, or "".
	SignHead() *sluicev1.AuditHead
	CheckHead(*sluicev1.AuditHead) (string, error)
	// VerifyHistory recomputes the state and the accounts from the history and
	// compares them with those in force.
	VerifyHistory(ctx context.Context) (record.Verification, error)
	// BackupsOf says what the automatic backups hold of a tenant. It returns nil if the cluster takes none.
	BackupsOf(context.Context, workload.TenantName) *sluicev1.TenantBackups
}

// Policies are the documents in etcd.
type Policies interface {
	// Policy is where documents are stored.
	Policy() config.Source
	// PolicyState says whether policy can be written ("ok" or why not), how
	// long ago the store was last heard, and which stored documents are invalid.
	PolicyState() (store workload.Condition, age time.Duration, invalid []config.Issue)
}

// Prices come from the feeds.
type Prices interface {
	part.Market
	// FeedFaults are the feeds that the leader cannot read now, by name.
	FeedFaults(ctx context.Context) []*sluicev1.FeedFault
	// ReadFeed reads a feed now. Errors: NotFound, NotLeader, and why it cannot be read.
	ReadFeed(ctx context.Context, name string) (*sluicev1.FeedSeries, error)
	// ListCoins lists the coins of a source. Without fetch it makes no request. Errors: NotLeader, and why a page failed.
	ListCoins(ctx context.Context, prices config.Prices, fetch bool) ([]ranking.Listed, error)
	// ReadAhead is what the feeds of a policy, in force or not, say at an instant now
	// or later, as far as constants and files tell.
	ReadAhead(set *config.Set, at workload.Instant) []feed.Reading
}

// Rounds are the decisions.
type Rounds interface {
	// Round is the newest decision this server made or, on a follower, makes
	// from its own view.
	Round() rounds.Info
}

// Sessions reach the nodes.
type Sessions interface {
	// Sample is the newest measurement of a device and LastSeen when its node
	// was heard; both are known to the leader only.
	Sample(id workload.DeviceID) (workload.Sample, bool)
	LastSeen(id workload.NodeID) (time.Time, bool)
	// Benchmarks lists what a device has been seen to do, the newest first.
	Benchmarks(id workload.DeviceID) []workload.Benchmark
	// Progress is what the running attempt of a job last said of itself, by the
	// real clock, nil where it said nothing; and the nodes that still bring its
	// image, the furthest behind first. Only the leader knows.
	Progress(job workload.JobID) (*checkpoint.Progress, []workload.ImagePull)
	// Usage is what the running attempt of a job has used so far; false where nobody told.
	Usage(job workload.JobID) (workload.Usage, bool)
	// JobLog sends the log of one of a job's nodes from an offset on until it ends or, with follow,
	// until ctx does. attempt 0 is the newest. Errors: NotFound, Unavailable
	// when the node is silent. With progress it is the lines by which the job told how far
	// it is.
	JobLog(ctx context.Context, job workload.JobID, req *sluicev1.JobLogsRequest, send func(data []byte, offset int64) error) error
	// MinerLog sends the log of one run of a device's miner, and then a message with End. It ignores the request's
	// tail. Errors: NotFound, Unavailable, and Conflict for an older agent.
	MinerLog(ctx context.Context, req *sluicev1.GpuLogsRequest, send func(*sluicev1.GpuLogsResponse) error) error
	// Visit opens a line to the agent of a node until hangUp is called. Errors: Unavailable.
	Visit(ctx context.Context, node workload.NodeID) (line sessions.ExecStream, hangUp func(), err error)
	// AdmitCommand counts a command among those of the caller's tenant on a node. Errors: Exhausted.
	AdmitCommand(ctx context.Context, tenant workload.TenantName, node workload.NodeID) (release func(), err error)
	// AdmitSignal waits for a signal's turn on a node.
	AdmitSignal(ctx context.Context, node workload.NodeID) (release func(), err error)
}

// Keys say who is who, and keep secrets.
type Keys interface {
	// IssueToken makes a join token ("node", "server") or a person's token
	// ("person"), which may be good in one tenant alone, and returns its text, which is
	// stored nowhere.
	IssueToken(context.Context, part.TokenRequest) (string, error)
	// Login is the provider at which people log in, nil where there is none, and IssueLogin
	// gives somebody who did a token.
	Login() *login.Provider
	IssueLogin(ctx context.Context, who login.Person) (token string, expires workload.Instant, err error)
	// RedeemLink exchanges the token of a sign-in link for a browser's.
	RedeemLink(ctx context.Context, link string) (token string, expires workload.Instant, err error)
	// Seal is the key to the secrets of jobs.
	Seal() seal.Key
}
