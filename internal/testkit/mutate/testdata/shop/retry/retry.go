// Package retry has one mutant, which is an endless loop.
package retry

func Drain(n int) {
	for n != 0 {
		n--
	}
}
