package eventform

// This file has the step for one date's own title, text and image. Its form sees them in place of the show's.

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// DateTexts is the step for what buyers read about the opened date.
var DateTexts = &Step{Path: "date", Title: "This date", finish: returnTextsToDate, groups: []group{
	{title: "About this date", intro: "Buyers see these first. What you leave empty is the show's.", fields: []field{
		{key: title.key, label: title.label, width: 12, hint: "Such as the opponent. The show's title becomes the second line."},
		{key: "description", label: "Description", kind: paragraphs, width: 12, hint: "The show's description follows it."},
		{key: imageKey, label: "Image", kind: imageUpload, width: 6, hint: "It replaces the show's on this date."},
	}},
}}

// withTextsOfOpened returns a show's file with the opened date's texts in place of the show's.
func (f *Form) withTextsOfOpened(stored eventfile.File) eventfile.File {
	stored.Spec.Title = f.opened.Title
	stored.Spec.Details.Description = f.opened.Description
	stored.Spec.Details.Image = f.opened.Image
	stored.Dates = slices.Clone(stored.Dates)
	for i := range stored.Dates { // the limit of a description counts both texts
		stored.Dates[i].Description = ""
	}
	return stored
}

// returnTextsToDate is the inverse of withTextsOfOpened.
func returnTextsToDate(f *Form, file *eventfile.File) {
	edited := file.Spec
	file.Spec.Title = f.show.Spec.Title
	file.Spec.Details.Description = f.show.Spec.Details.Description
	file.Spec.Details.Image = f.show.Spec.Details.Image
	file.Dates = slices.Clone(f.show.Dates)
	date := &file.Dates[slices.IndexFunc(file.Dates, func(d eventspec.Date) bool { return d.Name == f.opened.Name })]
	date.Title = edited.Title
	date.Description = edited.Details.Description
	date.Image = edited.Details.Image
	if file.Image != nil {
		file.DateImages = [][]byte{file.Image}
		file.Image = nil
	}
}
