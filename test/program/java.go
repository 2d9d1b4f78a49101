package program

// Java returns the command of a JVM that starts with little processor time. It trusts no public authority.
func Java(args ...string) []string {
	return append([]string{
		"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
		"-Djavax.net.ssl.trustStore=NONE", "-Djavax.net.ssl.trustStoreType=JKS",
	}, args...)
}

// Javac is a shell command that compiles the Java package, and the files that follow it, into the current directory.
// ROOT must name the checkout, or the source of a release.
const Javac = `javac -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -encoding UTF-8 -d . ` +
	`"$ROOT"/clients/java/coordsvc-client/src/main/java/io/github/coordsvc/client/*.java `
