// Package credentials has only tests. They read the table in docs/reference/credentials.md, and try every credential
// in it from outside: see table_test.go. The package is below cmd, because some credentials are made by commands.
package credentials
