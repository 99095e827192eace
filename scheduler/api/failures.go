package api

import (
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// useFailing is the use that is shown of a device between two runs of a miner that cannot
// be kept running. To the decision it is on its way to mining; to people it is not.
const useFailing = "failing"

// addFailure adds what keeps a device from mining. While nothing runs, the failure replaces the
// device's reason, because the reason for the order to mine then explains nothing.
func (f *fleet) addFailure(g *sluicev1.Gpu, d state.Device) {
	failed := d.Failing(f.Wall)
	if failed == nil {
		return
	}
	why := failed.Reason(d.Failures)
	said := failed.Said
	if said == "" {
		said = workload.OneLine(failed.Note, workload.MaxLastOutput)
	}
	next := failed.At + failed.Wait
	if failed.Kind == state.EventStartFailed {
		next = d.NotBefore
	}
	again := failed.Again
	if d.Assigned.Kind == workload.Parked && d.Reason.Code != workload.CodeStartFailed {
		next, again = 0, 0 // nothing runs until a plan has it mine
	}
	g.Failure = &sluicev1.MiningFailure{Code: string(why.Code), Text: incident.FailureText(d, failed), Miner: failed.Miner, Option: string(failed.Option), ExitCode: int32(failed.Code),
		Signal: incident.SignalName(failed.Code), Said: said, InARow: int32(d.Failures), AtMs: int64(failed.At), RanMs: int64(failed.Ran), NextMs: int64(next), AgainMs: int64(again),
		Next: incident.FailureStep(d, failed).String()}
	if failed.Again == 0 && d.Use.Kind == workload.Draining {
		g.Use, g.Reason, g.ReasonText, g.ReasonFigures = useFailing, string(why.Code), why.Sentence(f.currency), figures(why)
	}
}
