package doctor

import (
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// checkReceivers advises a receiver of alerts. A cluster that turns notifications off has made its choice.
func (c Checkup) checkReceivers(st *sluicev1.Status) {
	switch missing := st.GetUnnotified(); {
	case st.GetNotificationsOff():
		c.OK("alerts", "Sluice's own notifications are turned off")
	case len(missing) > 0:
		c.Advise("alerts", "add a receiver under Settings > Alerts, or set SLUICE_NOTIFY=none if Prometheus alerts you: docs/admin/alerts.md",
			"Sluice itself notifies nobody of %s incidents", strings.Join(missing, " or "))
	}
}
