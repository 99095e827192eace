package faultsim

// knownFailures lists the rules that Sluice still breaks, each with its cause. A run counts them and goes on. A
// campaign fails if one of them no longer occurs, so a repair must remove its line.
var knownFailures = map[rule]string{}

func knownKey(r rule) string { return "known failure: " + string(r) }
