package faultsim

// knownFailures lists the rules that Sluice still breaks, each with its cause. A run counts them and goes on. A
// campaign fails if one of them no longer occurs, so a repair must remove its line.
var knownFailures = map[rule]string{
	ruleReplaces: "a hung or silent replica still counts as one of the wanted",
	ruleOutage:   "no kind of incident covers services",
	ruleUpdate:   "any long wait of a new replica counts as a lack of GPUs, also in a freeze",
}

func knownKey(r rule) string { return "known failure: " + string(r) }
