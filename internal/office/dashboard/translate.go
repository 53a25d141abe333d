package dashboard

// This file translates for scripts that show the texts of the organizers' API, which are English.

import (
	"encoding/json"
	"net/http"

	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// translatedTextsMax is how many texts one request may have.
const translatedTextsMax = 100

// translateTexts answers with a JSON list that has each field "text" of the form in the reader's language.
func (d *Dashboard) translateTexts(req *request) error {
	texts := req.PostForm["text"]
	if len(texts) > translatedTextsMax {
		return apierror.Invalid("text", "%d entries, at most %d", len(texts), translatedTextsMax)
	}
	translations := make([]string, len(texts))
	err := req.compute(budget.File, 0, func() error {
		for i, text := range texts {
			translations[i] = req.translate(text)
		}
		return nil
	})
	if err != nil {
		return err
	}
	req.w.Header().Set("Content-Type", "application/json")
	req.w.WriteHeader(http.StatusOK)
	_ = json.NewEncoder(req.w).Encode(translations) // fails only if the browser has disconnected
	return nil
}
