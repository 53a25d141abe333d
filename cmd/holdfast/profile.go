package main

import (
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
)

// This file has the commands for how an organization appears to buyers.

// printOperation executes an operation and prints its response, which show converts.
func printOperation[In, Out any, Shown interface{ Table(io.Writer) }](a *app, cmd *cobra.Command, c organizer.Caller,
	op organizer.Operation[In, Out], in In, show func(Out) Shown) error {
	out, err := op.Call(cmd.Context(), c, in)
	if err != nil {
		return err
	}
	return a.Print(show(out))
}

func (a *app) profileCommand() *cobra.Command {
	c := &cobra.Command{Use: "profile", Short: "Show and change an organization's name, logo, colour, texts and links"}
	show := func(p organizer.Profile) profileOutput { return profileOutput(p) }
	var update organizer.ProfileUpdate
	var logo string
	texts := []struct {
		flag, usage string
		to          **string
	}{
		{"name", "the name on pages, and of the sender of mails", &update.Name},
		{"colour", "the brand colour, such as #2f4bc0 or teal", &update.Colour},
		{"mail", "the address for replies to mails", &update.Mail},
		{"welcome", "the text above the list of events", &update.Welcome},
		{"order-note", "the text with the tickets, on their page and in their mail", &update.OrderNote},
		{"signature", "the end of the mails about an order", &update.Signature},
		{"footer", "the text below every page and mail", &update.Footer},
		{"imprint-url", "the address of the imprint", &update.ImprintURL},
		{"privacy-url", "the address of the privacy policy", &update.PrivacyURL},
		{"terms-url", "the address of the terms", &update.TermsURL},
	}
	set := &cobra.Command{
		Use:     "set ORGANIZATION",
		Short:   "Change the fields that flags name; an empty value removes one",
		Example: `  holdfast profile set acme --name "City Theatre" --colour "#b3202f" --logo logo.png`,
		Args:    cobra.ExactArgs(1),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, _ []string) (err error) {
			for _, t := range texts {
				if f := cmd.Flags().Lookup(t.flag); f.Changed {
					*t.to = new(f.Value.String())
				}
			}
			if update.RemoveLogo = logo == "" && cmd.Flags().Changed("logo"); logo != "" {
				if update.Logo, err = os.ReadFile(logo); err != nil {
					return console.Usage(cmd, "--logo: %v", err)
				}
			}
			return printOperation(a, cmd, c, organizer.UpdateProfile, update, show)
		}),
	}
	for _, t := range texts {
		set.Flags().String(t.flag, "", t.usage)
	}
	set.Flags().StringVar(&logo, "logo", "", "a picture file, which is trimmed and scaled; mails do not show SVG")
	c.AddCommand(set, &cobra.Command{
		Use:     "show ORGANIZATION",
		Short:   "Show the profile",
		Example: "  holdfast profile show acme",
		Args:    cobra.ExactArgs(1),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, _ []string) error {
			return printOperation(a, cmd, c, organizer.GetProfile, organizer.None{}, show)
		}),
	})
	return c
}

type profileOutput organizer.Profile

func (p profileOutput) Table(w io.Writer) {
	for _, row := range [][2]string{{"name", p.Name}, {"colour", p.Colour}, {"logo", p.LogoURL}, {"mail", p.Mail},
		{"welcome", p.Welcome}, {"order-note", p.OrderNote}, {"signature", p.Signature}, {"footer", p.Footer},
		{"imprint-url", p.ImprintURL}, {"privacy-url", p.PrivacyURL}, {"terms-url", p.TermsURL}} {
		console.Row(w, row[0], inOneLine(row[1]))
	}
}

// inOneLine returns a text for a table's cell.
func inOneLine(text string) string {
	if strings.Contains(text, "\n") {
		return strconv.Quote(text)
	}
	return text
}

func (a *app) translationCommand() *cobra.Command {
	c := &cobra.Command{Use: "translation", Short: "Translate an organization's own texts"}
	list := func(cmd *cobra.Command, c organizer.Caller, language, event string) error {
		return printOperation(a, cmd, c, organizer.ListTranslations,
			organizer.TranslationsRequest{Language: language, Event: event},
			func(t organizer.Translations) translationsOutput { return translationsOutput(t) })
	}
	c.AddCommand(&cobra.Command{
		Use:     "list ORGANIZATION LANGUAGE [EVENT]",
		Short:   "List the texts of the organization or of an event, with their translations",
		Example: "  holdfast translation list acme de hamlet",
		Args:    cobra.RangeArgs(2, 3),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			return list(cmd, c, args[1], strings.Join(args[2:], ""))
		}),
	}, &cobra.Command{
		Use:   "set ORGANIZATION LANGUAGE ORIGINAL TRANSLATION...",
		Short: "Add, change or remove translations",
		Long: `Buyers of the language read the translation wherever the organization uses exactly the original text. Give any number
of pairs. An empty translation removes one.`,
		Example: "  holdfast translation set acme de Child Kind Stalls Parkett",
		Args:    cobra.MinimumNArgs(4),
		RunE: a.withOrganization(func(cmd *cobra.Command, c organizer.Caller, args []string) error {
			if len(args)%2 != 0 {
				return console.Usage(cmd, "the last original has no translation")
			}
			update := organizer.TranslationsUpdate{Language: args[1]}
			for i := 2; i < len(args); i += 2 {
				update.Items = append(update.Items, organizer.Translation{Original: args[i], Text: args[i+1]})
			}
			if _, err := organizer.UpdateTranslations.Call(cmd.Context(), c, update); err != nil {
				return err
			}
			return list(cmd, c, args[1], "")
		}),
	})
	return c
}

type translationsOutput organizer.Translations

func (o translationsOutput) Table(w io.Writer) {
	console.Row(w, "USE", "ORIGINAL", "TRANSLATION")
	for _, t := range o.Items {
		console.Row(w, t.Use, inOneLine(t.Original), inOneLine(t.Text))
	}
}
