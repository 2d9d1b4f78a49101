// Package java runs the Maven build of clients/java. The tests that need several processes are in package clients.
package java
