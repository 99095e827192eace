package scheduler

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/transfer"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// A set on three servers outlasts a broken upload, sweeps, a bad disk and its leader. Strangers get nothing of it.
func TestADataSetOnThreeServers(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	s1, s2, s3 := g.three()
	ctx, data := g.asAdmin(s1, "ann"), sluicev1.NewDataClient(connectClient(g.t, s1))
	store := transfer.Store{RetryFor: time.Minute, Call: func(_ context.Context, f func(sluicev1.DataClient) error) error {
		return again(func() error { return wire.FromStatus(f(data)) })
	}}
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const fileSize = 1000
	upload := func(files string, finish bool) (sentFiles int64) {
		t.Helper()
		u, err := store.Open(ctx, &sluicev1.OpenUploadRequest{Name: "images"})
		check(u, err)
		u.Progress = func(_, sent int64) { sentFiles = sent / fileSize }
		manifest, err := u.Write(ctx, func(w io.Writer) error {
			for _, name := range files {
				w.(filetree.Cutter).BeginFile(string(name), pieces.MaxSize)
				io.WriteString(w, strings.Repeat(string(name), fileSize))
			}
			return nil
		})
		check(manifest, err)
		for _, s := range []*Server{s1, s2, s3} {
			check(s.data.Sweep(t.Context(), false))
		}
		if finish {
			check(u.Finish(ctx, &sluicev1.FinishUploadRequest{Manifest: manifest}))
		}
		return sentFiles
	}
	got := []int64{upload("abx", false), upload("abc", true), upload("abd", true), upload("abd", true)}
	if want := []int64{3, 1, 1, 0}; !slices.Equal(got, want) {
		t.Errorf("files sent at first, after a break, after a change and without one: got %v, want %v", got, want)
	}
	newest := func(s *Server) workload.Tree {
		check(nil, again(func() error { return s.cluster.CaughtUp(t.Context()) }))
		version, _ := s.cluster.View().Data.Sets["default/images"].Find("")
		return version.Tree
	}
	tree := newest(s1)
	node := sluicev1.NewDataClient(connect(t, s1, credentials.NewTLS(identity.AgentTLS(agentOf(t, s1, "n1")))))
	err := transfer.GetPiece(t.Context(), node, &sluicev1.PieceRequest{Dir: tree.Dir, Upload: tree.Upload, Digest: tree.Manifest}, new(bytes.Buffer))
	if workload.KindOf(err) != workload.Denied {
		t.Errorf("a node without the job: got %v, want a refusal", err)
	}
	err = transfer.GetPiece(ctx, data, &sluicev1.PieceRequest{Dir: filepath.Dir(tree.Dir) + "/job-1", Digest: tree.Manifest}, new(bytes.Buffer))
	if workload.KindOf(err) != workload.Denied {
		t.Errorf("a person who reads a job's pieces: got %v, want a refusal", err)
	}

	fault := &sluicev1.TransferFault{Dir: tree.Dir, Upload: tree.Upload, Text: "bad", Damaged: true}
	check(nil, again(func() error {
		_, err := node.ReportCache(t.Context(), &sluicev1.ReportCacheRequest{Faults: []*sluicev1.TransferFault{fault}})
		return wire.FromStatus(err)
	}))
	if sent := upload("abd", true); sent != 3 || newest(s1).Content != tree.Content {
		t.Errorf("a repair: got %d files and version %s, want 3 and %s", sent, newest(s1).Version(), tree.Version())
	}

	tree = newest(s3)
	for _, s := range []*Server{s2, s3} {
		wait.Until(t, s.conf.ID+" lacks nothing", func() bool {
			lacking, err := s.copier.Lists().ListLacking(t.Context(), nil)
			return err == nil && len(lacking.GetNames()) == 0
		})
	}
	g.stop["s1"]()
	g.elect(s2, s3)
	stored := func() []string {
		names, _ := filepath.Glob(filepath.Join(s2.conf.Dir, "store", tree.Dir, "*"))
		return names
	}
	for _, name := range stored() {
		check(nil, os.WriteFile(name, []byte("bad"), 0o600))
	}
	check(nil, s2.data.Source(t.Context(), workload.NodeTree{Tree: newest(s2)}).Read(nil, func(r io.Reader) error {
		_, err := io.CopyN(io.Discard, r, 3*fileSize)
		return err
	}))
	data = sluicev1.NewDataClient(connectClient(g.t, s2))
	check(nil, store.Call(ctx, func(c sluicev1.DataClient) error {
		_, err := c.DeleteDataSet(ctx, &sluicev1.DeleteDataSetRequest{Name: "images", RequestId: "once"})
		return err
	}))
	check(s2.data.Sweep(t.Context(), false))
	check(nil, s2.data.Source(t.Context(), workload.NodeTree{Tree: tree}).Read(nil, func(io.Reader) error { return nil })) // A backup may list it.
}
