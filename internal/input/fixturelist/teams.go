package fixturelist

// This file keeps the home games of a list that has others too.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

func isHomeSide(text string) bool {
	return slices.Contains([]string{"h", "home", "heim", "heimspiel", "yes", "ja"}, strings.ToLower(text))
}

func isAwaySide(text string) bool {
	return slices.Contains([]string{"a", "away", "auswärts", "auswärtsspiel", "@", "no", "nein"}, strings.ToLower(text))
}

var (
	// homeFirst and awayFirst match a title that names both teams.
	homeFirst = regexp.MustCompile(`(?i)^(.+?) (?:vs?\.?|gegen|[-–—]) (.+)$`)
	awayFirst = regexp.MustCompile(`^(.+?) (?:@|at) (.+)$`)
	// sideAtEnd and againstAtStart match a title that names the opponent and the side.
	sideAtEnd      = regexp.MustCompile(`^(.+?) ?\((\pL+)\)$`)
	againstAtStart = regexp.MustCompile(`(?i)^(?:vs\.?|v|gegen) `)
	awayAtStart    = regexp.MustCompile(`(?i)^(?:at|bei) `)
)

// ErrTeam is in the chain of the error for a list that needs another Options.Team.
var ErrTeam = errors.New("name the home team")

// keepHomeGames removes the games that are played elsewhere, and gives the others a title.
func (r *reader) keepHomeGames() error {
	r.readSidesOfTitles()
	hasTeamColumns := slices.ContainsFunc(r.entries, func(e entry) bool { return e.home != "" })
	if !hasTeamColumns {
		r.readTeamsOfTitles()
	}
	team, err := r.homeTeam(hasTeamColumns)
	if err != nil {
		return err
	}
	count := len(r.entries)
	r.entries = slices.DeleteFunc(r.entries, func(e entry) bool { return e.isAway || team != "" && e.home != "" && !sameName(e.home, team) })
	if left := count - len(r.entries); left > 0 && team != "" {
		r.note("left out: %d of %d games, which are not home games of %s", left, count, team)
	} else if left > 0 {
		r.note("left out: %d of %d games, which are away", left, count)
	}
	for i, e := range r.entries {
		if e.title == "" && e.home != "" && e.away != "" {
			r.entries[i].title = e.home + " – " + e.away
		} else {
			r.entries[i].title = cmp.Or(e.title, e.away)
		}
	}
	return nil
}

// readSidesOfTitles finds the away games among titles such as "Sharks (A)" and "at Sharks". Those could mean something else,
// so they count only in a list that marks its home games in the same way.
func (r *reader) readSidesOfTitles() {
	marksEnd := slices.ContainsFunc(r.entries, func(e entry) bool {
		match := sideAtEnd.FindStringSubmatch(e.title)
		return match != nil && isHomeSide(match[2])
	})
	marksStart := slices.ContainsFunc(r.entries, func(e entry) bool { return againstAtStart.MatchString(e.title) })
	for i := range r.entries {
		e := &r.entries[i]
		if match := sideAtEnd.FindStringSubmatch(e.title); marksEnd && match != nil && (isHomeSide(match[2]) || isAwaySide(match[2])) {
			e.title = match[1]
			e.isAway = isAwaySide(match[2])
		}
		e.isAway = e.isAway || strings.HasPrefix(e.title, "@") || marksStart && awayAtStart.MatchString(e.title)
	}
}

func (r *reader) readTeamsOfTitles() {
	for i := range r.entries {
		e := &r.entries[i]
		if match := homeFirst.FindStringSubmatch(e.title); match != nil {
			e.home = match[1]
			e.away = match[2]
		} else if match := awayFirst.FindStringSubmatch(e.title); match != nil {
			e.home = match[2]
			e.away = match[1]
		}
	}
}

// homeTeam returns the team that was named, or else the only one that plays in all games and is at home in some. It returns ""
// if the titles do not seem to be games.
func (r *reader) homeTeam(hasTeamColumns bool) (string, error) {
	names := map[string]string{} // of the teams that have a home game, by their folded names
	games := map[string]int{}
	isAway := map[string]bool{}
	count := 0
	for _, e := range r.entries {
		if e.home == "" {
			continue
		}
		home := eventspec.FoldName(e.home)
		away := eventspec.FoldName(e.away)
		names[home] = cmp.Or(names[home], e.home)
		isAway[away] = true
		games[home]++
		games[away]++
		count++
	}
	teams := slices.Sorted(maps.Keys(names))
	wanted := eventspec.FoldName(r.Team)
	var fitting []string
	for _, team := range teams {
		if team == wanted {
			return names[team], nil
		}
		if wanted != "" && strings.Contains(team, wanted) || wanted == "" && games[team] == count {
			fitting = append(fitting, team)
		}
	}
	areGames := hasTeamColumns || slices.ContainsFunc(teams, func(team string) bool { return isAway[team] })
	switch {
	case count == 0, wanted == "" && !areGames:
		return "", nil
	case len(fitting) == 1:
		return names[fitting[0]], nil
	}
	for i, team := range teams {
		teams[i] = names[team]
	}
	return "", fmt.Errorf("%w as the list has it, which is one of these: %.400s", ErrTeam, strings.Join(teams, ", "))
}
