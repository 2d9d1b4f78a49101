//go:build race

package sim

// usualSeeds are few: here it takes ten times as long.
const usualSeeds = 25

const troubledMinutes = 6
