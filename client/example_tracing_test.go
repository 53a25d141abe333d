package client_test

import (
	"context"
	"fmt"
	"log"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/client/clienttrace"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// With a tracer, each client call adds a span to the OpenTelemetry trace in its context. If the shard's leader runs
// with --otlp-endpoint, it also adds spans for committing the command.
func Example_tracing() {
	cluster := clienttest.New(clienttest.Config{})
	defer cluster.Close()
	spans := tracetest.NewSpanRecorder()
	provider := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))
	c := cluster.Client(identity.Operator, clienttrace.Option(provider))
	event := cluster.LoadEvent(concert)

	ctx, span := provider.Tracer("shop").Start(context.Background(), "choose a seat")
	request := client.HoldRequest{Event: event, Buyer: holdfast.BuyerOf("ada"),
		Selections: []client.Selection{client.SeatIndexes{0}}}
	if _, err := c.Hold(ctx, request); err != nil {
		log.Fatal(err)
	}
	span.End()
	for _, s := range spans.Ended() {
		fmt.Println(s.Name())
	}
	// Output:
	// client hold
	// choose a seat
}
