package eventfile

import "embed"

// Example is an event file that shows all commonly used features. The demo sells it.
//
//go:embed event.yaml
var Example []byte

// Theatre is an event file with a seating plan, phases, price types, extras and questions.
//
//go:embed theatre.yaml
var Theatre []byte

// exampleFiles are the files that Example names. They are part of the program, so that the example works as it is printed.
//
//go:embed lighthouse.jpg
var exampleFiles embed.FS
