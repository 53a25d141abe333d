// Code generated for the test. DO NOT EDIT.

package price

func IsSenior(age int) bool { return age >= 65 }
