package convert

import (
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// codesPerPage is the number of access codes per page.
const codesPerPage = 2000

// Codes sends all access codes of an event in pages.
func Codes(view *fsm.StateView, event holdfast.EventID, logPosition *api.LogPosition, send func(*api.CodePage) error) error {
	page := &api.CodePage{LogPosition: logPosition}
	for v := range view.Codes(event) {
		page.Codes = append(page.Codes, Code(v))
		if len(page.Codes) == codesPerPage {
			if err := send(page); err != nil {
				return err
			}
			page = &api.CodePage{LogPosition: logPosition}
		}
	}
	return send(page)
}

// FindCode looks up the access code in req. It returns a page with just that code, or an empty page if the code does
// not exist. The caller must fill in the page's LogPosition.
func FindCode(m *fsm.Machine, req *api.CodesRequest) (*api.CodePage, error) {
	id, err := ID[holdfast.AccessCode]("code", req.GetCode())
	if err != nil {
		return nil, err
	}
	v, ok := m.Code(holdfast.EventID(req.GetEvent()), id)
	if !ok {
		return &api.CodePage{}, nil
	}
	return &api.CodePage{Codes: []*api.Code{Code(v)}}, nil
}

// Code converts an access code to its API message.
func Code(v fsm.CodeView) *api.Code {
	c := &api.Code{Code: v.Hash[:], UsesMax: v.UsesMax, Uses: v.Uses, Phase: uint32(v.Phase), Allocation: uint32(v.Allocation),
		PriceType: uint32(v.PriceType), Revoked: v.Revoked, Outcome: uint32(v.Outcome)}
	for _, s := range v.Seats {
		c.Seats = append(c.Seats, uint32(s))
	}
	return c
}
