// Package compose tests the Compose files and the Dockerfile without a container engine: against the Compose schema,
// and by running the image's build steps directly. It has only tests, and is a separate module so that their
// dependencies stay out of the product.
package compose
