package feed

import "github.com/sluice-project/sluice/scheduler/tabular"

// These names have moved to package tabular.
type (
	Ask    = tabular.Options
	Point  = tabular.Point
	Series = tabular.Series
)

// These functions have new names.
var (
	AskOf      = OptionsOf
	ReadFile   = tabular.ReadSeriesFile
	ReadMeters = tabular.ReadMeters
	Rows       = tabular.ReadRows
)
