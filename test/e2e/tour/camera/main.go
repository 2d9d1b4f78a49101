//go:build browser

// Command camera takes a picture of the top of a dashboard's page, once that is live.
package main

import (
	"context"
	"flag"
	"log"
	"os"

	"github.com/chromedp/chromedp"
)

func main() {
	browser := flag.String("browser", "chromium", "the browser's path")
	height := flag.Int64("height", 700, "the picture's height")
	width := flag.Int64("width", 1100, "the picture's width")
	file := flag.String("o", "page.png", "the file to write")
	flag.Parse()
	if err := shoot(*browser, flag.Arg(0), *width, *height, *file); err != nil {
		log.Fatal(err)
	}
}

func shoot(browser, url string, width, height int64, file string) error {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(browser),
		chromedp.Flag("disable-component-update", true))
	allocator, stopBrowser := chromedp.NewExecAllocator(context.Background(), options...)
	defer stopBrowser()
	tab, closeTab := chromedp.NewContext(allocator)
	defer closeTab()
	live := chromedp.WaitVisible(chromedp.CSS(`#conn[data-state="live"]`))
	if err := chromedp.Do(tab, chromedp.EmulateViewport(width, height), chromedp.Navigate(url), live); err != nil {
		return err
	}
	picture, err := chromedp.Run(tab, chromedp.CaptureScreenshot())
	if err != nil {
		return err
	}
	return os.WriteFile(file, picture, 0o644) //nolint:gosec // it is published
}
