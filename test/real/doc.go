// Package real tests Sluice with programs that others wrote, such as PyTorch. It holds tests
// alone, behind the build tag "real". README.md says how to run them.
package real
