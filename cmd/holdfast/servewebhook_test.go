//go:build e2e

package main

import (
	"bytes"
	"encoding/base64"
	"io"
	"io/fs"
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
		t.Fatalf("%d requests, want at least 2", len(requests))
	}
	for range 2 {
		r := <-requests
		if id, err := webhook.Verify(hook.Secret, r.header, r.body, time.Now()); err != nil || id != list.Items[0].ID {
			t.Errorf("message %s: %v", id, err)
		}
		mustContain(t, string(r.body), `"order.paid"`, "ada@example.org")
	}

	invited, err := organizer.Invite.Call(ctx, site,
		organizer.InvitationRequest{Email: "sam@example.org", Role: holdfast.RoleViewer})
	if err != nil || invited.NotEmailed != "" {
		t.Errorf("%+v, %v", invited, err)
	}
	mustContain(t, owner.open(http.StatusOK, s.shop+"/dashboard/email"), "You are invited to work for", "API key shop")

	// A backup is encrypted as a whole, so search the snapshots that its restore writes.
	keyFile := filepath.Join(t.TempDir(), "key")
	recipient := find(t, `(age1\w+)`, onFolder(t, dir, "backup key "+keyFile))
	backups := t.TempDir()
	restored := t.TempDir()
	onFolder(t, dir, "backup create "+backups+" --recipient "+recipient)
	s.kill()
	code, _, errs := execute(t, "backup", "restore", backups, "--key", keyFile, "--name", "n1", "--data-dir", restored)
	if code != exitOK {
		t.Fatalf("got %v; got code = %v, want %v", errs, code, exitOK)
	}
	text := strings.TrimPrefix(hook.Secret, "whsec_")
	secret, err := base64.StdEncoding.DecodeString(text)
	must(t, err)
	for _, folder := range []string{dir, restored} {
		if len(filesWith(t, folder, []byte(receiver.URL))) == 0 {
			t.Errorf("the search does not even find the webhook's address in %s", folder)
		}
		if found := append(filesWith(t, folder, secret), filesWith(t, folder, []byte(text))...); len(found) > 0 {
			t.Errorf("the webhook's secret is in %s", found)
		}
	}
}

// filesWith returns the files below a folder that contain the bytes.
func filesWith(t *testing.T, folder string, part []byte) (found []string) {
	must(t, filepath.WalkDir(folder, func(path string, file fs.DirEntry, err error) error {
		if err != nil || !file.Type().IsRegular() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, part) {
			found = append(found, path)
		}
		return err
	}))
	return found
}
