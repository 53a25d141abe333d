package server

import (
	"crypto/subtle"
	"net/http"
	"net/netip"

	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file lets a shop that calls the buyers' API from its own server name each buyer's IP address. Otherwise all its buyers
// would share the limits of one network.

// The headers of such a request.
const (
	ShopKeyHeader      = "Holdfast-Shop-Key"
	BuyerAddressHeader = "Holdfast-Buyer-Address"
)

// ShopKey is the secret of one shop. Only the operator can issue one, because its holder escapes all limits of an address.
type ShopKey struct {
	Key []byte
	// Organization is the only one at whose events the key counts. Empty means all.
	Organization string
}

var (
	errShopKey = apierror.New(http.StatusForbidden, "denied",
		"the header "+ShopKeyHeader+" is missing, or is no key in this site's section shops; nothing was changed").
		WithSubcode("shop_key")
	errOtherOrganization = apierror.New(http.StatusForbidden, "denied",
		"the key in "+ShopKeyHeader+" is for the events of another organization; nothing was changed").
		WithSubcode("shop_key")
)

// takeAddressFromShop replaces r.Address by the one that a shop names. It fails instead of ignoring a wrong header, because the
// shop would otherwise learn of its mistake only in a rush.
func (s *Server) takeAddressFromShop(r *Request) error {
	key := r.Header.Get(ShopKeyHeader)
	named := r.Header.Get(BuyerAddressHeader)
	if key == "" && named == "" {
		return nil
	}
	shop := s.shopOf(key)
	if shop == nil {
		return errShopKey
	}
	address, err := netip.ParseAddr(named)
	if err != nil {
		return apierror.Invalid("holdfast-buyer-address", "give the buyer's IPv4 or IPv6 address, without a port")
	}
	r.shop = shop
	r.Address = address.Unmap().WithZone("")
	r.IsFromProxy = false
	return nil
}

func (s *Server) shopOf(key string) *ShopKey {
	for i := range s.cfg.ShopKeys {
		if shop := &s.cfg.ShopKeys[i]; subtle.ConstantTimeCompare(shop.Key, []byte(key)) == 1 {
			return shop
		}
	}
	return nil
}

// LoadEvent sets r.Event to the event with a name or id. It fails if the request has the key of another organization's shop.
func (r *Request) LoadEvent(name string) (err error) {
	if r.Event, err = r.server.cfg.Events.Get(r.Context(), name); err != nil {
		return err
	}
	return r.CheckShopKey(r.Event.Spec().Organization)
}

// CheckShopKey fails if the request has the key of another organization's shop.
func (r *Request) CheckShopKey(organization string) error {
	if r.shop != nil && r.shop.Organization != "" && r.shop.Organization != organization {
		return errOtherOrganization
	}
	return nil
}
