package incident

import (
	"fmt"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// findSignalFaults finds signals that cannot be followed, so that a site may miss a call, and reports
// that a utility does not get.
func (l *list) findSignalFaults() {
	for d := range l.View.Policy.OfKind(config.KindSignal) {
		name := config.SignalActor + d.Name
		if why, failed := l.Feeds[name]; failed {
			l.add(Incident{Key: key("signal", d.Name), Kind: FeedUnreadable, Code: "SIGNAL_UNREADABLE", Document: d.Key(), What: name, Cost: Unpriced,
				Text: fmt.Sprintf("Site %s cannot follow Signal %s: %s", d.Signal.Site, d.Name, why), Next: "check its source", Step: getDocument(d.Key())})
		}
		if why, failed := l.Feeds[config.SignalActor+config.SignalReports(d.Name)]; failed {
			l.add(Incident{Key: key("signal", d.Name, "reports"), Kind: FeedUnreadable, Code: "REPORT_UNSENT", Document: d.Key(), What: name, Cost: Unpriced,
				Text: fmt.Sprintf("Site %s owes the VTN of Signal %s a report: %s", d.Signal.Site, d.Name, why),
				Next: "ask the utility whether it needs the report; if not, list it in openadr.ignore", Step: getDocument(d.Key())})
		}
	}
}
