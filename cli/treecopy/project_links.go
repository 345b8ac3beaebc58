package treecopy

import (
	"path"
	"slices"
)

// linkDepthMax bounds how many links to directories are followed one behind the other.
const linkDepthMax = 8

// takeWithLinks takes what is asked for. A link stays one if its target is here as well, and else arrives as its content.
func (s *selection) takeWithLinks(candidates []candidate) error {
	for depth := 0; len(candidates) > 0; depth++ {
		links := s.takeAsked(candidates)
		if len(links) == 0 {
			break
		}
		slices.SortFunc(links, func(a, b candidate) int { return compareByLevels(a.name, b.name) }) // the first gets a shared content
		paths := make([]string, len(links))
		for i, link := range links {
			paths[i] = link.path
		}
		targets, err := s.shell.resolve(paths)
		if err != nil {
			return err
		}
		existing, err := s.shell.stat(slices.Compact(slices.Sorted(slices.Values(targets))))
		if err != nil {
			return err
		}
		var dirs []candidate
		for i, link := range links {
			target, exists := existing[targets[i]]
			if !exists || depth == linkDepthMax {
				s.takeDeadLink(link)
				s.markMissing(link)
			} else if dir, isFollowed := s.takeLink(link, target); isFollowed {
				dirs = append(dirs, dir)
			}
		}
		if candidates, err = s.listLinkedDirs(dirs); err != nil {
			return err
		}
	}
	return nil
}

// takeDeadLink takes a link as it is, although it will not work here.
func (s *selection) takeDeadLink(link candidate) {
	if s.isAsked(link) && !s.isSentUnchanged(link) {
		s.take(link, "")
	}
}

// markMissing takes back that a path to fetch was found, if it is just that of a dead link.
func (s *selection) markMissing(link candidate) {
	for i, text := range s.Paths {
		s.found[i] = s.found[i] && path.Clean(text) != link.asked
	}
}

// isNamed reports whether a path to fetch spells out a link.
func (s *selection) isNamed(link candidate) bool {
	return slices.ContainsFunc(s.patterns, func(w wildcard) bool { return w.spellsOut(levelsOf(link.asked)) })
}

// takeLink decides about a link whose target exists. It returns the directory whose entries are candidates in its place.
func (s *selection) takeLink(link candidate, target nodeEntry) (dir candidate, isFollowed bool) {
	content := candidate{nodeEntry: target, name: link.name, asked: link.asked, viaLink: true}
	inside, isInside := below(s.root, target.path)
	name, isHere := s.nameHere(target)
	switch {
	case s.isSentUnchanged(link) && isInside: // the link is here already, so its target gets its own name
		content.name, content.viaLink = inside, false
	case s.isSentUnchanged(link) && !s.isNamed(link):
		return dir, false
	case isHere && s.isAsked(link), target.path == s.root, isInside && isWithin([]string{target.path}, link.path):
		if !isHere {
			name = path.Join(".", inside)
		}
		s.take(link, name)
		return dir, false
	case !s.mayBeResult(link, target):
		s.takeDeadLink(link)
		return dir, false
	}
	if s.isAsked(content) && !s.isSentUnchanged(content) {
		s.take(content, "")
		s.byPath[link.path] = &result{nodeEntry: link.nodeEntry, placed: link.name} // the survey must not miss it
	}
	return content, target.Mode.IsDir()
}

// nameHere returns the name under which all of an entry of the node is here after the fetch.
func (s *selection) nameHere(e nodeEntry) (name string, ok bool) {
	if r := s.byPath[e.path]; r != nil {
		return r.name, true
	}
	name, isInside := below(s.root, e.path)
	_, wasSent := s.record.Entries[name]
	takesAllNew := len(s.Paths) == 0
	isCurrent := s.changedAt(e) <= s.uploaded && (takesAllNew || !s.newBelow[name])
	return name, isInside && wasSent && isCurrent
}

// mayBeResult reports whether the content of a link's target is fetched. A directory outside the homes that the run has
// not changed is a site's data or software, and may be of any size: that comes only if it is named.
func (s *selection) mayBeResult(link candidate, target nodeEntry) bool {
	if target.Mode.Type() != unreadableDir && target.Mode.IsDir() {
		isLoop := isWithin([]string{target.path}, link.path) || isWithin([]string{target.path}, s.root)
		isOwn := isWithin([]string{s.shell.home}, target.path) || target.changed > s.started
		return !isLoop && (isOwn || s.isNamed(link))
	}
	return target.Mode.IsRegular()
}

func (s *selection) listLinkedDirs(dirs []candidate) (candidates []candidate, err error) {
	paths := make([]string, len(dirs))
	for i, dir := range dirs {
		paths[i] = dir.path
	}
	listed, _, err := s.shell.find(paths, "")
	// One directory may lie in another. In this order, the entries of each follow it once.
	slices.SortFunc(listed, func(a, b nodeEntry) int { return compareByLevels(a.path, b.path) })
	listed = slices.CompactFunc(listed, func(a, b nodeEntry) bool { return a.path == b.path })
	for _, dir := range dirs {
		first, _ := slices.BinarySearchFunc(listed, dir.path, func(e nodeEntry, path string) int { return compareByLevels(e.path, path) })
		end := first
		for end < len(listed) && isWithin([]string{dir.path}, listed[end].path) {
			end++
		}
		candidates = append(candidates, s.candidatesBelow(dir.path, listed[first:end], dir)...)
	}
	return candidates, err
}
