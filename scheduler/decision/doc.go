// Package decision decides what each GPU and ASIC does, in pure functions. planner states a round's problem,
// decide solves it, and nodeplan turns the plan into each node's orders. admission checks submitted jobs,
// leader has the leader's other rules, preview compares plans, conflict finds rules that contradict each other,
// and baseline runs the hall without Sluice.
package decision
