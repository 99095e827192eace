package api

import (
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/report/audit"
	"github.com/sluice-project/sluice/scheduler/store/books/trail"
	"github.com/sluice-project/sluice/workload"
)

func (f *fake) Changes() *trail.Trail { return f.trail }
func (f *fake) SignHead() *sluicev1.AuditHead {
	return &sluicev1.AuditHead{LogIndex: 7, Signature: "s"}
}
func (f *fake) CheckHead(m *sluicev1.AuditHead) (string, error) {
	if m.GetLogIndex() != 7 {
		return "its tail is missing", nil
	}
	return "", nil
}

func TestListAudit(t *testing.T) {
	f := newFake(t)
	op := NewOperator(f.core(), quiet())
	if _, err := op.ListAudit(t.Context(), &sluicev1.ListAuditRequest{}); workload.KindOf(wire.FromStatus(err)) != workload.Unavailable {
		t.Errorf("without a trail: %v", err)
	}
	kept, err := trail.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer kept.Close()
	f.trail = kept
	for i := range uint64(250) {
		kept.Applied(i+1, []audit.Entry{{Index: i + 1, Actor: "ann", What: "changed", Kind: "Site", Name: "north", Document: "kind: Site"}})
	}
	seen, page := 0, ""
	for pages := 0; pages == 0 || page != ""; pages++ {
		m, err := op.ListAudit(t.Context(), &sluicev1.ListAuditRequest{Object: "Site/north", Page: page})
		if err != nil || pages > 3 {
			t.Fatal(pages, err)
		}
		for _, c := range m.GetChanges() {
			seen++
			if c.GetLogIndex() != uint64(251-seen) || c.GetDocument() != "" {
				t.Fatalf("change %d is %v", seen, c)
			}
		}
		page = m.GetNext()
	}
	if seen != 250 {
		t.Errorf("saw %d changes", seen)
	}
	if m, err := op.ListAudit(t.Context(), &sluicev1.ListAuditRequest{Id: "40.0"}); err != nil || len(m.GetChanges()) != 1 || m.GetChanges()[0].GetDocument() != "kind: Site" || m.GetNext() != "" {
		t.Errorf("%v, %v", m, err)
	}
	for id, kind := range map[string]workload.Kind{"400.0": workload.NotFound, "40.1": workload.NotFound, "x": workload.Invalid, "-1.0": workload.Invalid} {
		if m, err := op.ListAudit(t.Context(), &sluicev1.ListAuditRequest{Id: id}); workload.KindOf(wire.FromStatus(err)) != kind {
			t.Errorf("%s: %v, %v", id, m, err)
		}
	}
	for _, bad := range []*sluicev1.ListAuditRequest{{Limit: -1}, {Limit: maxChanges + 1}, {FromMs: 5, ToMs: 4}, {Page: "1"}} {
		if _, err := op.ListAudit(t.Context(), bad); workload.KindOf(wire.FromStatus(err)) != workload.Invalid {
			t.Errorf("%v: %v", bad, err)
		}
	}
	if m, err := op.VerifyAudit(t.Context(), &sluicev1.VerifyAuditRequest{Head: &sluicev1.AuditHead{LogIndex: 8}}); err != nil || m.GetOk() || m.GetText() == "" {
		t.Errorf("%v, %v", m, err)
	}
	if m, err := op.VerifyAudit(t.Context(), &sluicev1.VerifyAuditRequest{}); err != nil || !m.GetOk() || m.GetHead().GetSignature() == "" {
		t.Errorf("%v, %v", m, err)
	}
}
