// Package isolation has the test of invariant I16, that tenants are apart. It has no other code.
//
// The test is generated from the table of commands, the table of reads and the table of HTTP routes. It tries each row
// with the ids of another organization, also as a person who has different roles in two. A new row needs no edit, unless it
// names objects in a new way; then the test fails and says what to add.
package isolation
