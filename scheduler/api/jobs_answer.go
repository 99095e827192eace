package api

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// These sizes bound a list of jobs by what it expands to. An array's document appears once for each task.
const (
	// maxPage ends a page early. Its last job may pass it.
	maxPage = 8 << 20
	// maxWholeList bounds a list without pages. A long queue may take usualJob for each job instead.
	maxWholeList = 32 << 20
	usualJob     = 2 << 10
)

// listSize follows the size of a list while it is built.
type listSize struct {
	paged bool
	jobs  int // So many are to be listed.
	bytes int
}

// add counts a job. It fails if the caller has left, or if a list without pages is too large.
func (s *listSize) add(ctx context.Context, j *sluicev1.Job) error {
	s.bytes += proto.Size(j)
	if most := max(maxWholeList, usualJob*s.jobs); !s.paged && s.bytes > most {
		return workload.Errorf(workload.Invalid, "the list of these %d jobs is larger than %d MiB", s.jobs, most>>20).
			Hint("ask for pages with limit and after, or leave the documents out with rows=true; a newer sluice does so by itself")
	}
	return ctx.Err()
}

// full reports whether a page takes no further job.
func (s *listSize) full() bool { return s.paged && s.bytes >= maxPage }
