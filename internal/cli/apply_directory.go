package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// filesIn returns the YAML and JSON files in a directory and below it, except hidden ones. Any other path is returned
// as it is. It follows links, as a mounted ConfigMap needs, and lists a file once however many links lead to it.
// Whatever it cannot read is an error, because --prune would remove the objects in it.
func filesIn(path string) ([]string, error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, nil //nolint:nilerr // reading the file reports that error
	}
	return filesBelow(path, map[string]bool{realPath(path): true})
}

func filesBelow(directory string, seen map[string]bool) (files []string, _ error) {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return nil, err //nolint:wrapcheck // it names the directory
	}
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		path := filepath.Join(directory, entry.Name())
		info, err := os.Stat(path)
		if err != nil {
			return nil, fmt.Errorf("%w; repair or remove it, because it may lead to objects", err)
		}
		isSetup := slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(path)))
		target := realPath(path)
		if seen[target] || !info.IsDir() && !isSetup {
			continue
		}
		seen[target] = true
		found := []string{path}
		if info.IsDir() {
			if found, err = filesBelow(path, seen); err != nil {
				return nil, err
			}
		}
		files = append(files, found...)
	}
	return files, nil
}

// realPath returns a path that is the same for all links to a file.
func realPath(path string) string {
	path, _ = filepath.Abs(path) // that fails only without a working directory, and then nothing can be read
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}
