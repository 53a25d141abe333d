// Package eventfile describes an event by names, and turns the description into the [eventspec.Spec] that the cluster
// takes. Read the description from a YAML file with [Load], or write it in Go as an [Event] and call [Event.Build]. Both
// have the same fields and pass the same checks. [Format] and [Describe] lead back.
//
// Unknown and duplicate fields are errors. Errors are of the kind holdfast.Invalid. A description's errors are reported
// together, each with its field and, for a file, its line. All functions are safe for concurrent use.
//
// docs/reference/events.md explains the file, and [Schema] lets editors check it.
package eventfile
