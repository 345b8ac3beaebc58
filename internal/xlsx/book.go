package xlsx

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"

	"vcn/internal/lazyregexp"
)

// UnpackedBytesMax bounds what is unpacked of one workbook. 10 000 rows of 20 cells take half of it.
const UnpackedBytesMax = 16 << 20

// These limits bound the memory for a workbook that unpacks to less than [UnpackedBytesMax].
const (
	entriesMax    = 500_000   // shared strings, styles, sheets and relationships together
	tokenBytesMax = 256 << 10 // of one tag or text; a cell has at most 32 767 characters
	depthMax      = 100       // of nested elements
)

var (
	// ErrNoWorkbook says that a zip file is something else.
	ErrNoWorkbook = errors.New("it has no workbook")
	// ErrTooLarge says that a workbook unpacks to more than [UnpackedBytesMax].
	ErrTooLarge = fmt.Errorf("it unpacks to more than %d MiB", UnpackedBytesMax>>20)

	errTooManyEntries = fmt.Errorf("it has more than %d texts and styles", entriesMax)
	errLongToken      = fmt.Errorf("it has a tag or a text of more than %d KiB", tokenBytesMax>>10)
	errTooDeep        = fmt.Errorf("its XML is nested more than %d levels deep", depthMax)
	errStop           = errors.New("the caller has read enough")
)

// Sheet is a sheet of a workbook.
type Sheet struct {
	Name   string
	Hidden bool
	part   string
}

// Book is an open workbook.
type Book struct {
	Sheets []Sheet // in the order of their tabs

	parts   map[string]*zip.File // by their names in small letters
	left    int                  // bytes that may still be unpacked
	entries int                  // counts toward entriesMax
	strings []sharedString
	styles  []style
	stale   bool // the writer has left it to the next spreadsheet to compute the formulas
}

// sharedString is a text that cells refer to by its index.
type sharedString struct {
	text   string
	struck bool
}

// style is how a cell is shown.
type style struct {
	format string // of numbers
	struck bool
}

// Open reads what all sheets of a workbook have in common.
func Open(ctx context.Context, file []byte) (*Book, error) {
	z, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // nothing is written
		return nil, err
	}
	b := &Book{parts: map[string]*zip.File{}, left: UnpackedBytesMax}
	for _, f := range z.File {
		b.parts[partName("/", strings.ReplaceAll(f.Name, `\`, "/"))] = f
	}
	workbook, err := b.mainPart(ctx)
	if err != nil {
		return nil, err
	}
	dir, name := path.Split(workbook)
	byID, byKind := map[string]string{}, map[string]string{}
	err = b.walk(ctx, dir+"_rels/"+name+".rels", starts(func(e xml.StartElement) {
		part, kind := partName(dir, attr(e, "Target")), path.Base(attr(e, "Type"))
		b.entries++
		byKind[kind] = part
		if kind == "worksheet" {
			byID[attr(e, "Id")] = part
		}
	}))
	if err != nil {
		return nil, err
	}
	err = b.walk(ctx, workbook, starts(func(e xml.StartElement) {
		b.stale = b.stale || isTrue(attr(e, "fullCalcOnLoad"))
		if part := byID[attr(e, "id")]; e.Name.Local == "sheet" && part != "" {
			b.entries++
			b.Sheets = append(b.Sheets, Sheet{Name: attr(e, "name"), Hidden: strings.HasSuffix(attr(e, "state"), "idden"), part: part})
		}
	}))
	if part := byKind["sharedStrings"]; err == nil && b.parts[part] != nil {
		err = b.readStrings(ctx, part)
	}
	if part := byKind["styles"]; err == nil && b.parts[part] != nil {
		err = b.readStyles(ctx, part)
	}
	return b, err
}

// mainPart returns the name of the part that lists the sheets.
func (b *Book) mainPart(ctx context.Context) (part string, err error) {
	const relations = "/_rels/.rels"
	if part = "/xl/workbook.xml"; b.parts[part] != nil {
		return part, nil
	}
	if b.parts[relations] != nil {
		err = b.walk(ctx, relations, starts(func(e xml.StartElement) {
			if path.Base(attr(e, "Type")) == "officeDocument" {
				part = partName("/", attr(e, "Target"))
			}
		}))
	}
	found := false // texts and slides have a main part, too
	if err == nil && b.parts[part] != nil && path.Ext(part) == ".xml" {
		err = b.walk(ctx, part, starts(func(e xml.StartElement) { found = found || e.Name.Local == "workbook" }))
	}
	if err == nil && !found {
		err = ErrNoWorkbook
	}
	return part, err
}

// partName returns the name of a part that is named from a folder.
func partName(dir, target string) string {
	if path.IsAbs(target) {
		dir = "/"
	}
	return strings.ToLower(path.Join(dir, target))
}

// walk gives each token of a part to a function, until that returns an error.
func (b *Book) walk(ctx context.Context, part string, each func(xml.Token) error) error {
	f := b.parts[part]
	if f == nil {
		return fmt.Errorf("its part %.100s is missing", part)
	}
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	in := &metered{ctx: ctx, r: r, left: &b.left}
	d := xml.NewDecoder(in)
	depth := 0
	for {
		in.tokenBytes = 0
		t, err := d.RawToken()
		switch t.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			depth--
		}
		if err == nil {
			err = each(t)
		}
		switch {
		case err == io.EOF, err == errStop:
			return nil
		case err != nil:
			return err
		case depth > depthMax:
			return errTooDeep
		case b.entries > entriesMax:
			return errTooManyEntries
		}
	}
}

// metered is a reader that fails when its context ends, or when the workbook or one token exceeds its limit.
type metered struct {
	ctx        context.Context
	r          io.Reader
	left       *int // bytes of the workbook
	tokenBytes int  // read since the current token began
}

func (m *metered) Read(p []byte) (int, error) {
	if m.ctx.Err() != nil {
		return 0, context.Cause(m.ctx)
	}
	if m.tokenBytes > tokenBytesMax {
		return 0, errLongToken
	}
	n, err := m.r.Read(p)
	m.tokenBytes += n
	*m.left -= n
	if *m.left < 0 {
		return 0, ErrTooLarge
	}
	return n, err
}

// starts returns a function for walk that sees only the starts of elements.
func starts(each func(xml.StartElement)) func(xml.Token) error {
	return func(t xml.Token) error {
		if e, ok := t.(xml.StartElement); ok {
			each(e)
		}
		return nil
	}
}

func attr(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

func isTrue(value string) bool { return value == "1" || value == "true" }

// strikes reports whether an element of a font strikes its text through.
func strikes(e xml.StartElement) bool {
	return e.Name.Local == "strike" && isTrue(cmp.Or(attr(e, "val"), "1"))
}

// content collects the value of a cell or of a shared string. It joins runs of rich text, and leaves
// out formulas and phonetic hints.
type content struct {
	text, value                         strings.Builder // some programs write both
	inside                              string          // the open element
	phonetic, formula, hasValue, struck bool
}

func (c *content) take(t xml.Token) {
	switch t := t.(type) {
	case xml.StartElement:
		c.inside = t.Name.Local
		c.formula, c.hasValue, c.struck = c.formula || c.inside == "f", c.hasValue || c.inside == "v", c.struck || strikes(t)
		c.phonetic = c.phonetic || t.Name.Local == "rPh"
	case xml.EndElement:
		c.inside = ""
		c.phonetic = c.phonetic && t.Name.Local != "rPh"
	case xml.CharData:
		if c.inside == "t" && !c.phonetic {
			c.text.Write(t)
		} else if c.inside == "v" {
			c.value.Write(t)
		}
	}
}

// escaped is how a workbook writes characters that XML does not have.
var escaped = lazyregexp.New(`_x[0-9A-Fa-f]{4}_`)

func (c *content) String() string {
	text := cmp.Or(c.text.String(), c.value.String())
	if !strings.Contains(text, "_x") {
		return text
	}
	return escaped.ReplaceAllStringFunc(text, func(code string) string {
		n, _ := strconv.ParseUint(code[2:6], 16, 16) // the pattern has checked it
		return string(rune(n))
	})
}

func (b *Book) readStrings(ctx context.Context, part string) error {
	var c content
	return b.walk(ctx, part, func(t xml.Token) error {
		c.take(t)
		if e, ok := t.(xml.EndElement); ok && e.Name.Local == "si" {
			b.entries++
			b.strings = append(b.strings, sharedString{c.String(), c.struck})
			c = content{}
		}
		return nil
	})
}

func (b *Book) readStyles(ctx context.Context, part string) error {
	codes := map[string]string{"1": "0", "2": "0.00", "14": "yyyy", "15": "yyyy", "16": "yyyy", "17": "yyyy", "22": "yyyy h"} // built in
	ofCells, font, struck := false, -1, map[string]bool{}
	return b.walk(ctx, part, starts(func(e xml.StartElement) {
		switch e.Name.Local {
		case "font":
			font++
		case "strike":
			b.entries++
			struck[strconv.Itoa(font)] = strikes(e)
		case "numFmt":
			b.entries++
			code := attr(e, "formatCode")
			codes[attr(e, "numFmtId")] = code[:min(len(code), formatBytesMax)]
		case "cellXfs", "cellStyleXfs":
			ofCells = e.Name.Local == "cellXfs"
		case "xf":
			if ofCells {
				b.entries++
				b.styles = append(b.styles, style{codes[attr(e, "numFmtId")], struck[attr(e, "fontId")]})
			}
		}
	}))
}
