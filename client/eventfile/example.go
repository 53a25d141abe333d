package eventfile

import "embed"

// Example is an event file that shows all commonly used features. "holdfast demo" uses it as its default event.
//
//go:embed event.yaml
var Example []byte

// Theatre is an example event file with a seating plan, sale phases, price types, add-ons and checkout questions.
//
//go:embed theatre.yaml
var Theatre []byte

// exampleFiles embeds the files that Example refers to, so that the example can be applied without any other file.
//
//go:embed lighthouse.jpg
var exampleFiles embed.FS
