// Package decide holds the words of the decision: once per round, what should
// every device of a fleet do: mine one of several options, run a job, or stay
// parked? A Problem is the question by value, a Result the answer with a
// Certificate, an integer proof of how far its plan can be from the best one.
//
// Devices collapse into classes, so the question is about counts. Validate
// names every defect of a Problem. Package solve answers a valid one, package
// verify checks plan and proof; neither knows the other, and both know nothing
// but these words. All of it is a pure function of values: no clock, no
// randomness, no map order, no goroutines, no input or output. The same Problem
// gives the same bytes on every machine.
//
// DESIGN.md in this folder has the model and the proof.
package decide
