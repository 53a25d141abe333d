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
)

// With a tracer, each client call adds a span to the OpenTelemetry trace in its context. If the shard's leader runs
// with --otlp-endpoint, it also adds spans for committing the command.
func Example_tracing() {
	tb := &exampleTB{}
	defer tb.cleanup()
	cluster := clienttest.New(tb, clienttest.Config{})
	spans := tracetest.NewSpanRecorder()
	provider := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))
	c, err := client.New(cluster.Endpoints(), cluster.DialOption(), clienttrace.Option(provider))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	event, err := c.ApplyEvent(context.Background(), concert) // not traced, because this context has no span
	if err != nil {
		log.Fatal(err)
	}

	ctx, span := provider.Tracer("shop").Start(context.Background(), "open the sale")
	if err := c.OpenSale(ctx, event.EventRef); err != nil {
		log.Fatal(err)
	}
	span.End()
	for _, s := range spans.Ended() {
		fmt.Println(s.Name())
	}
	// Output:
	// client set_sale
	// open the sale
}
