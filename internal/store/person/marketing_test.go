package person_test

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/store/person"
)

func TestACampaignIsShortAndPlain(t *testing.T) {
	long := strings.Repeat("%C3%A4", 40)
	for query, want := range map[string]string{
		"a=b": "", "utm_other=x&utm_term=%0A1": "utm_term=1", "utm_term=a%00b": "",
		"utm_source=%20News%22Letter&utm_term=%zz":                      "utm_source=news%22letter",
		"utm_source=" + long + "&utm_medium=" + long + "&utm_content=x": "utm_source=" + long[:6*32],
	} {
		got := person.ParseCampaign(query)
		if !strings.HasSuffix(got.Query(), want) || want == "" && got != (person.Campaign{}) || len(got.Query()) > 400 || person.ParseCampaign(got.Query()) != got {
			t.Errorf("%s gave %s, want %s", query, got.Query(), want)
		}
	}
}
