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

// exampleFiles embeds the files that Example refers to, so that the example can be applied without any other file.
//
//go:embed lighthouse.jpg
var exampleFiles embed.FS
