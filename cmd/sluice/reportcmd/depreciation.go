package reportcmd

import (
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload"
)

var (
	depreciation         = figure{name: "depreciation", head: "DEPRECIATION CUR", unit: "CUR", value: booksRow.GetDepreciation, storedPerUnit: microUnits}
	netAfterDepreciation = figure{name: "net_after_depreciation", head: "NET AFTER DEPRECIATION CUR", unit: "CUR", value: booksRow.GetNetAfterDepreciation, storedPerUnit: microUnits}
)

// serverLacksDepreciation is the error for an older server, which ignores the request's field.
func serverLacksDepreciation() error {
	return workload.Errorf(workload.Conflict, "--depreciation: this server is too old to calculate depreciation").Hint("upgrade the servers, or leave the flag out")
}

// warnOfModelsWithoutPrice also warns beside a CSV file, whose zeros would look like free hardware.
func warnOfModelsWithoutPrice(a *command.App, models []string) {
	if len(models) > 0 {
		a.Warn("no price, so no depreciation: %s; add hardware: {price: ..., life: ...} to the model's DeviceProfile", cli.Clean(strings.Join(models, ", ")))
	}
}
