// Package report derives what people read from the state and the log, in pure functions: incidents, the audit
// trail, proofs of curtailment, settled payouts, the checks of an upgrade and the explanations of a round.
package report
