//go:build !race

package sim

const usualSeeds = 500

const troubledMinutes = 60
