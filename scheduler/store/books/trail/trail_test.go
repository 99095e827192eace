package trail

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/store/books"
	"github.com/sluice-project/sluice/workload"
)

func entry(index uint64, part int, actor, kind, name string) audit.Entry {
	return audit.Entry{Index: index, Part: part, At: workload.Instant(index * 1000), Actor: actor, What: "changed", Kind: kind, Name: name, Why: "=1+1",
		Fields: []audit.Field{{Name: "cap", Before: "1 MW", After: "2 MW"}}}
}

func ids(t *testing.T, kept *Trail, q Query) []uint64 {
	t.Helper()
	found, err := kept.Query(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	var out []uint64
	for _, e := range found {
		out = append(out, e.Index*10+uint64(e.Part))
	}
	return out
}

func TestAsk(t *testing.T) {
	kept, err := Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer kept.Close()
	all := []audit.Entry{entry(3, 0, "ann", "Site", "north"), entry(3, 1, "ann", "Site", "south"), entry(5, 0, "bob", "job", "31"), entry(9, 0, "ann", "job", "31")}
	kept.Applied(3, all[:2])
	kept.Applied(4, nil)
	kept.Applied(5, all[2:3])
	kept.Applied(9, all[3:])
	for _, c := range []struct {
		q    Query
		want []uint64
	}{
		{Query{}, []uint64{90, 50, 31, 30}}, {Query{Actor: "ann"}, []uint64{90, 31, 30}}, {Query{Kind: "site"}, []uint64{31, 30}}, {Query{Kind: "job", Name: "31", Actor: "bob"}, []uint64{50}},
		{Query{From: 5000, To: 9000}, []uint64{50}}, {Query{MaxRows: 2}, []uint64{90, 50}}, {Query{Before: 5, MaxRows: 1}, []uint64{31}}, {Query{Before: 3, Part: 1}, []uint64{30}},
		{Query{Actor: "' OR 1=1 --"}, nil},
	} {
		if got := ids(t, kept, c.q); !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v, want %v", c.q, got, c.want)
		}
	}
	found, err := kept.Query(t.Context(), Query{MaxRows: 1})
	if err != nil || found[0].Fields[0] != all[3].Fields[0] || found[0].Why != "=1+1" {
		t.Errorf("%+v, %v", found, err)
	}
	want := NewDigest()
	for _, e := range all {
		if err := want.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := kept.Digest(t.Context(), 9); err != nil || got != want.String() {
		t.Errorf("%s, %v", got, err)
	}
}

// Entries survive a restart, and replayed ones count once. Gaps from a crash, a lost file or another
// server's snapshot are backfilled from the history.
func TestWhatIsMissing(t *testing.T) {
	dir := t.TempDir()
	open := func() *Trail {
		kept, err := Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		return kept
	}
	kept := open()
	kept.From(0)
	kept.Applied(3, []audit.Entry{entry(3, 0, "ann", "job", "1")})
	if err := kept.Close(); err != nil {
		t.Fatal(err)
	}
	kept = open()
	kept.From(2) // This is the newest snapshot.
	kept.Applied(3, []audit.Entry{entry(3, 0, "ann", "job", "1")})
	if got := ids(t, kept, Query{}); !slices.Equal(got, []uint64{30}) || kept.Missing() != 0 {
		t.Errorf("%v, missing up to %d", got, kept.Missing())
	}
	kept.From(7) // This snapshot comes from another server.
	kept.Applied(8, []audit.Entry{entry(8, 0, "ann", "job", "3")})
	if kept.Missing() != 7 {
		t.Errorf("missing up to %d", kept.Missing())
	}
	if err := kept.Close(); err != nil {
		t.Fatal(err)
	}
	kept = open()
	kept.From(8)
	if kept.Missing() != 7 {
		t.Errorf("after a restart missing up to %d", kept.Missing())
	}
	if err := kept.Fill([]audit.Entry{entry(3, 0, "ann", "job", "1"), entry(6, 0, "ann", "job", "2")}); err != nil {
		t.Fatal(err)
	}
	if err := kept.Filled(7); err != nil {
		t.Fatal(err)
	}
	if got := ids(t, kept, Query{}); !slices.Equal(got, []uint64{80, 60, 30}) || kept.Missing() != 0 {
		t.Errorf("%v, missing up to %d", got, kept.Missing())
	}
	if err := kept.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, file), []byte("no database at all, and long enough to be taken for one"), 0o600); err != nil {
		t.Fatal(err)
	}
	kept = open()
	defer kept.Close()
	kept.From(8)
	if kept.Missing() != 8 {
		t.Errorf("after a damage missing up to %d", kept.Missing())
	}
	kept.Applied(9, make([]audit.Entry, books.MaxWaiting+1))
	if kept.Missing() != 9 || kept.Pending() {
		t.Errorf("of a disk that takes nothing missing up to %d", kept.Missing())
	}
}
