package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// refusing is a place that denies the files whose names contain a text.
type refusing struct {
	place.Place
	text string
}

func (r refusing) Get(ctx context.Context, name string, w io.Writer) error {
	if r.text != "" && strings.Contains(name, r.text) {
		return fs.ErrPermission
	}
	return r.Place.Get(ctx, name, w)
}

func TestASurveySaysWhetherABackupHasItsDatasets(t *testing.T) {
	r := newDataRig(t)
	r.expectCopy("ab", 2)
	copied, absent := r.tree("ab"), r.tree("c")
	name := Name{Cluster: "c", Taken: time.Unix(1e9, 0), ClusterID: "0123456789ab"}
	for what, c := range map[string]struct {
		header Header
		denied string
		want   Datasets
	}{
		"all are copied":              {Header{Trees: []workload.Tree{copied}, TreesOnServers: new(1)}, "", Complete},
		"the cluster has none":        {Header{TreesOnServers: new(0)}, "", Complete},
		"one is not copied":           {Header{Trees: []workload.Tree{copied, absent}, TreesOnServers: new(2)}, "", Incomplete},
		"they are left out":           {Header{TreesOnServers: new(1)}, "", Omitted},
		"an old backup lists them":    {Header{Trees: []workload.Tree{copied}}, "", Complete},
		"an old backup lists none":    {Header{}, "", Unknown},
		"the header cannot be read":   {Header{TreesOnServers: new(0)}, name.String(), Unknown},
		"the manifest cannot be read": {Header{Trees: []workload.Tree{copied}}, r.Folder, Unknown},
	} {
		c.header.Cluster = name.Cluster
		c.header.ClusterID = name.ClusterID
		var file bytes.Buffer
		expect.NoError(t, WriteWith(&file, c.header, strings.NewReader(""), nil))
		expect.NoError(t, r.Place.Write(t.Context(), name.String(), bytes.NewReader(file.Bytes())))
		got, err := NewSurvey(refusing{r.Place, c.denied}).DatasetsOf(t.Context(), name)
		if got != c.want || errors.Is(err, fs.ErrPermission) != (c.denied != "") {
			t.Errorf("%s: got %s and %v, want %s", what, got, err, c.want)
		}
	}
}

func TestASurveyLooksAtEachTreeOnce(t *testing.T) {
	r := newDataRig(t)
	r.expectCopy("ab", 2)
	header := Header{Cluster: "c", ClusterID: "0123456789ab", Trees: []workload.Tree{r.tree("ab")}}
	hasTrees := func(s *Survey) bool {
		whole, err := s.HasTrees(t.Context(), header)
		expect.NoError(t, err)
		return whole
	}
	survey := NewSurvey(r.Place)
	expect.Equal(t, "with all pieces", hasTrees(survey), true)
	expect.NoError(t, os.Remove(r.file(r.piece('a').ID)))
	expect.Equal(t, "the same survey after a loss", hasTrees(survey), true)
	expect.Equal(t, "a new survey", hasTrees(NewSurvey(r.Place)), false)
}
