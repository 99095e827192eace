package wire

import (
	"time"

	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// ImageToProto and ImageFromProto convert how far a node is with an image.
func ImageToProto(p workload.ImageProgress) *pb.ImageProgress {
	return &pb.ImageProgress{Done: p.Done, Total: p.Total}
}

func ImageFromProto(m *pb.ImageProgress) workload.ImageProgress {
	total := max(m.GetTotal(), 0)
	return workload.ImageProgress{Done: min(max(m.GetDone(), 0), total), Total: total}
}

// ProgressToProto converts what a job said; now is the clock by which it was
// stamped. Absent stays absent.
func ProgressToProto(p *checkpoint.Progress, now time.Time) *pb.JobProgress {
	if p == nil {
		return nil
	}
	age := func(ms int64) int64 { return max(now.UnixMilli()-ms, 0) }
	m := &pb.JobProgress{Step: p.Step, Steps: p.Steps, Loss: p.Loss, AgeMs: age(p.AtMs), Refused: int32(min(p.Refused, 1<<30)), Why: clip(p.Why),
		Answered: p.Answered, LostMs: p.LostMs, Finished: p.Finished}
	if s := p.Saved; s != nil {
		m.Saved = &pb.SavedCheckpoint{Step: s.Step, Path: clip(s.Path), Bytes: s.Bytes, Proof: string(s.Proof), AgeMs: age(s.AtMs), SaveMs: s.SaveMs,
			Parts: int32(s.Parts), Answer: s.Answer}
		for _, part := range s.Held {
			m.Saved.Held = append(m.Saved.Held, int32(part))
		}
	}
	return m
}

// ProgressFromProto is the reverse, at the clock of the one who reads. Negative
// numbers, which no honest node sends, become 0.
func ProgressFromProto(m *pb.JobProgress, now time.Time) *checkpoint.Progress {
	if m == nil {
		return nil
	}
	at := func(age int64) int64 { return now.UnixMilli() - min(max(age, 0), now.UnixMilli()) }
	p := &checkpoint.Progress{Step: max(m.GetStep(), 0), Steps: max(m.GetSteps(), 0), Loss: m.Loss, AtMs: at(m.GetAgeMs()), Refused: int(max(m.GetRefused(), 0)),
		Why: clip(m.GetWhy()), Answered: m.GetAnswered(), LostMs: max(m.GetLostMs(), 0), Finished: m.GetFinished()}
	if s := m.GetSaved(); s != nil {
		p.Saved = &checkpoint.Saved{Step: max(s.GetStep(), 0), Path: clip(s.GetPath()), Bytes: max(s.GetBytes(), 0), Proof: checkpoint.Proof(clip(s.GetProof())),
			AtMs: at(s.GetAgeMs()), SaveMs: max(s.GetSaveMs(), 0), Answer: s.GetAnswer()}
		p.Saved.Parts = max(int(s.GetParts()), 0)
		for _, part := range s.GetHeld()[:min(len(s.GetHeld()), checkpoint.MaxNodeParts)] {
			p.Saved.Held = append(p.Saved.Held, int(part))
		}
	}
	return p
}
