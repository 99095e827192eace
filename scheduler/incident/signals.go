package incident

import (
	"fmt"

	"github.com/sluice-project/sluice/scheduler/config"
)

// findSignalFaults finds signals that cannot be followed, so that a site may miss a call.
func (l *list) findSignalFaults() {
	for d := range l.View.Policy.OfKind(config.KindSignal) {
		name := config.SignalActor + d.Name
		if why, failed := l.Feeds[name]; failed {
			l.add(Incident{Key: key("signal", d.Name), Kind: FeedUnreadable, Code: "SIGNAL_UNREADABLE", Document: d.Key(), What: name, Cost: Unpriced,
				Text: fmt.Sprintf("Site %s cannot follow Signal %s: %s", d.Signal.Site, d.Name, why), Next: "check its source", Command: getDocument(d.Key())})
		}
	}
}
