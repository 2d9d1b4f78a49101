package web

import (
	"bytes"
	"cmp"
	"context"
	"io/fs"
	"net/http"
	"path"
	"regexp"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	mdhtml "github.com/yuin/goldmark/v2/renderer/html"
	mdtext "github.com/yuin/goldmark/v2/text"

	"github.com/coordsvc/coordsvc"
	"github.com/coordsvc/coordsvc/docs"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// The manual has the same paths here as in the repository, so its links and the alerts' runbook_url work in both.

// manualFile finds a path of the repository among the embedded files.
func manualFile(name string) (_ fs.FS, file string) {
	if file, found := strings.CutPrefix(name, "docs/"); found {
		return docs.Files(), file
	}
	return coordsvc.PackageGuides(), name
}

func (s *site) showManual(w http.ResponseWriter, r *http.Request, name string) {
	files, file := manualFile(name)
	if _, err := fs.Stat(files, file); err != nil {
		wire.WriteProblem(w, http.StatusNotFound, "about:blank", "There is no such page", "See /docs/reference.md.")
		return
	}
	if path.Ext(name) == ".png" {
		http.ServeFileFS(w, r, files, file) //nolint:gosec // it reaches only the embedded files
		return
	}
	key := [2]string{name, theme(r)}
	kept, _ := s.manual.Load(key)
	p, found := kept.(renderedPage)
	if !found {
		p = s.drawManual(context.WithoutCancel(r.Context()), name, theme(r))
		s.manual.Store(key, p)
	}
	s.send(w, r, http.StatusOK, p)
}

func (s *site) drawManual(ctx context.Context, name, theme string) renderedPage {
	title, body, err := renderManual(name)
	if err != nil {
		return renderedPage{err: err}
	}
	page := views.Page{Title: title + " · coordsvc", Theme: theme, Base: s.BasePath, Asset: s.assets.url}
	return draw(ctx, views.Manual(page, body))
}

func renderManual(name string) (title, body string, _ error) {
	source, err := fs.ReadFile(manualFile(name))
	if err != nil {
		return "", "", err
	}
	page := parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(source)
	var outside []*ast.Link
	_ = ast.Walk(page, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // it never fails
		switch n := n.(type) {
		case *ast.Heading:
			words := string(n.Source()[0].Bytes(source))
			title = cmp.Or(title, words)
			n.SetAttribute("id", mdtext.NewMultiLineValue(anchorOf(words), mdtext.IdentityDecoder))
		case *ast.Link:
			if entering && !isServed(name, n.Destination.Value(source)) {
				outside = append(outside, n)
			}
		}
		return ast.WalkContinue, nil
	})
	for _, link := range outside {
		replaceLinkWithPath(link, resolveLink(name, link.Destination.Value(source)))
	}
	var html bytes.Buffer
	err = mdhtml.New(mdhtml.WithExtensions(extension.NewTableHTMLRenderer())).Render(&html, source, page)
	// Make the blocks that scroll sideways reachable by keyboard.
	focusable := strings.NewReplacer("<pre>", `<pre tabindex="0">`, "<table>", `<table tabindex="0">`)
	return title, focusable.Replace(html.String()), err
}

var punctuation = regexp.MustCompile(`[^\w -]`)

// anchorOf returns a heading's anchor as GitHub computes it. The Markdown library treats underscores differently.
func anchorOf(heading string) string {
	return strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

// resolveLink returns the repository path to which a link on a manual page points.
func resolveLink(page, link string) string {
	file, _, _ := strings.Cut(link, "#")
	return path.Join(path.Dir(page), cmp.Or(file, path.Base(page)))
}

func isServed(page, link string) bool {
	file := resolveLink(page, link)
	return strings.Contains(link, "://") || wire.IsManual("/"+file) || file == "openapi.yaml"
}

// replaceLinkWithPath replaces a link to a file that is not served by the link's text and the file's path.
func replaceLinkWithPath(link *ast.Link, file string) {
	parent := link.Parent()
	for link.HasChildren() {
		parent.InsertBefore(link, link.FirstChild())
	}
	where := mdtext.NewSingleLineValue(" ("+file+" in the source)", mdtext.IdentityDecoder)
	parent.ReplaceChild(link, ast.NewText(where))
}
