//go:build e2e

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/webhook"
)

func TestServeCallsAWebhookThatAProgramHasAdded(t *testing.T) {
	startsProcesses(t)
	type request struct {
		header http.Header
		body   []byte
	}
	requests := make(chan request, 16)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- request{r.Header, body}
	}))
	defer receiver.Close()
	dir := filepath.Join(t.TempDir(), "shop")
	settings := filepath.Join(t.TempDir(), "notify.yaml")
	must(t, os.WriteFile(settings, []byte("allow_private: true\n"), 0o600))
	s := startServe(t, dir, "--listen", freeAddresses(t, 1)[0], "--notify-config", settings)
	owner := newSurfer(t)
	s.setUp(owner)
	ctx := t.Context()
	key := strings.TrimSpace(onFolder(t, dir, "api-key create theatre-d-ete shop owner"))
	site := &organizer.Client{URL: s.shop, Token: key}

	hook, err := organizer.CreateWebhook.Call(ctx, site, organizer.WebhookSettings{
		URL:          receiver.URL,
		PersonalData: true,
	})
	must(t, err)
	file, err := organizer.ExportEvent.Call(ctx, site, organizer.EventRef{Event: exampleEvent})
	must(t, err)
	_, err = organizer.UpdateEvent.Call(ctx, site, organizer.EventUpdate{
		EventAction: organizer.EventAction{Event: exampleEvent},
		Version:     file.Version,
		EventFile:   organizer.EventFile{File: file.File + "notify: true\n"},
	})
	must(t, err)
	s.buy(&newSurfer(t).Client, exampleEvent, "ada@example.org")
	var list organizer.DeliveryList
	await(t, "the delivery", time.Minute, func() bool {
		list, err = organizer.ListDeliveries.Call(ctx, site, organizer.WebhookRef{Webhook: hook.ID})
		return err == nil && len(list.Items) > 0 && list.Items[0].Delivered
	})
	_, err = organizer.Redeliver.Call(ctx, site, organizer.DeliveryRef{Webhook: hook.ID, Delivery: list.Items[0].ID})
	must(t, err)
	if len(requests) < 2 {
		t.Fatalf("%d requests", len(requests))
	}
	for range 2 {
		r := <-requests
		if id, err := webhook.Verify(hook.Secret, r.header, r.body, time.Now()); err != nil || id != list.Items[0].ID {
			t.Errorf("message %s: %v", id, err)
		}
		mustContain(t, string(r.body), `"order.paid"`, "ada@example.org")
	}

	invited, err := organizer.Invite.Call(ctx, site,
		organizer.InvitationRequest{Mail: "sam@example.org", Role: holdfast.RoleViewer})
	if err != nil || invited.NotMailed != "" {
		t.Errorf("%+v, %v", invited, err)
	}
	mustContain(t, owner.open(http.StatusOK, s.shop+"/dashboard/mail"), "You are invited to work for", "API key shop")
}
