package client_test

import (
	"context"
	"fmt"
	"log"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/clienttest"
	"github.com/holdfast-db/holdfast/tracing"
)

// Calls become part of the OpenTelemetry trace of their context. A leader with --otlp-endpoint adds spans for the
// commit.
func ExampleWithTracer() {
	tb := &exampleTB{}
	defer tb.cleanup()
	cluster := clienttest.New(tb, clienttest.Config{})
	spans := tracetest.NewSpanRecorder()
	provider := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))
	c, err := client.New(cluster.Endpoints(), cluster.DialOption(), client.WithTracer(tracing.New(provider, 0)))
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
