// Package tour pastes the commands of the README, the tutorial and the guides into a shell. It compares their output
// with the text of the page.
package tour
