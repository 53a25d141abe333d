//go:build !unix

package resources

func filesMax() int { return 0 }
