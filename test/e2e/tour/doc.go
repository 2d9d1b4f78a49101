// Package tour pastes the manual's commands into a shell, and compares their output with the page. With -update, it
// writes that output into the page, and takes its pictures: `make manual` does that.
//
// A page is played from top to bottom, in one shell:
//
//	```sh                 runs, and must succeed
//	```console            runs each line that begins with "$ "; the lines below it are its output
//	<!-- test: CODE -->   runs what a reader does not see, with the functions of testdata/stage.sh
//	<!-- test: anew -->   goes on in a new shell and directory
//
// Blocks of any other language, also bash, do not run. Ports of 127.0.0.1 are replaced by free ones.
package tour
