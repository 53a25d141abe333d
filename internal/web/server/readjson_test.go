package server

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestReadJSONCountsValuesBeforeItDecodes(t *testing.T) {
	body := "[" + strings.Repeat("{},", 5000) + "{}]" // less than 16 KiB
	r := &Request{Request: httptest.NewRequest(http.MethodPost, "/", strings.NewReader(body))}
	var list []struct{ A, B, C string }
	err := r.ReadJSON(&list)
	if err == nil || len(list) > 0 {
		t.Fatalf("decoded %d elements with the error %v, want none and a refusal", len(list), err)
	}
	if status, refusal := HTTPError(err); status != http.StatusRequestEntityTooLarge || refusal.Field != "body" {
		t.Errorf("got %d %+v, want 413 about the body", status, refusal)
	}
}
