// Package solve answers the decision's question. Solve finds a plan and proves
// how good it is, Place maps its counts to concrete devices, Explain turns the
// numbers behind one device or job into typed lines, WhatIf and Marginals solve
// a changed question from the same start.
//
// Read solve.go first: it has the numbered steps. Then relax.go and sift.go (the
// linear program), bound.go (the proof), place.go. The rest is about better
// plans and tighter proofs.
package solve
