package dashboard

// This file has the page that shows the components of style.css together. No link leads to it.

import "time"

func (d *Dashboard) componentsPage(req *request) error {
	first := time.Date(2030, time.March, 1, 0, 0, 0, 0, time.UTC)
	return req.render("components", struct {
		Chart  chart
		Inputs []*settingsInput
	}{
		Chart: revenueChart(first, []int{420_00, 610_00, 380_00, 900_00, 1250_00, 740_00, 980_00}, "eur"),
		Inputs: []*settingsInput{
			{Name: "name", Label: "Name", Hint: "A hint says what to enter."},
			{Name: "email", Label: "Email address", Value: "ada@", Error: "an error says what to correct"},
			roleInput(),
		},
	})
}
