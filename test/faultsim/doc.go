// Package faultsim runs the whole product in virtual time. A seed draws a cluster, its people and its faults, and
// independent judges check Sluice's promises. The same seed gives the same run. DESIGN.md says which code is real.
package faultsim
